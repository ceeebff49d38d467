import { isDeepStrictEqual } from 'node:util';

import { TOPICS } from '../../support/pipeline.ts';
import { SimulatedStorage } from '../../support/simulated-log.ts';
import { checkElections, checkForgotten, checkHandovers } from '../checks/elections.ts';
import { Findings } from '../checks/findings.ts';
import { checkLedger } from '../checks/ledger.ts';
import { checkWrongClock, hasWrongClock } from '../checks/samples.ts';
import { checkKey } from '../checks/seams.ts';
import { checkWatermarks } from '../checks/watermarks.ts';
import { consume, type Consumer, roughConsumer, SMOOTH } from '../consumer.ts';
import { viewsOf } from '../model/term-view.ts';
import { successionsOf, termsOf } from '../model/terms.ts';
import { bytesByKey, keyTextOf, outputOf } from '../output.ts';
import { checkSameBytes, consumeOrReport } from '../simulation.ts';
import { eventLines, worldLines } from '../trace.ts';
import { Random } from '../world/random.ts';
import { keyOf } from '../world/records.ts';
import type { Cluster } from '../world/world.ts';
import { assignOffsets } from './barriers.ts';
import { checkShards, lateBarriers, shardRuns, type SpreadRun } from './check-shards.ts';
import { type Heartbeat, type SpreadHistory, spreadHistoryOf } from './ingest.ts';
import { makeSpreadWorld, type SpreadWorld } from './spread-world.ts';

/** The result for one world. `run` is the level run if that failed, and otherwise the rough one. */
interface SpreadSimulation {
  readonly world: SpreadWorld;
  readonly history: SpreadHistory;
  readonly consumer: Consumer;
  readonly run: SpreadRun | undefined;
  readonly findings: Findings;
}

/** This consumer keeps up with the senders, so barriers follow their heartbeats within a second. */
const LEVEL: Consumer = { ...SMOOTH, name: 'level', chunks: [30] };

/**
 * Generates a world, runs a level and a rough consumer on it, and checks both. Their elections must match, but the
 * offsets of barriers depend on speed. The rough run's log is therefore replayed with its barriers and without
 * heartbeats, and must give the same bytes (P5).
 */
export async function simulateSpread(seed: number): Promise<SpreadSimulation> {
  const random = new Random(seed ^ 0x5b4ead);
  const world = makeSpreadWorld(seed, random.fork());
  const consumer = roughConsumer(random.fork());
  const history = spreadHistoryOf(world);
  const findings = new Findings();
  const level = await consumeOrReport(world, history.input, LEVEL, findings);
  const rough = await consumeOrReport(world, history.input, consumer, findings);
  if (level === undefined || rough === undefined) return { world, history, consumer, run: undefined, findings };
  checkSameElections(world, level, rough, findings);
  const again = await consume(world, [], SMOOTH, copySamplesTopic(rough));
  checkSameBytes(again, rough, [TOPICS.deduped], findings);
  const ofLevel = runOf(world, history, level);
  checkRun(ofLevel, history, findings);
  const failing = findings.violations.length > 0 ? ofLevel : undefined;
  const run = runOf(world, history, rough);
  checkRun(run, history, findings);
  await checkLedger(again, rough, run.output, findings);
  return { world, history, consumer, run: failing ?? run, findings };
}

function runOf(world: SpreadWorld, { sent }: SpreadHistory, storage: SimulatedStorage): SpreadRun {
  return { world, storage, entries: assignOffsets(storage, sent), output: outputOf(storage) };
}

/** Checks that the elections of spread clusters do not depend on the consumer's speed. */
function checkSameElections(
  { clusters }: SpreadWorld,
  level: SimulatedStorage,
  rough: SimulatedStorage,
  findings: Findings,
): void {
  const [expected, found] = [bytesByKey(level, TOPICS.elections), bytesByKey(rough, TOPICS.elections)];
  for (const cluster of clusters.filter(({ shards }) => shards !== undefined)) {
    const key = keyTextOf(keyOf(cluster));
    if (isDeepStrictEqual(expected.get(key), found.get(key))) continue;
    findings.violate('S4', key, 'elections depend on how fast the heartbeats were read');
  }
}

