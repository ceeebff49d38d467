import { fileURLToPath } from 'node:url';

import { expect, test } from '@jest/globals';
import { runToEnd, smallFileSystem, tempDir, withSmallFileSystem } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

const SCRIPT = fileURLToPath(new URL('fill-disk.mjs', import.meta.url));
const describeWith = await requires(smallFileSystem);

describeWith('leases on a full file system', () => {
  test('fail with the cause, without crashing, and are granted once space is freed', async () => {
    const folder = tempDir('leases-full');
    const [command = '', ...before] = withSmallFileSystem(folder.path, 1_048_576);
    const args = [...before, process.execPath, SCRIPT, folder.path];
    const { exit, output } = await runToEnd({ name: 'fill-disk', command, args });
    await folder.remove();
    const printed = output.match(/^(?:LeaseStoreError: .*|granted)$/gm);
    const refusal = expect.stringMatching(/^LeaseStoreError: cannot change a lease: .*out of space: ENOSPC/);
    expect({ exit, printed }).toEqual({
      exit: { code: 0, signal: null },
      printed: [refusal, refusal, refusal, 'granted'],
    });
  });
});
