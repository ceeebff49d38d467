import type { Log } from '@tandem/log';
import { until } from '@tandem/testing';

import type { Sample } from '../../data/samples.ts';
import { untilDeduped } from '../../stage/topics.ts';
import { Findings } from '../findings.ts';
import { type Delivered, intervalOf, isMarker, judgePromise, neighbours, realOf } from '../promise.ts';
import { auditElections } from './audit-elections.ts';
import { type LogContents, readContents } from './contents.ts';

/** A replica whose samples are later than this is not healthy. */
const PUNCTUAL_MS = 10_000;

/** What went in and came out of one series. */
interface Flow {
  readonly cluster: string | undefined;
  /** The samples by replica, in log order. */
  readonly sent: Map<string, Delivered[]>;
  readonly output: Sample[];
}

/** Compares `deduped`, `elections` and `clusters` with `samples`. */
export function auditDeduped(contents: LogContents, failoverTimeoutMs: number, findings: Findings): void {
  const replicas = replicasOf(contents);
  for (const [name, flow] of flowsOf(contents)) {
    const { cluster, sent, output } = flow;
    if (cluster === undefined) {
      auditExactly('a sender without HA labels', name, output, ascending(sent.get('') ?? []), findings);
      continue;
    }
    const own = [...(replicas.get(cluster) ?? [])].map((replica) => sent.get(replica) ?? []);
    // Besides `up`, the synthetic loads have only counters.
    judgePromise({ name, isCounter: !name.includes('/up-'), replicas: own, output }, findings);
    const [only, ...later] = contents.elections.filter(({ value }) => value.cluster === cluster);
    if (only !== undefined && later.length === 0) auditHealthy(name, flow, only.value.replica, findings);
  }
  auditRecords(contents, findings);
  auditElections(contents, failoverTimeoutMs, findings);
  for (const { partition, offset, value } of contents.rejects) {
    findings.add('rejected', `${value.by}: ${value.reason}: ${value.detail} at ${partition}/${offset}`);
  }
}

/**
 * Waits until the log passes the audit, or for a timeout so that the caller can report the findings. Dedup's offset
 * reaches the end earlier, because samples may wait for older ones, a fill may follow, and Kafka makes a transaction visible
 * partition by partition.
 */
export async function untilAudited(log: Log, prefix: string, failoverTimeoutMs: number): Promise<void> {
  await untilDeduped(log, prefix);
  const passes = async (): Promise<boolean> => {
    const findings = new Findings();
    auditDeduped(await readContents(log, prefix), failoverTimeoutMs, findings);
    return findings.lines.length === 0;
  };
  await until(passes, { what: 'all of deduped', intervalMs: 2000 }).catch(() => undefined);
}

function replicasOf({ samples }: LogContents): ReadonlyMap<string, ReadonlySet<string>> {
  const replicas = new Map<string, Set<string>>();
  for (const { pair } of samples.map(({ headers }) => headers)) {
    if (pair !== undefined) replicas.set(pair.cluster, (replicas.get(pair.cluster) ?? new Set()).add(pair.replica));
  }
  return replicas;
}

function flowsOf({ samples, deduped }: LogContents): ReadonlyMap<string, Flow> {
  const flows = new Map<string, Flow>();
  const flowOf = (series: string, cluster: string | undefined): Flow => {
    const flow = flows.get(series) ?? { cluster, sent: new Map(), output: [] };
    flows.set(series, flow);
    return flow;
  };
  for (const { headers, appendedMs, samples: own } of samples) {
    for (const { series, replica, timestampMs, value } of own) {
      const { sent } = flowOf(series, headers.pair?.cluster);
      const list = sent.get(replica) ?? [];
      sent.set(replica, list);
      list.push({ timestampMs, value, arrivedAtMs: appendedMs });
    }
  }
  for (const { headers, samples: own } of deduped) {
    for (const sample of own) flowOf(sample.series, headers.pair?.cluster).output.push(sample);
  }
  return flows;
}

/** While the elected replica delivers a series whole and punctually, no other replica has a part in it. */
function auditHealthy(name: string, { sent, output }: Flow, elected: string, findings: Findings): void {
  const all = sent.get(elected) ?? [];
  const own = realOf(all);
  const intervalMs = intervalOf([all]) ?? Infinity;
  const isWhole = !all.some(isMarker) && neighbours(own).every(([a, b]) => b.timestampMs - a.timestampMs <= intervalMs);
  if (!isWhole) {
    findings.excuses.add('a series that is held only to the promise, because its elected replica has holes');
    return;
  }
  const isLate = own.some(({ timestampMs, arrivedAtMs }) => arrivedAtMs - timestampMs > PUNCTUAL_MS);
  const ownTexts = new Set(own.map(textOf));
  // Lateness lets a standby stand in. Where none has, every sample must still be there.
  if (isLate && output.some((sample) => !ownTexts.has(textOf(sample)))) {
    findings.excuses.add('a series that is held only to the promise, because a standby stood in for a late replica');
    return;
  }
  const fromMs = own[0]?.timestampMs ?? Infinity;
  const toMs = own.at(-1)?.timestampMs ?? -Infinity;
  const during = output.filter(({ timestampMs }) => timestampMs >= fromMs && timestampMs <= toMs);
  auditExactly('a healthy elected replica', name, during, own, findings);
}

function auditExactly(
  sender: string,
  name: string,
  output: readonly Sample[],
  expected: readonly Sample[],
  findings: Findings,
): void {
  for (let at = 0; at < Math.max(output.length, expected.length); at++) {
    const got = textOf(output[at]);
    const wanted = textOf(expected[at]);
    if (got === wanted) continue;
    findings.add(`not the samples of ${sender}`, `${name}: ${got}, not ${wanted}`);
    return;
  }
}

/** Leaves out what is not newer than an earlier sample. */
function ascending(sent: readonly Sample[]): readonly Sample[] {
  const kept: Sample[] = [];
  for (const sample of sent) if (sample.timestampMs > (kept.at(-1)?.timestampMs ?? -Infinity)) kept.push(sample);
  return kept;
}

function auditRecords({ deduped }: LogContents, findings: Findings): void {
  const highMs = new Map<number, number>();
  for (const { partition, offset, headers, samples } of deduped) {
    const at = `${partition}/${offset}`;
    if (partition !== headers.sourcePartition) findings.add('record in the wrong partition', at);
    if (samples.some(({ replica }) => replica !== '')) findings.add('replica label in deduped', at);
    // The header must name the newest earlier sample in the partition.
    const high = highMs.get(partition);
    if (headers.highTimestampMs !== high) {
      findings.add('high-ts wrong', `${at}: ${String(headers.highTimestampMs)}, not ${String(high)}`);
    }
    highMs.set(partition, Math.max(high ?? -Infinity, ...samples.map(({ timestampMs }) => timestampMs)));
  }
}

function textOf(sample: Sample | undefined): string {
  return sample === undefined ? 'nothing' : `${sample.timestampMs}=${sample.value}`;
}
