import { expect, test } from '@jest/globals';
import { launchSink, launchTandem, smallFileSystem, type TandemPeer, tempDir, untilPasses } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';
import { childOf } from '../deploy/child-of.ts';

// The permission to mount a file system implies the permission to create a PID namespace.
const describeWith = await requires(smallFileSystem);
const AS_ROOT = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
const AS_PROCESS_1 = ['unshare', ...AS_ROOT, '--pid', '--kill-child', '--mount-proc'];

describeWith('two containers on one data directory, each with process id 1', () => {
  test('share the log: one delivers what both acknowledged', async () => {
    const folder = tempDir('containers');
    const sink = await launchSink();
    const config = `forward: { targets: [{ name: sink, url: '${sink.url}/api/v1/write' }] }`;
    const options = { config, dir: folder.path, runWith: AS_PROCESS_1 };
    const running: TandemPeer[] = [];
    try {
      for (const command of ['up', 'ingest']) {
        const tandem = await launchTandem({ ...options, command });
        running.push(tandem);
        const answer = await write(tandem.url, {
          metric: command,
          cluster: 'c',
          replica: 'a',
          timestampsMs: [Date.now()],
        });
        expect(answer.status).toBe(204);
      }
      await untilPasses('both samples arrive', async () => {
        expect(await (await fetch(`${sink.url}/report`)).json()).toMatchObject({ series: 2, samples: 2 });
      });
    } finally {
      await Promise.all(running.map((tandem) => tandem.process.kill()));
      await sink.stop();
      await folder.remove();
    }
  });

  test('after kill -9, the next delivers what the first acknowledged, and obeys SIGHUP and SIGTERM', async () => {
    const folder = tempDir('containers');
    const sink = await launchSink();
    const options = { command: 'up', dir: folder.path, runWith: AS_PROCESS_1 };
    let tandem = await launchTandem({ ...options, config: '' });
    const send = (metric: string) =>
      write(tandem.url, { metric, cluster: 'c', replica: 'a', timestampsMs: [Date.now()] });
    try {
      expect((await send('before')).status).toBe(204);
      process.kill(childOf(tandem.process), 'SIGKILL');
      await tandem.process.exited;

      const config = `forward: { targets: [{ name: sink, url: '${sink.url}/api/v1/write', start_from: oldest }] }`;
      tandem = await launchTandem({ ...options, config });
      expect((await send('after')).status).toBe(204);
      await untilPasses('both samples arrive', async () => {
        expect(await (await fetch(`${sink.url}/report`)).json()).toMatchObject({ series: 2, samples: 2 });
      });

      process.kill(childOf(tandem.process), 'SIGHUP');
      await tandem.process.waitForLine(/reloaded/);
      process.kill(childOf(tandem.process), 'SIGTERM');
      expect((await tandem.process.exited).code).toBe(0);
    } finally {
      await tandem.process.kill();
      await sink.stop();
      await folder.remove();
    }
  });
});
