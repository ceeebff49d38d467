import { setTimeout as delay } from 'node:timers/promises';

import { expect, test } from '@jest/globals';
import {
  decodeRegistry,
  idOfTarget,
  readTargetRegistry,
  registryPlace,
  targetGroup,
} from '@tandem/admin/log/target-registry';
import { type ReadRequest, type RecordBatch, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { whenAborted } from '@tandem/runtime/time';

import { forwardSection } from '../src/config/index.ts';
import { createForward, targetSettings } from '../src/index.ts';

const topic = 'deduped';
const A = { name: 'a', url: 'http://127.0.0.1:9/a' };
const B = { name: 'b', url: 'http://127.0.0.1:9/b' };

/** A log with one record for each start of forward, which came before that start. */
class Installation {
  #nowMs = 1_000_000;
  readonly log = Object.assign(new MemoryLog(new MemoryLogStorage(() => this.#nowMs)), {
    layoutStarts: () => Promise.resolve([]),
  });
  readonly #created = this.log.createTopics(topicSettings({ prefix: '', partitions: 1 }));

  /** Runs forward until it has begun, and returns the offset from which it reads for each target. */
  async run(configured: readonly object[]): Promise<readonly (number | undefined)[]> {
    const { log } = this;
    await this.#created;
    await log.append([{ topic, partition: 0, key: null, value: new Uint8Array(), headers: {} }]);
    this.#nowMs++;
    const { targets } = forwardSection.parse({ targets: configured });
    const forward = createForward({
      // Nothing can be read, so a position stays where it began.
      log: Object.assign(log, { read: readNothing }),
      groupPrefix: '',
      settings: {
        targets: targets.map(targetSettings),
        topics: { sources: [topic], rejects: 'rejects' },
        commitIntervalMs: 3_600_000,
        retention: { timeMs: 3_600_000, bytes: undefined },
        maxRecordBytes: 1000,
        maxDecodedBytes: 1000,
      },
      logger: NO_LOGGER,
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      userAgent: 'test',
      now: () => this.#nowMs,
    });
    await forward.start();
    const names = targets.map(({ name }) => name);
    while (!(await this.#hasBegun(names))) await delay(1);
    await forward.stop();
    return this.#positions(names);
  }

  async #hasBegun(names: readonly string[]): Promise<boolean> {
    const { group, topic: layout, partition } = registryPlace('');
    const stored = await this.log.committedProgress(group, layout, partition);
    const configured = decodeRegistry(stored?.progress).filter(({ isRemoved }) => !isRemoved);
    if (
      stored === undefined ||
      configured
        .map(({ name }) => name)
        .sort()
        .join() !== names.join()
    )
      return false;
    return !(await this.#positions(names)).includes(undefined);
  }

  async #positions(names: readonly string[]): Promise<(number | undefined)[]> {
    const registry = await readTargetRegistry(this.log, '');
    return Promise.all(names.map((name) => this.log.committed(targetGroup('', idOfTarget(registry, name)), topic, 0)));
  }
}

async function* readNothing({ signal, until }: ReadRequest): AsyncGenerator<RecordBatch> {
  if (until === undefined && signal?.aborted === false) await whenAborted(signal);
  yield* [];
}

// prettier-ignore
test.each<[string, readonly (readonly object[])[], readonly number[]]>([
  ['the stores of the first start begin at the oldest record', [[A, B]], [0, 0]],
  ['a store that is added begins now', [[A], [A, B]], [0, 2]],
  ['the first store of an installation that has run without one begins now', [[], [A]], [2]],
  ['a store that replaces the only one begins now', [[A], [B]], [2]],
  ['a store that takes the name of a removed one begins now', [[A], [], [{ ...B, name: 'a' }]], [3]],
  ['start_from chooses another start', [[A], [A, { ...B, start_from: 'oldest' }]], [0, 0]],
  ['a store that is renamed and gets other series skips nothing', [[A], [{ ...A, name: 'b', tenants: ['shop'] }]], [0]],
  ['a store that is put back, also with a new token, skips nothing', [[A], [], [{ ...A, bearer_token: 'new' }]], [0]],
])('%s', async (_, starts, expected) => {
  const installation = new Installation();
  let positions: readonly (number | undefined)[] = [];
  for (const targets of starts) positions = await installation.run(targets);
  await installation.log.close();
  expect(positions).toEqual(expected);
});
