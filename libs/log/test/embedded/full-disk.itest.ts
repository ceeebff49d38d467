import { expect, test } from '@jest/globals';
import { runToEnd, smallFileSystem, tempDir, withSmallFileSystem } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { childArgs } from './child/launch-child.ts';

const describeWith = await requires(smallFileSystem);

describeWith('the log on a full file system', () => {
  test('rejects appends as full, keeps acknowledged records and recovers once space is freed', async () => {
    const directory = tempDir('log-full');
    const [command = '', ...before] = withSmallFileSystem(directory.path, 12 * 1_048_576);
    const args = [...before, process.execPath, ...childArgs(directory.path, 'fill', 'topic')];
    const { exit, output } = await runToEnd({ name: 'fill', command, args });
    await directory.remove();
    const printed = (what: string): string[] => output.match(new RegExp(`^${what} .*$`, 'gm')) ?? [];
    expect(printed('full')).toEqual(['full full', 'full full', 'full full']);
    const acknowledged = printed('ack').map((line) => line.slice('ack '.length));
    expect(acknowledged.length).toBeGreaterThan(100);
    expect(printed('kept').map((line) => line.slice('kept '.length))).toEqual(acknowledged);
    expect(exit).toEqual({ code: 0, signal: null });
  });
});
