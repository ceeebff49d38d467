import {
  inflate,
  listedCounters,
  observe,
  type SeriesTracker,
  type TargetRuns,
  throwIfNoMemory,
} from '@tandem/remote-write';

import { BodySamples } from '../output/body-samples.ts';
import { runsOf } from '../output/body-targets.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { readStream, type Stream, type StreamOptions } from './stream.ts';

/** The newest bodies with samples of open targets stay in memory, because those are likely to be emitted soon. */
const CACHE_BYTES = 4 * 1_048_576;
const CACHE_MS = 60_000;

/** Finds and decodes the records of a partition of `samples`. */
export class SampleReader {
  readonly #options: StreamOptions;
  readonly #samples = new BodySamples();
  readonly #cache = new Map<number, ReplicaRecord>();
  #cachedBytes = 0;

  constructor(options: StreamOptions) {
    this.#options = options;
  }

  runsOf(entry: ReplicaRecord): TargetRuns {
    const body = { headers: entry.headers, value: entry.record.value, replicaLabel: this.replicaLabelOf(entry) };
    return runsOf(body, this.#options.settings.maxDecodedBytes);
  }

  /** Returns a record's samples, which are valid until the next call, or `undefined` if its body is unreadable. */
  decode(entry: ReplicaRecord): BodySamples | undefined {
    if (this.#walk(entry, this.#samples.clear())) return this.#samples;
    const { partition, logger } = this.#options;
    logger.warn({ partition, offset: entry.record.offset }, 'cannot fill holes from a record: its body is unreadable');
    return undefined;
  }

  /** Tells for each sample of a record whether its name, its type or the header `counters` makes it a counter. */
  countersOf(entry: ReplicaRecord): readonly boolean[] {
    const counters: boolean[] = [];
    this.#walk(entry, { advance: (_high, _low, _timestampMs, { monotonic }) => counters.push(monotonic) > 0 });
    const { record, headers } = entry;
    const names = headers.counters;
    if (names === undefined || record.value === null) return counters;
    const listed = inflate(record.value, this.#options.settings.maxDecodedBytes, (data) => listedCounters(data, names));
    if (!listed.ok) throwIfNoMemory(listed.problem);
    return listed.ok ? counters.map((isCounter, at) => isCounter || listed.value[at] === true) : counters;
  }

  /** Keeps a record at hand for a while. */
  keep(entry: ReplicaRecord): void {
    const { offset, value, timestampMs } = entry.record;
    if (this.#cache.has(offset)) return;
    this.#cache.set(offset, entry);
    this.#cachedBytes += value?.length ?? 0;
    this.evict(timestampMs);
  }

  evict(nowMs: number): void {
    for (const [offset, { record }] of this.#cache) {
      if (this.#cachedBytes <= CACHE_BYTES && record.timestampMs > nowMs - CACHE_MS) return;
      this.#cache.delete(offset);
      this.#cachedBytes -= record.value?.length ?? 0;
    }
  }

  /** Yields a stream's records at ascending offsets, or `undefined` for one that retention has removed. */
  async *fetch(stream: Stream, offsets: readonly number[]): AsyncGenerator<ReplicaRecord | undefined> {
    const until = (offsets.at(-1) ?? 0) + 1;
    let slice: readonly ReplicaRecord[] = [];
    for (const offset of offsets) {
      const isWanted = ({ record }: ReplicaRecord): boolean => record.offset === offset;
      if (!this.#cache.has(offset) && !slice.some(isWanted)) {
        for await (slice of readStream(this.#options, stream, { from: offset, until })) break;
      }
      yield this.#cache.get(offset) ?? slice.find(isWanted);
    }
  }

  replicaLabelOf({ record, headers }: ReplicaRecord): string {
    return headers.replicaLabel ?? this.#options.state.activeSettings.at(record.offset).replicaLabel;
  }

  /** Returns false for an unreadable body. */
  #walk(entry: ReplicaRecord, series: SeriesTracker): boolean {
    const { record, headers } = entry;
    if (record.value === null) return false;
    const options = { replicaLabel: this.replicaLabelOf(entry), series };
    const inflated = inflate(record.value, this.#options.settings.maxDecodedBytes, (data) =>
      observe(headers.protocol === '1.0' ? 'v1' : 'v2', data, options),
    );
    const result = inflated.ok ? inflated.value : inflated;
    if (!result.ok) throwIfNoMemory(result.problem);
    return result.ok;
  }
}
