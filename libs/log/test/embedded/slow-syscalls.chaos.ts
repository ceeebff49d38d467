import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { launch, type Requirement, runToEnd, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import { CHURN } from './child/commands.ts';
import { childArgs, launchChild } from './child/launch-child.ts';

const TOPIC = 'topic';
/**
 * Returns strace arguments that delay the return of a system call. Without the filter every other call would stop too,
 * and on a busy machine each would take longer than these small segments last.
 */
const slowed = (call: string, byMs: number): string[] => [
  '-D',
  '-f',
  '-qq',
  '--seccomp-bpf',
  '-o',
  '/dev/null',
  '-e',
  `trace=${call}`,
  '-e',
  `inject=${call}:delay_exit=${byMs * 1000}`,
];
/** Leaves a commit in the file well before its writer has synced it. */
const SLOW_COMMIT = slowed('writev', 400);
const PAUSE_MS = '20';
const HOUR_MS = 3_600_000;

const slowReads: Requirement = {
  name: 'strace',
  optional: true,
  acquire: async () => {
    const { exit } = await runToEnd({ name: 'strace', command: 'strace', args: [...SLOW_COMMIT, 'true'] });
    if (exit.code !== 0) throw new Error('it cannot delay calls here');
  },
};
const describeWith = await requires(slowReads);

describeWith('the log with slow or failing system calls', () => {
  test('writes again what a failed sync has left out, because the next one would not', async () => {
    const directory = tempDir('log-sync');
    // strace counts calls by thread.
    const failing = ['-f', '-qq', '-E', 'UV_THREADPOOL_SIZE=1', '-e', 'inject=fdatasync:error=EIO:when=2'];
    const traced = ['-P', join(directory.path, 'segment'), '-e', 'trace=fdatasync,pwrite64'];
    const child = [process.execPath, join(import.meta.dirname, 'child/failed-sync.ts')];
    const args = [...failing, ...traced, ...child, directory.path];
    const { output } = await runToEnd({ name: 'sync', command: 'strace', args });
    await directory.remove();
    // Each frame has 39 bytes.
    expect(output).toMatch(/EIO.*\n.*pwrite64\(.*, 39, 39\) += 39\n.*fdatasync\(\d+\) += 0/);
  });

  test.each([
    ['clean several segments during each of its syncs', slowed('fdatasync', 300), [CHURN]],
    ['end several segments while it lists the folder', slowed('getdents64', 150), []],
  ])('lets a process open it, and loses nothing, although others %s', async (_what, slow, topics) => {
    const directory = tempDir('log-open');
    const log = await openEmbeddedLog({ path: directory.path });
    await log.createTopics([...topics, { name: TOPIC, partitions: 2, policy: 'delete', maxRecordBytes: 100_000 }]);
    const appenders = await Promise.all([1, 2, 3].map(() => launchChild(directory.path, 'append', TOPIC, PAUSE_MS)));
    const acknowledged = new Set<string>();
    for (const { output } of appenders) {
      output.onLine((line) => {
        const found = /^ack (\d+ \d+ \S+)$/.exec(line);
        if (found?.[1] !== undefined) acknowledged.add(found[1]);
      });
    }
    const before = acknowledged.size;
    const args = [...slow, process.execPath, ...childArgs(directory.path, 'look', TOPIC)];
    const { exit } = await runToEnd({ name: 'look', command: 'strace', args });
    const exits = appenders.map((appender) => appender.exit);
    await Promise.all(appenders.map((appender) => appender.kill()));
    expect(exit).toEqual({ code: 0, signal: null });
    expect(acknowledged.size).toBeGreaterThan(before);
    expect(exits).toEqual([undefined, undefined, undefined]);

    for (let partition = 0; partition < 2; partition++) {
      const { end } = await log.bounds(TOPIC, partition);
      for await (const { records } of log.read({ topic: TOPIC, partition, from: 0, until: end })) {
        for (const { offset, value } of records) {
          acknowledged.delete(
            `${partition} ${offset} ${
              Buffer.from(value ?? [])
                .toString()
                .split(' ')[0] ?? ''
            }`,
          );
        }
      }
    }
    expect([...acknowledged]).toEqual([]);
    await log.close();
    await directory.remove();
  });

  test('wakes a reader for an append that was in flight when it polled', async () => {
    const directory = tempDir('log-tail');
    // Ensure that neither retention nor a second append wakes the reader.
    const log = await openEmbeddedLog({ path: directory.path, housekeepingMs: HOUR_MS });
    await log.createTopics([{ name: TOPIC, partitions: 1, policy: 'delete', maxRecordBytes: 100_000 }]);
    const args = [...SLOW_COMMIT, process.execPath, ...childArgs(directory.path, 'append', TOPIC, String(HOUR_MS))];
    const appender = await launch({ name: 'append', command: 'strace', args });
    const signal = AbortSignal.timeout(90_000);
    let seen = 0;
    for await (const { nextOffset } of log.read({ topic: TOPIC, partition: 0, from: 0, signal })) {
      seen = nextOffset;
      if (seen === 8) break;
    }
    await appender.kill();
    await log.close();
    await directory.remove();
    expect(seen).toBe(8);
  });
});
