import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { rollupProgressRecord } from '@tandem/records';
import { type Protocol } from '@tandem/remote-write';
import { lastRecordBefore, topicName, type Log } from '@tandem/log';
import { delay, launchTandem, tempDir, until, type TandemPeer } from '@tandem/testing';

import { openLogOf } from '../dedup/dedup-process.ts';
import { PARTITIONS, PREFIX } from '../bodies/samples-record.ts';
import { anonymousMemoryOf, cpuBetween, cpuOf, cpuSeconds } from '../measure/process-usage.ts';
import { appendScrapes, DEDUPED, type Stretch } from './deduped-log.ts';
import { expectRecorded } from './recorded.ts';
import { ruleFile, type RateRule, type RuleTimes } from './rules.ts';
import { type Scrapes } from './scrapes.ts';

export interface TandemRun {
  readonly protocol: Protocol;
  readonly rules: number;
  readonly samples: number;
  /** Idle CPU use is subtracted. */
  readonly cpuSeconds: number;
  /** Anonymous memory of the process at the end. */
  readonly memoryBytes: number;
}

export interface TandemWork {
  readonly scrapes: Scrapes;
  readonly times: RuleTimes;
  readonly intervals: number;
}

/** These intervals fill the windows and warm up the compiler. */
const LEAD_IN_INTERVALS = 6;
const SETTLE_MS = 2000;
const IDLE_MS = 1000;
const TIMEOUT_MS = 300_000;
const RULE_FILE = 'rules.json';
const CONFIG = `stream: { driver: embedded, partitions: ${PARTITIONS} }
storage: { path: data }
rollup: { rule_files: [${RULE_FILE}] }
`;
const ROLLUPS = topicName(PREFIX, 'rollups');
const NEVER = new AbortController().signal;

/** Runs `tandem rollup` through past scrapes at full speed. Throws if a recorded value is wrong. */
export async function runTandem(work: TandemWork, rules: readonly RateRule[]): Promise<TandemRun> {
  const { scrapes, times, intervals } = work;
  const dir = tempDir('bench-rollup');
  await writeFile(join(dir.path, RULE_FILE), ruleFile(rules, times));
  const log = await openLogOf(dir.path);
  try {
    const peer = await launchTandem({ command: 'rollup', config: CONFIG, dir: dir.path });
    try {
      // New rules start at the end of the log, so they must be running before anything is appended.
      await untilPlaced(peer, log);
      const length = ((LEAD_IN_INTERVALS + intervals) * times.intervalMs) / scrapes.shape.scrapeMs;
      const endMs = Math.floor(Date.now() / times.intervalMs) * times.intervalMs;
      const stretch = { fromMs: endMs - length * scrapes.shape.scrapeMs, scrapes: length };
      const measured = await measure(peer, log, { ...work, stretch });
      await expectRecorded(log, { ...work, stretch }, rules);
      return { protocol: scrapes.protocol, rules: rules.length, ...measured };
    } finally {
      await peer.stop();
    }
  } finally {
    await log.close();
    await dir.remove();
  }
}

async function measure(
  peer: TandemPeer,
  log: Log,
  { scrapes, intervals, stretch }: TandemWork & { readonly stretch: Stretch },
): Promise<Pick<TandemRun, 'samples' | 'cpuSeconds' | 'memoryBytes'>> {
  const { pid } = peer.process;
  const records = stretch.scrapes * (scrapes.bodies + PARTITIONS);
  const filled = appendScrapes(log, scrapes, stretch);
  const leadIn = (records * LEAD_IN_INTERVALS) / (LEAD_IN_INTERVALS + intervals);
  await Promise.race([untilRead(peer, log, leadIn), failureOf(filled)]);
  const before = { cpu: await cpuOf(pid), atMs: performance.now(), records: await read(log) };
  await filled;
  await untilRead(peer, log, records);
  await untilRecorded(peer, log, stretch.fromMs + stretch.scrapes * scrapes.shape.scrapeMs);
  const after = { cpu: await cpuOf(pid), atMs: performance.now() };
  await delay(IDLE_MS);
  const idle = { cpu: await cpuOf(pid), atMs: performance.now() };
  const idleShare = cpuSeconds(cpuBetween(after.cpu, idle.cpu)) / (idle.atMs - after.atMs);
  await delay(SETTLE_MS);
  return {
    samples: (scrapes.shape.series * stretch.scrapes * (records - before.records)) / records,
    cpuSeconds: cpuSeconds(cpuBetween(before.cpu, after.cpu)) - idleShare * (after.atMs - before.atMs),
    memoryBytes: await anonymousMemoryOf(pid),
  };
}

/** Rejects if `work` does, and never resolves. */
function failureOf(work: Promise<unknown>): Promise<never> {
  return new Promise((_, reject) => {
    work.catch(reject);
  });
}

function positionsOf(log: Log): Promise<readonly (number | undefined)[]> {
  const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition);
  return Promise.all(partitions.map((partition) => log.committed(`${PREFIX}rollup`, DEDUPED, partition)));
}

async function read(log: Log): Promise<number> {
  return (await positionsOf(log)).reduce((sum: number, position) => sum + (position ?? 0), 0);
}

function untilPlaced(peer: TandemPeer, log: Log): Promise<unknown> {
  const isPlaced = async (): Promise<boolean> => (await positionsOf(log)).every((position) => position !== undefined);
  return until(isPlaced, { what: 'the positions of roll-ups', ...patienceWith(peer) });
}

function untilRead(peer: TandemPeer, log: Log, records: number): Promise<unknown> {
  return until(async () => (await read(log)) >= records, { what: `${records} records read`, ...patienceWith(peer) });
}

/** Waits until every partition of `rollups` has the evaluation at `timeMs`. */
function untilRecorded(peer: TandemPeer, log: Log, timeMs: number): Promise<unknown> {
  const recordedMs = async (partition: number): Promise<number> => {
    const { end } = await log.bounds(ROLLUPS, partition);
    const last = await lastRecordBefore(log, { topic: ROLLUPS, partition, signal: NEVER }, end);
    const progress = last === undefined ? undefined : rollupProgressRecord.decode(last);
    return progress?.ok === true ? Math.min(...Object.values(progress.value.groups)) : -Infinity;
  };
  const all = (): Promise<readonly number[]> =>
    Promise.all(Array.from({ length: PARTITIONS }, (_, partition) => recordedMs(partition)));
  const isThere = async (): Promise<boolean> => (await all()).every((ms) => ms >= timeMs);
  return until(isThere, { what: 'everything recorded', ...patienceWith(peer) });
}

function patienceWith({ process }: TandemPeer): Omit<Parameters<typeof until>[1], 'what'> {
  return {
    timeoutMs: TIMEOUT_MS,
    intervalMs: 5,
    detail: () => process.output.tail(),
    giveUp: () => (process.running ? undefined : 'it has ended'),
  };
}
