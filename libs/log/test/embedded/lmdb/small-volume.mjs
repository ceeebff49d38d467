// Converts a folder on a small file system with different amounts of room, and prints what comes of it as JSON.
// Usage: `node small-volume.mjs <volume> <data.mdb on another volume>`.
import { copyFileSync, mkdirSync, readdirSync, rmSync, statfsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { openEmbeddedLog } from '@tandem/log/embedded';

const [volume, original] = process.argv.slice(2);
const path = join(volume, 'log');
const needs = (topic, known) => ({ groups: known.map(({ group }) => group), keepMs: 0 });

async function convert(place, freeBytes) {
  for (const name of readdirSync(volume)) rmSync(join(volume, name), { recursive: true });
  mkdirSync(path);
  place(original, join(path, 'data.mdb'));
  const { bavail, bsize } = statfsSync(volume);
  if (freeBytes !== undefined) writeFileSync(join(volume, 'ballast'), Buffer.alloc(bavail * bsize - freeBytes));
  const warnings = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (_, message) => warnings.push(message) };
  try {
    const log = await openEmbeddedLog({ path, needs, logger, housekeepingMs: Infinity });
    const bounds = await log.bounds('t.samples', 0);
    let records = 0;
    const request = { topic: 't.samples', partition: 0, from: bounds.start, until: bounds.end };
    for await (const batch of log.read(request)) records += batch.records.length;
    await log.close();
    return { ...bounds, records, warnings };
  } catch (error) {
    return { error: error.message, files: readdirSync(path).sort() };
  }
}

const outcomes = {
  full: await convert(copyFileSync, 0),
  tight: await convert(copyFileSync, 500_000),
  half: await convert(copyFileSync, 2_000_000),
  moved: await convert(symlinkSync),
};
console.log(JSON.stringify(outcomes));
