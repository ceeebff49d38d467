import { fileURLToPath } from 'node:url';
import { expect, test } from '@jest/globals';
import { runToEnd, smallFileSystem, tempDir, withSmallFileSystem } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

const SCRIPT = fileURLToPath(new URL('without-room.mjs', import.meta.url));
const describeWith = await requires(smallFileSystem);

describeWith('leases on a file system that is full', () => {
  test('are refused with the reason, and granted when there is room; the process goes on all the while', async () => {
    const folder = tempDir('leases-full');
    const [command = '', ...before] = withSmallFileSystem(folder.path, 1_048_576);
    const args = [...before, process.execPath, SCRIPT, folder.path];
    const { exit, output } = await runToEnd({ name: 'without-room', command, args });
    await folder.remove();
    const said = output.match(/^(?:LeaseStoreError: .*|granted)$/gm);
    const refusal = expect.stringMatching(
      /^LeaseStoreError: cannot change a lease: (?:No space left on device|Input\/output error)/,
    );
    expect({ exit, said }).toEqual({ exit: { code: 0, signal: null }, said: [refusal, refusal, refusal, 'granted'] });
  });
});
