// Sends a pair's requests to dedup one by one, and notes what a store gets and when.
import type { LogRecord } from '@tandem/log';
import { clusterKey, encodeSamplesHeaders } from '@tandem/records';
import { compress, decode, decompress, encode, formatRuns, scan, targetRuns } from '@tandem/remote-write';
import { createMetrics } from '@tandem/runtime/telemetry';

import type { DedupSettings } from '../../src/index.ts';
import { bodiesOf, clockRecord, createInstance, SETTINGS, T0, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';
import { type Pair, type Replica, type Request, requestsOf, type Sample, type Sent, seriesOf } from './senders.ts';

/** A sample with the time at which the store got it. */
export interface Stored extends Sample {
  readonly arrivedAt: number;
}

export interface Played {
  readonly sent: Readonly<Record<Replica, readonly Sent[]>>;
  readonly stored: readonly Stored[];
  /** The metrics of the last instance at the end. */
  readonly metrics: string;
}

/** Without handovers, only the merge can fill a hole that is shorter than the failover timeout. */
export const NO_HANDOVERS: DedupSettings = {
  ...SETTINGS,
  elections: { ...SETTINGS.elections, handover: { ...SETTINGS.elections.handover, enabled: false } },
};

/** @param takeovers the number of instances of dedup that share the work, one after the other */
export async function play(pair: Pair, takeovers = 1, settings = SETTINGS): Promise<Played> {
  const requests = requestsOf(pair);
  const records = withIdleClock(requests.map((request) => recordOf(request, pair)));
  const storage = new SimulatedStorage();
  const stored: Stored[] = [];
  const share = Math.ceil(records.length / takeovers);
  let read = 0;
  let text = '';
  for (let from = 0; from < records.length; from += share) {
    const log = new SimulatedLog(storage);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const service = createInstance({ log, leases: new ScriptedLeases(), settings, metrics });
    await service.start(new AbortController().signal);
    for (const record of records.slice(from, from + share)) {
      storage.append(TOPICS.samples, 0, [record]);
      await waitFor(() => log.errors.length > 0 || storage.drained(TOPICS.samples), 'the record to be committed');
      if (log.errors.length > 0) throw new Error('the service failed', { cause: log.errors[0] });
      const bodies = bodiesOf(storage, 0, read);
      stored.push(...bodies.flatMap((body) => storedOf(body, (record.timestampMs - T0) / 1000)));
      read = storage.records(TOPICS.deduped).length;
    }
    text = await metrics.render();
    await service.stop();
  }
  const sentBy = (name: Replica): Sent[] =>
    requests.flatMap(({ replica, samples }) => (replica === name ? samples : []));
  return { sent: { a: sentBy('a'), b: sentBy('b') }, stored, metrics: text };
}

/** Adds the empty requests that dedup appends by the wall clock, which stands still in a play. */
function withIdleClock(records: readonly TestRecord[]): readonly TestRecord[] {
  return records.flatMap((record, index) => {
    const at = (record.timestampMs - T0) / 1000;
    const next = ((records[index + 1]?.timestampMs ?? record.timestampMs) - T0) / 1000;
    const idle = Array.from({ length: Math.max(0, Math.min(5, Math.ceil(next - at) - 1)) }, (_, n) => at + n + 1);
    return [record, ...idle.map(clockRecord)];
  });
}

function recordOf({ at, replica, samples, isGuest }: Request, { isVmagent }: Pair): TestRecord {
  const series = samples.map(({ labels, at: seconds, value }) => ({
    labels: Object.entries({ ...labels, cluster: 'c', __replica__: replica })
      .map(([name, text]) => ({ name, value: text }))
      .toSorted((x, y) => (x.name < y.name ? -1 : 1)),
    samples: [
      {
        value: value === 'stale' ? NaN : value,
        stale: value === 'stale',
        timestampMs: T0 + Math.round(seconds * 1000),
      },
    ],
  }));
  const body = encode('v1', series);
  const scanned = scan('v1', body, { clusterLabel: 'cluster', replicaLabel: '__replica__' });
  if (!scanned.ok) throw new Error(scanned.problem.message);
  const { downTargets, upSamples, downSamples, minTimestampMs = 0, maxTimestampMs = 0 } = scanned.summary;
  const timestampMs = T0 + Math.round(at * 1000);
  const headers = encodeSamplesHeaders({
    ...formatRuns(targetRuns('v1', body, '__replica__'), minTimestampMs),
    tenant: 't',
    pair: { cluster: 'c', replica, ...(isGuest && { isGuest }) },
    protocol: '1.0',
    samples: samples.length,
    span: { minTimestampMs, maxTimestampMs },
    receivedAtMs: timestampMs,
    downTargets,
    upSamples,
    downSamples,
    ...(isVmagent === true && { unordered: true }),
  });
  return { timestampMs, key: clusterKey('t', 'c'), value: compress(body), headers };
}

function storedOf({ value: bytes }: LogRecord, arrivedAt: number): readonly Stored[] {
  const body = decompress(bytes ?? new Uint8Array(), 10_000_000);
  const decoded = body.ok ? decode('v1', body.data) : body;
  if (!decoded.ok) throw new Error('dedup wrote an unreadable record');
  return decoded.series.flatMap((series) => {
    const own = series.labels.filter(({ name }) => name !== 'cluster');
    const labels = Object.fromEntries(own.map(({ name, value }) => [name, value]));
    return series.samples.map(({ timestampMs, value, stale }): Stored => {
      const at = (timestampMs - T0) / 1000;
      return { series: seriesOf(labels), labels, at, value: stale ? 'stale' : value, arrivedAt };
    });
  });
}
