import { chownSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import { tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { openEmbeddedLog } from '../../src/embedded/index.ts';
import { sample, SAMPLES } from './support.ts';

const SERVICE = { uid: 65_534, gid: 65_533 };

const describeWith = await requires({
  name: 'root',
  acquire: () => (process.getuid?.() === 0 ? Promise.resolve() : Promise.reject(new Error('it needs root'))),
});

describeWith('root in the log of a service', () => {
  test('leaves only files that the service can write', async () => {
    const directory = tempDir('log-owner');
    const [path, copy] = [join(directory.path, 'log'), join(directory.path, 'copy')];
    for (const folder of [path, copy]) {
      mkdirSync(folder);
      chownSync(folder, SERVICE.uid, SERVICE.gid);
    }
    const log = await openEmbeddedLog({ path, segmentBytes: 2000, housekeepingMs: 1 });
    await log.createTopics([SAMPLES]);
    for (const text of ['a', 'b', 'c']) await log.append([sample(text, 5000)]);
    await log.backup(copy);
    await log.close();
    const files = [path, copy].flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)));
    const owners = new Set(files.map((file) => statSync(file)).map(({ uid, gid }) => `${uid}:${gid}`));
    await directory.remove();
    expect(files.join()).toContain('.packed.index');
    expect([...owners]).toEqual([`${SERVICE.uid}:${SERVICE.gid}`]);
  });
});
