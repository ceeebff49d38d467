import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { type Log, type OutgoingRecord, topicName } from '@tandem/log';
import { clusterKey, encodeDedupedHeaders, encodeWatermark, isBody } from '@tandem/records';
import type { Protocol } from '@tandem/remote-write';
import { delay, launchTandem, type TandemPeer, tempDir, until } from '@tandem/testing';

import { anonymousMemoryOf, cpuBetween, cpuOf, cpuSeconds } from '@tandem/system-tests/harness/measure/process-usage';
import { committedOffsets, committedTotal, readTopic, RollupProgress } from '@tandem/system-tests/harness/stage/topics';
import { openLogOf, PARTITIONS, PREFIX } from '../log.ts';
import { expectValues, valuesIn } from './recorded.ts';
import { type RateRule, ruleFile, type RuleTimes } from './rules.ts';
import type { Scrapes, ScrapeSource } from './scrapes.ts';

export interface TandemRun {
  readonly protocol: Protocol;
  readonly rules: number;
  readonly samples: number;
  /** Idle CPU use is subtracted. */
  readonly cpuSeconds: number;
  /** Anonymous memory of the process at the end. */
  readonly memoryBytes: number;
}

interface TandemWork {
  readonly scrapes: Scrapes;
  readonly times: RuleTimes;
  readonly intervals: number;
}