/** Copies `samples`, including barriers, with the same offsets. */
function copySamplesTopic(storage: SimulatedStorage): SimulatedStorage {
  const copy = new SimulatedStorage(storage.partitions);
  for (let partition = 0; partition < storage.partitions; partition++) {
    for (const { offset, ...record } of storage.records(TOPICS.samples, partition)) {
      copy.append(TOPICS.samples, partition, [record], offset - copy.end(TOPICS.samples, partition));
    }
  }
  return copy;
}

function checkRun(run: SpreadRun, { heartbeatRecords }: SpreadHistory, findings: Findings): void {
  const { world, storage, entries, output } = run;
  if (output.rejects > 0) findings.violate('S2', '', `${output.rejects} records were rejected`);
  checkWatermarks(storage, world, entries, findings, lateBarriers(run));
  for (const cluster of world.clusters) {
    if (cluster.shards === undefined) {
      checkCluster(cluster, run, findings);
      continue;
    }
    checkShards(cluster, run, findings);
    if (!hasWrongClock(cluster)) checkElected(cluster, run, heartbeatRecords, findings);
  }
}

/** Checks a spread cluster's elections against its heartbeats. */
function checkElected(
  cluster: Cluster,
  { world, storage, output }: SpreadRun,
  heartbeatRecords: readonly Heartbeat[],
  findings: Findings,
): void {
  const key = keyTextOf(keyOf(cluster));
  const elections = output.elections.get(key) ?? [];
  const successions = successionsOf(cluster, world, output);
  const { terms, ...forgotten } = termsOf(heartbeatRecords, cluster, { ...world, ...successions });
  const entries = heartbeatRecords.filter((beat) => beat.cluster === cluster);
  checkElections({ key, cluster, entries, terms, elections }, world, findings);
  checkHandovers({ key, cluster, entries, terms, elections }, world, findings);
  checkForgotten(storage, { key, cluster, ...forgotten }, findings);
  findings.count('heartbeats', entries.length);
}

/** Checks an ordinary cluster that shares its partition with shards. */
function checkCluster(cluster: Cluster, { world, storage, entries, output }: SpreadRun, findings: Findings): void {
  const key = keyTextOf(keyOf(cluster));
  const own = entries.filter((entry) => entry.cluster === cluster);
  const emitted = output.samples.get(key) ?? [];
  if (hasWrongClock(cluster)) {
    checkWrongClock({ key, cluster, entries: own, emitted }, world, findings);
    return;
  }
  const successions = successionsOf(cluster, world, output);
  const { terms, ...forgotten } = termsOf(entries, cluster, { ...world, ...successions });
  checkForgotten(storage, { key, cluster, ...forgotten }, findings);
  checkKey({ key, cluster, entries: own, emitted, views: viewsOf(terms, own, emitted) }, world, findings);
}

/** Formats a run like `traceOf`, and adds the ingest instances and barriers. */
export function traceOfSpread({ world, consumer, run, history, findings }: SpreadSimulation): string {
  const lines = [
    ...worldLines(world),
    ...world.ingests.map((ingest) => `  ingest ${JSON.stringify(ingest)}`),
    `  ${history.sent.length} records, ${history.heartbeatRecords.length} heartbeats, consumer ${JSON.stringify(consumer)}`,
    ...findings.lines(),
  ];
  if (run === undefined) return lines.join('\n');
  const affected = new Set(findings.violations.map(({ cluster }) => cluster));
  const shards = world.clusters.filter(({ shards }) => shards !== undefined).flatMap((each) => shardRuns(each, run));
  for (const { key, entries, terms, barriers } of shards) {
    if (!affected.has(key)) continue;
    const emitted = run.output.samples.get(key) ?? [];
    lines.push(`barriers of ${key}:`);
    for (const { barrier, offset, atMs } of barriers)
      lines.push(`  ${offset} at ${atMs / 1000} ${JSON.stringify(barrier)}`);
    lines.push(`events of ${key}:`, ...eventLines({ key, entries, terms, emitted }, findings));
  }
  return lines.join('\n');
}
