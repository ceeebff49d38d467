import { afterAll, expect, test } from '@jest/globals';
import { join } from 'node:path';
import { tempDir } from '@tandem/testing';
import { readBodies, writeBodies } from '../load/body-file.ts';

const dir = tempDir('body-file');
afterAll(() => dir.remove());

test("bodies survive a round trip through a file, including empty ones", async () => {
  const bodies = [new Uint8Array([1, 2, 3]), new Uint8Array(), new Uint8Array([4])];
  const read = await readBodies(await writeBodies(join(dir.path, 'bodies'), bodies));
  expect(read.map((body) => [...body])).toEqual([[1, 2, 3], [], [4]]);
});
