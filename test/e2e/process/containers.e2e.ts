import { expect, test } from '@jest/globals';
import { launchTandem, smallFileSystem, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { write } from '../../harness/load/write-request.ts';

// The permission to mount a file system implies the permission to create a PID namespace.
const describeWith = await requires(smallFileSystem);
const AS_ROOT = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
const AS_PROCESS_1 = ['unshare', ...AS_ROOT, '--pid', '--kill-child', '--mount-proc'];

describeWith('two containers on one data directory, each with process id 1', () => {
  test('the second fails with the reason, and the first keeps running', async () => {
    const folder = tempDir('containers');
    const options = { command: 'up', config: '', dir: folder.path, runWith: AS_PROCESS_1 };
    const first = await launchTandem(options);
    try {
      await expect(launchTandem(options)).rejects.toThrow('with the same process id (1)');
      const answer = await write(first.url, { metric: 'm', cluster: 'c', replica: 'a', timestampsMs: [Date.now()] });
      expect(answer.status).toBe(204);
    } finally {
      await first.process.kill();
      await folder.remove();
    }
  });
});