/** These intervals fill the windows and warm up the compiler. */
const WARM_UP_INTERVALS = 6;
const SETTLE_MS = 2000;
const IDLE_MS = 1000;
const POLL_MS = 5;
const TIMEOUT_MS = 300_000;
export const RULE_FILE = 'rules.json';
export const CONFIG = `stream: { driver: embedded, partitions: ${PARTITIONS} }
storage: { path: data }
rollup: { rule_files: [${RULE_FILE}] }
`;
const GROUP = `${PREFIX}rollup`;
const ROLLUPS = topicName(PREFIX, 'rollups');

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
      const length = ((WARM_UP_INTERVALS + intervals) * times.intervalMs) / scrapes.shape.scrapeMs;
      const endMs = Math.floor(Date.now() / times.intervalMs) * times.intervalMs;
      const range = { fromMs: endMs - length * scrapes.shape.scrapeMs, scrapes: length };
      const measured = await measure(peer, log, { ...work, range });
      await expectRecorded(log, { ...work, range }, rules);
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
  { scrapes, intervals, range }: TandemWork & { readonly range: ScrapeRange },
): Promise<Pick<TandemRun, 'samples' | 'cpuSeconds' | 'memoryBytes'>> {
  const { pid } = peer.process;
  const records = range.scrapes * (scrapes.bodies + PARTITIONS);
  const filled = appendScrapes(log, scrapes, range);
  const warmUp = (records * WARM_UP_INTERVALS) / (WARM_UP_INTERVALS + intervals);
  await Promise.race([untilRead(peer, log, warmUp), failureOf(filled)]);
  const before = { cpu: await cpuOf(pid), atMs: performance.now(), records: await committedTotal(log, GROUP, DEDUPED) };
  await filled;
  await untilRead(peer, log, records);
  await untilRecorded(peer, log, range.fromMs + range.scrapes * scrapes.shape.scrapeMs);
  const after = { cpu: await cpuOf(pid), atMs: performance.now() };
  await delay(IDLE_MS);
  const idle = { cpu: await cpuOf(pid), atMs: performance.now() };
  const idleShare = cpuSeconds(cpuBetween(after.cpu, idle.cpu)) / (idle.atMs - after.atMs);
  await delay(SETTLE_MS);
  return {
    samples: (scrapes.shape.series * range.scrapes * (records - before.records)) / records,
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

export function untilPlaced(peer: TandemPeer, log: Log): Promise<unknown> {
  const isPlaced = async (): Promise<boolean> =>
    (await committedOffsets(log, GROUP, DEDUPED)).every((position) => position !== undefined);
  return until(isPlaced, { what: 'the positions of roll-ups', ...waitOptions(peer) });
}

function untilRead(peer: TandemPeer, log: Log, records: number): Promise<unknown> {
  return until(async () => (await committedTotal(log, GROUP, DEDUPED)) >= records, {
    what: `${records} records read`,
    ...waitOptions(peer),
  });
}

/** Waits until every partition of `rollups` has the evaluation at `timeMs`. */
export function untilRecorded(peer: TandemPeer, log: Log, timeMs: number, intervalMs = POLL_MS): Promise<unknown> {
  const progress = new RollupProgress(log, PREFIX);
  const isThere = async (): Promise<boolean> => (await progress.recordedMs()) >= timeMs;
  return until(isThere, { what: 'everything recorded', ...waitOptions(peer), intervalMs });
}

function waitOptions({ process }: TandemPeer): Omit<Parameters<typeof until>[1], 'what'> {
  return {
    timeoutMs: TIMEOUT_MS,
    intervalMs: POLL_MS,
    detail: () => process.output.tail(),
    giveUp: () => (process.running ? undefined : 'the process has exited'),
  };
}

/** Checks that `rollups` holds every evaluation with a full window exactly once, with the right values. */
async function expectRecorded(
  log: Log,
  { scrapes, times, range }: TandemWork & { readonly range: ScrapeRange },
  rules: readonly RateRule[],
): Promise<void> {
  const fullMs = range.fromMs + times.rangeMs;
  const endMs = range.fromMs + range.scrapes * scrapes.shape.scrapeMs;
  const recorded = valuesIn(await recordedBodies(log), fullMs, endMs);
  expectValues('tandem', recorded, {
    scrapes,
    rules: rules.map((rule) => ({ name: rule.record, rule })),
    evaluations: (endMs - fullMs) / times.intervalMs + 1,
  });
}

export async function recordedBodies(log: Log): Promise<readonly Uint8Array[]> {
  const bodies: Uint8Array[] = [];
  for await (const { record } of readTopic(log, ROLLUPS)) {
    if (isBody(record.headers) && record.value !== null) bodies.push(record.value);
  }
  return bodies;
}

const TENANT = 'anonymous';

const DEDUPED = topicName(PREFIX, 'deduped');

interface ScrapeRange {
  readonly fromMs: number;
  readonly scrapes: number;
}

async function appendScrapes(log: Log, scrapes: Scrapes, { fromMs, scrapes: count }: ScrapeRange): Promise<void> {
  for (let scrape = 0; scrape < count; scrape++) {
    await appendScrape(log, scrapes, scrape, fromMs + scrape * scrapes.shape.scrapeMs);
  }
}

/** Appends a scrape as dedup would, followed by a watermark in every partition. */
export async function appendScrape(log: Log, scrapes: ScrapeSource, scrape: number, beginsMs: number): Promise<void> {
  const bodies = Array.from({ length: scrapes.bodies }, (_, index) =>
    recordOf(index, scrapes.body(index, scrape, beginsMs), scrapes.protocol),
  );
  await log.append([...bodies, ...watermarksAt(beginsMs + scrapes.shape.scrapeMs)]);
}

export function watermarksAt(timeMs: number): readonly OutgoingRecord[] {
  const headers = encodeWatermark(timeMs);
  return Array.from({ length: PARTITIONS }, (_, partition) => ({
    topic: DEDUPED,
    partition,
    key: null,
    value: null,
    headers,
  }));
}

/** A body goes to the same partition in every scrape. */
function recordOf(index: number, body: ReturnType<Scrapes['body']>, protocol: Scrapes['protocol']): OutgoingRecord {
  const { value, samples, minTimestampMs, maxTimestampMs } = body;
  const cluster = `bench-${index}`;
  return {
    topic: DEDUPED,
    partition: index % PARTITIONS,
    key: clusterKey(TENANT, cluster),
    value,
    headers: encodeDedupedHeaders({
      tenant: TENANT,
      pair: { cluster, replica: 'a' },
      epoch: 1,
      protocol: protocol === 'v1' ? '1.0' : '2.0',
      samples,
      span: { minTimestampMs, maxTimestampMs },
      receivedAtMs: maxTimestampMs,
      sourcePartition: index % PARTITIONS,
      sourceOffset: 0,
    }),
  };
}
