import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { tempDir } from '@tandem/testing';
import { makeBodies, type BodySpec } from '../bodies/bodies.ts';

const LENGTH_BYTES = 4;

const files = new Map<string, Promise<string>>();

/**
 * Returns the path of a file of bodies. It is cached, because the subjects would idle for the seconds it takes to
 * build.
 */
export function bodyFileOf(spec: BodySpec): Promise<string> {
  const name = JSON.stringify(spec);
  const known = files.get(name);
  if (known !== undefined) return known;
  const file = writeBodies(
    join(tempDir('bench-bodies').path, 'bodies'),
    makeBodies(spec).map(({ snappy }) => snappy),
  );
  files.set(name, file);
  return file;
}

/** Writes length-prefixed bodies and returns the path. */
export async function writeBodies(path: string, bodies: readonly Uint8Array[]): Promise<string> {
  const parts = bodies.flatMap((body) => {
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32LE(body.length);
    return [length, body];
  });
  await writeFile(path, Buffer.concat(parts));
  return path;
}

export async function readBodies(path: string): Promise<readonly Uint8Array[]> {
  const bytes = await readFile(path);
  const bodies: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const from = at + LENGTH_BYTES;
    at = from + bytes.readUInt32LE(at);
    bodies.push(bytes.subarray(from, at));
  }
  return bodies;
}
