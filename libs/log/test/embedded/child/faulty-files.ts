// Uses a log while reads or listings of its files misbehave, and prints what comes of it as JSON. The argument is a folder.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

import { type EmbeddedLog, openEmbeddedLog } from '../../../src/embedded/index.ts';
import { readBack, sample, SAMPLES } from '../support.ts';

const [folder = ''] = process.argv.slice(2);
const { readSync, readdirSync } = fs;
/** The monotonic clock stands still, so that a slow machine does not make a failure last. */
let nowMs = 0;
performance.now = (): number => nowMs;

function replace(calls: object): void {
  Object.assign(fs, calls);
  syncBuiltinESMExports();
}

let faults = 0;

/** Makes the first reads fail that would return a text. Each failure takes `costMs`. */
function failReads(text: string, count = 4, costMs = 0): void {
  replace({
    readSync: (fd: number, into: Buffer, at: number, length: number, position: number): number => {
      const read = readSync(fd, into, at, length, position);
      if (!into.includes(text) || faults >= count) return read;
      faults += 1;
      nowMs += costMs;
      throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' });
    },
  });
}

/** Each listing has a segment that is gone by the time it is opened, and lacks the newer ones. */
function listTooSlowly(): void {
  replace({
    readdirSync: (): string[] => {
      if (++faults > 50) throw new Error('starved');
      return [`0000000000-${faults}.log`];
    },
  });
}

const open = (name: string): Promise<EmbeddedLog> =>
  openEmbeddedLog({ path: join(folder, name), housekeepingMs: Infinity, gatherMs: 0, segmentBytes: 2000 });

const outcomes: Record<string, unknown> = {};

async function attempt(name: string, fault: () => void, work?: (log: EmbeddedLog) => Promise<unknown>): Promise<void> {
  let log = await open(name);
  await log.createTopics([SAMPLES]);
  for (const text of ['one!', 'two!', 'three!']) await log.append([sample(text, 1000)]);
  if (work === undefined) await log.close();
  faults = 0;
  fault();
  if (work === undefined) log = await open(name);
  else await work(log);
  const { texts, lost } = await readBack(log, SAMPLES.name);
  replace({ readSync, readdirSync });
  outcomes[name] = { texts: [...texts.values()].join(''), lost, damage: log.damage().length, hadFaults: faults > 0 };
  await log.close();
  nowMs += 3_600_000;
}

const failRecord = (): void => failReads('two!');
const nothing = (): Promise<void> => Promise.resolve();
await attempt('read', failRecord, nothing);
await attempt('verify', failRecord, (log) => log.verify());
await attempt('repair', failRecord, (log) => log.repair());
await attempt('backup', failRecord, (log) => log.backup(join(folder, 'copy')));
await attempt('head', () => failReads(''));
await attempt('journal', () => failReads('checkpoint'));
await attempt('lasting', () => failReads('two!', Infinity, 2000), nothing);
await attempt('listing', listTooSlowly);
process.stdout.write(JSON.stringify(outcomes));
