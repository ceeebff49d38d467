import type { LogRecord } from '@tandem/log';
import {
  barrierRecord,
  decodeDedupedHeaders,
  type Election,
  electionRecord,
  HEADER,
  isWatermark,
  watermarkOf,
} from '@tandem/records';
import { decompress, readSamples } from '@tandem/remote-write';

import { T0, TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage, TestRecord } from '../support/simulated-log.ts';
import type { Emitted } from './judge.ts';
import { idOf } from './world/world.ts';

export interface OutputSample extends Emitted {
  readonly epoch: number | undefined;
  /** Whether its record has the header `fill`. */
  readonly isFill: boolean;
  /** The latest and the earliest log time at which it can have come out, and why if it had waited. */
  readonly decidedMs: number;
  readonly earliestMs: number;
  readonly reason: string | undefined;
  /** The newest watermark before it in its partition. */
  readonly watermarkMs: number;
}

type Decided = Pick<OutputSample, 'decidedMs' | 'earliestMs'>;

/** What dedup wrote in one run. Timestamps and watermarks are in world time. */
export interface Output {
  /** The samples of each series in the order of the log, by its ID. */
  readonly series: ReadonlyMap<string, readonly OutputSample[]>;
  /** The watermarks of each partition. */
  readonly watermarks: readonly (readonly number[])[];
  readonly elections: readonly TimedElection[];
}

/** An election with true times, whatever the log's clock showed. */
interface TimedElection extends Election {
  /** Its replica's records were accepted from this time on. */
  readonly trueMs: number;
  /** The shards of a spread cluster have waited for it since this time. It is ∞ if nothing has waited. */
  readonly vacantFromMs: number;
}

export function outputOf(storage: SimulatedStorage): Output {
  const series = new SeriesReader();
  const watermarks = Array.from({ length: storage.partitions }, (_, partition) => {
    const found: number[] = [];
    const decidedMs = decisionTimes(storage, partition);
    for (const record of storage.records(TOPICS.deduped, partition)) {
      if (!isWatermark(record.headers)) {
        series.read(record, found.at(-1) ?? -Infinity, decidedMs.get(record) ?? { decidedMs: NaN, earliestMs: NaN });
        continue;
      }
      const watermarkMs = (watermarkOf(record.headers) ?? NaN) - T0;
      // The note that a cluster has ended repeats the current watermark.
      if (!(HEADER.noSender in record.headers && watermarkMs === found.at(-1))) found.push(watermarkMs);
    }
    return found;
  });
  const elections = recordsOf(storage, TOPICS.elections).map((record) => {
    const decoded = electionRecord.decode(record);
    if (!decoded.ok) throw new Error(`cannot read an election: ${decoded.problem}`);
    const election = decoded.value;
    return { ...election, trueMs: followedMs(storage, election), vacantFromMs: vacantFromMs(storage, election) };
  });
  return { series: new Map(series.all), watermarks, elections };
}

/**
 * Returns the time of the record of `samples` that caused each record of `deduped`. One that has a reason and no `fill`
 * does not name it, and lies between its neighbours. None has come out before the one that it follows.
 */
function decisionTimes(storage: SimulatedStorage, partition: number): ReadonlyMap<LogRecord, Decided> {
  const arrivals = new Map(storage.records(TOPICS.samples, partition).map((each) => [each.offset, trueMsOf(each)]));
  const records = storage.records(TOPICS.deduped, partition);
  const earliest: number[] = [];
  const named = records.map(({ headers: { fill, reason, 'source-offset': source } }) => {
    const offset = fill ?? (reason === undefined ? source : undefined);
    const causeMs = offset === undefined ? 0 : (arrivals.get(Number(offset)) ?? NaN) - T0;
    earliest.push(Math.max(earliest.at(-1) ?? 0, causeMs));
    return offset === undefined ? undefined : earliest.at(-1);
  });
  let laterMs = Math.max(...arrivals.values()) - T0;
  const latest = named
    .toReversed()
    .map((atMs) => (laterMs = atMs ?? laterMs))
    .reverse();
  return new Map(
    records.map((record, at) => [record, { decidedMs: latest[at] ?? NaN, earliestMs: earliest[at] ?? NaN }]),
  );
}

