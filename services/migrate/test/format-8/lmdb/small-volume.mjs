// Converts a folder on a small file system with different amounts of room, and prints what comes of it as JSON.
// Usage: `node small-volume.mjs <volume> <data.mdb on another volume>`.
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statfsSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { convertLmdb } from '../../../dist/format-8/lmdb/convert.js';

const [volume, original] = process.argv.slice(2);
const path = join(volume, 'log');
const needs = (topic, known) => ({ groups: known.map(({ group }) => group), keepMs: 0 });

async function convert(place, freeBytes, options) {
  for (const name of readdirSync(volume)) rmSync(join(volume, name), { recursive: true });
  mkdirSync(path);
  place(original, join(path, 'data.mdb'));
  const { bavail, bsize } = statfsSync(volume);
  if (freeBytes !== undefined) writeFileSync(join(volume, 'ballast'), Buffer.alloc(bavail * bsize - freeBytes));
  return open(options);
}

async function open(options) {
  const warnings = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (_, message) => warnings.push(message) };
  try {
    await convertLmdb(path, logger, options?.needs ?? needs);
    const log = await openEmbeddedLog({ path, needs, logger, housekeepingMs: Infinity });
    const bounds = await log.bounds('t.samples', 0);
    let records = 0;
    const request = { topic: 't.samples', partition: 0, from: bounds.start, until: bounds.end };
    for await (const batch of log.read(request)) records += batch.records.length;
    const damage = log.damage();
    await log.close();
    return { ...bounds, records, warnings, damage };
  } catch (error) {
    const isSame = readFileSync(original).equals(readFileSync(join(path, 'data.mdb')));
    return { error: error.message, files: readdirSync(path).sort(), isSame };
  }
}

/** Converts on a full volume, where `fallocate` is this script. */
async function convertWith(script) {
  const { PATH } = process.env;
  process.env.PATH = dirname(original);
  writeFileSync(join(dirname(original), 'fallocate'), `#!/bin/sh\n${script}`, { mode: 0o755 });
  return convert(copyFileSync, 0).finally(() => (process.env.PATH = PATH));
}

const outcomes = {
  undelivered: await convert(copyFileSync, 0, { needs: () => ({ groups: ['away'], keepMs: 0 }) }),
  unsupported: await convertWith('exit 1'),
  interrupted: await convertWith('[ "$1" != --dig-holes ]'),
  resumed: await open(),
  full: await convert(copyFileSync, 0),
  tight: await convert(copyFileSync, 500_000),
  half: await convert(copyFileSync, 2_000_000),
  moved: await convert(symlinkSync),
};
console.log(JSON.stringify(outcomes));
