import { cp } from 'node:fs/promises';
import { join } from 'node:path';

import { type Log, topicName } from '@tandem/log';
import { decodeDedupedHeaders } from '@tandem/records';
import { type TandemPeer, tempDir, type TempDir, until } from '@tandem/testing';

import { cpuBetween, cpuOf, cpuSeconds, type CpuUsage } from '@tandem/system-tests/harness/measure/process-usage';
import { readTopic } from '@tandem/system-tests/harness/stage/topics';
import { openLogOf, PREFIX } from '../log.ts';
import type { WorkloadId } from '../workloads.ts';
import { committedRecords, launchDedup, untilCommitted } from './dedup-process.ts';
import type { RecordedBodies } from './record-bodies.ts';
import { fill, type Filled, timesOf, type Traffic } from './replay.ts';

type SenderId = 'single' | 'pair';

const SENDERS: Readonly<Record<SenderId, readonly string[]>> = { single: ['a'], pair: ['a', 'b'] };

export interface Usage {
  readonly cpuSeconds: number;
  /** Samples forwarded during the measurement. */
  readonly samples: number;
}

export interface ThroughputRound {
  readonly workload: WorkloadId;
  /** One replica, with the core to itself. */
  readonly alone: Usage;
  /** `single` and `pair` run at the same time on one core. */
  readonly single: Usage;
  readonly pair: Usage;
}

interface FilledLog {
  readonly senders: SenderId;
  readonly filled: Filled;
  readonly dir: TempDir;
  /** The `tandem` command that reads it, if not this checkout's. */
  readonly script?: string;
}

const CLUSTERS = 16;
const INTERVAL_MS = 15_000;
/** This share of the log warms up the compiler and the heap before the measurement starts. */
const WARM_UP_SHARE = 0.5;
const DEDUPED = topicName(PREFIX, 'deduped');

/** Fills a log with scrapes 15 s apart until each replica has sent at least `samples`. */
export async function fillLog(
  recording: RecordedBodies,
  workload: WorkloadId,
  senders: SenderId,
  samples: number,
  traffic: Traffic = 'steady',
): Promise<FilledLog> {
  const dir = tempDir('bench-dedup');
  const bodies = recording.bodies(workload);
  const perPass = bodies.reduce((sum, body) => sum + body.samples, 0) * CLUSTERS;
  const passes = Math.ceil(samples / perPass);
  const startMs = Date.now() - 2 * 3_600_000;
  let nowMs = startMs;
  const log = await openLogOf(dir.path, () => nowMs);
  let filled: Filled = { records: 0, samples: 0 };
  try {
    for (let pass = 0; pass < passes; pass++) {
      const timeOf = timesOf(bodies, recording, { fromMs: startMs, intervalMs: INTERVAL_MS, traffic }, pass);
      const plan = { workload, bodies, clusters: CLUSTERS, replicas: SENDERS[senders], timeOf, traffic };
      const { records, samples: more } = await fill(log, plan, (ms) => (nowMs = Math.max(nowMs, ms)));
      filled = { records: filled.records + records, samples: filled.samples + more };
    }
  } finally {
    await log.close();
  }
  return { senders, filled, dir };
}

/** Measures one replica alone, then one alongside a pair, so that noise affects both equally. */
export async function runRound(
  workload: WorkloadId,
  { single, pair }: Readonly<Record<SenderId, FilledLog>>,
): Promise<ThroughputRound> {
  const [alone] = await runTogether([single]);
  const [beside, both] = await runTogether([single, pair]);
  if (alone === undefined || beside === undefined || both === undefined) throw new Error('nothing was measured');
  return { workload, alone, single: beside, pair: both };
}

/**
 * Runs one dedup process per copy of a log, all on one core, and measures each over the same part of its log. Throws
 * unless exactly one replica's samples come out.
 */
export async function runTogether(sources: readonly FilledLog[]): Promise<readonly Usage[]> {
  const copies: Copy[] = [];
  try {
    for (const source of sources) copies.push(await copyOf(source));
    const all = await Promise.all(
      copies.map(async (copy) => ({ ...copy, peer: await launchDedup(copy.dir.path, '', copy.source.script) })),
    );
    try {
      return await measure(all);
    } finally {
      for (const { peer } of all) await peer.stop();
    }
  } finally {
    for (const { log, dir } of copies) {
      await log.close();
      await dir.remove();
    }
  }
}

interface Copy {
  readonly source: FilledLog;
  readonly dir: TempDir;
  readonly log: Log;
}

async function copyOf(source: FilledLog): Promise<Copy> {
  const dir = tempDir('bench-dedup-run');
  const [from, to] = [source.dir, dir].map(({ path }) => join(path, 'data', 'log')) as [string, string];
  await cp(from, to, { recursive: true });
  return { source, dir, log: await openLogOf(dir.path) };
}

type Running = Copy & { readonly peer: TandemPeer };

async function measure(all: readonly Running[]): Promise<readonly Usage[]> {
  const used = await Promise.all(all.map(measureSecondHalf));
  for (const { log, source } of all) await expectDeduped(log, elected(source));
  return used;
}

async function measureSecondHalf(running: Running): Promise<Usage> {
  const { peer, log, source } = running;
  await untilCommitted(peer, log, source.filled.records * WARM_UP_SHARE);
  const from = await progressOf(running);
  await untilCommitted(peer, log, source.filled.records);
  const to = await progressOf(running);
  if (to.records === from.records) throw new Error('dedup finished before it had warmed up; raise --samples');
  return {
    cpuSeconds: cpuSeconds(cpuBetween(from.cpu, to.cpu)),
    samples: (elected(source) * (to.records - from.records)) / source.filled.records,
  };
}

interface Progress {
  readonly cpu: CpuUsage;
  readonly records: number;
}

async function progressOf({ peer, log }: Running): Promise<Progress> {
  return { cpu: await cpuOf(peer.process.pid), records: await committedRecords(log) };
}

/** Returns the number of samples that must be forwarded. */
function elected({ filled, senders }: FilledLog): number {
  return filled.samples / SENDERS[senders].length;
}

/** The last stale markers of a log come out only when dedup has moved log time on. */
async function expectDeduped(log: Log, samples: number): Promise<void> {
  let found = 0;
  const hasAll = async (): Promise<boolean> => {
    found = 0;
    for await (const { record } of readTopic(log, DEDUPED)) {
      const decoded = decodeDedupedHeaders(record.headers);
      if (decoded.ok) found += decoded.headers.samples;
    }
    return found === samples;
  };
  await until(hasAll, { what: `${samples} samples from dedup`, intervalMs: 1000, detail: () => `it has ${found}` });
}