/** Returns when an election took effect. The shards of a spread cluster follow it at their barriers. */
function followedMs(storage: SimulatedStorage, election: Election): number {
  const { cluster, epoch, sourcePartition, sourceOffset } = election;
  const isBarrier = (record: TestRecord): boolean => {
    const barrier = barrierRecord.is(record.headers) ? barrierRecord.decode(record) : undefined;
    return barrier?.ok === true && barrier.value.cluster === cluster && barrier.value.epoch === epoch;
  };
  const barriers = Array.from({ length: storage.partitions }, (_, partition) =>
    storage.records(TOPICS.samples, partition).find(isBarrier),
  ).filter((barrier) => barrier !== undefined);
  // One transaction writes them all. The simulated log stamps each like the request before it in its own partition, so
  // the latest of those requests still belongs to the old epoch.
  if (barriers.length > 0) return Math.max(...barriers.map(trueMsOf)) + 1;
  const cause = storage.records(TOPICS.samples, sourcePartition).find(({ offset }) => offset === sourceOffset);
  return cause === undefined ? NaN : trueMsOf(cause);
}

function vacantFromMs(storage: SimulatedStorage, { cluster, epoch, reason }: Election): number {
  const barriers = recordsOf(storage, TOPICS.samples).flatMap((record) => {
    const barrier = barrierRecord.is(record.headers) ? barrierRecord.decode(record) : undefined;
    return barrier?.ok === true && barrier.value.cluster === cluster
      ? { ...barrier.value, atMs: trueMsOf(record) }
      : [];
  });
  if (reason !== 'first-seen' || barriers.length === 0) return Infinity;
  const end = barriers.find((barrier) => barrier.epoch === epoch - 1 && barrier.replica === null);
  return end?.atMs ?? (epoch === 1 ? -Infinity : Infinity);
}

function trueMsOf({ trueMs, timestampMs }: TestRecord): number {
  return trueMs ?? timestampMs;
}

export function recordsOf(storage: SimulatedStorage, topic: string): readonly LogRecord[] {
  return Array.from({ length: storage.partitions }, (_, partition) => storage.records(topic, partition)).flat();
}

/** Collects samples by series. It decodes the labels of each series only once, because that is slow. */
class SeriesReader {
  readonly all: (readonly [id: string, samples: OutputSample[]])[] = [];
  readonly #places = new Map<number, number>();

  read(record: LogRecord, watermarkMs: number, decided: Decided): void {
    const decoded = decodeDedupedHeaders(record.headers);
    if (!decoded.ok) throw new Error(`cannot read a record of deduped: ${decoded.problem}`);
    const { protocol, epoch, fill, reason, outOfOrder = false } = decoded.headers;
    const replica = record.headers['replica'] ?? '';
    const isFill = fill !== undefined;
    const add = (place: number, atMs: number, value: number, stale = false): void => {
      const timestampMs = atMs - T0;
      this.all[place]?.[1].push({
        timestampMs,
        value,
        stale,
        replica,
        outOfOrder,
        epoch,
        isFill,
        watermarkMs,
        ...decided,
        reason,
      });
    };
    const body = decompress(record.value ?? new Uint8Array(), 1_000_000);
    const result = body.ok
      ? readSamples(protocol === '1.0' ? 'v1' : 'v2', body.data, {
          series: (high, _low, labels) => this.#places.get(high) ?? this.#open(high, labels()),
          sample: add,
          stale: (place, atMs) => add(place, atMs, NaN, true),
          histogram: () => undefined,
        })
      : body;
    if (!result.ok) throw new Error(`cannot read a record of deduped: ${result.problem.message}`);
  }

  #open(fingerprint: number, labels: readonly { readonly name: string; readonly value: string }[]): number {
    const valueOf = (label: string): string | undefined => labels.find(({ name }) => name === label)?.value;
    const [name = '', cluster = '', job = '', variant = ''] = ['__name__', 'cluster', 'job', 'variant'].map(valueOf);
    const isIntact = valueOf('__replica__') === undefined;
    this.#places.set(fingerprint, this.all.length);
    return this.all.push([isIntact ? idOf({ name, cluster, job, variant }) : JSON.stringify(labels), []]) - 1;
  }
}

/**
 * Returns a topic's records by key, for comparing runs. It omits offsets, which depend on transaction boundaries,
 * and watermarks and `high-ts`, which depend on the whole partition.
 */
export function bytesByKey(storage: SimulatedStorage, topic: string): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (let partition = 0; partition < storage.partitions; partition++) {
    for (const { key, value, headers } of storage.records(topic, partition)) {
      if (isWatermark(headers)) continue;
      const own = Object.entries(headers).filter(
        ([name]) => !/^(?:high-ts|held-|behind-ts|backlog-ends)|watermark$/u.test(name),
      );
      const name = Buffer.from(key ?? []).toString('utf8');
      found.set(name, found.get(name) ?? []);
      found.get(name)?.push(`${JSON.stringify(own)} ${Buffer.from(value ?? []).toString('base64')}`);
    }
  }
  return found;
}
