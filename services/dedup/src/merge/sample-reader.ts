import { listedCounters, type TargetRuns } from '@tandem/remote-write';

import { readBody, runsOf, walkBody } from '../output/bodies.ts';
import { BodySamples } from '../output/body-samples.ts';
import { bodyOf, type OutputOptions } from '../output/deduped-output.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { readStream, type Stream } from './stream.ts';

/** The newest bodies with samples of open targets stay in memory, because those are likely to be emitted soon. */
const CACHE_BYTES = 4 * 1_048_576;
const CACHE_MS = 60_000;

/** Finds and decodes the records of a partition of `samples`. */
export class SampleReader {
  readonly #options: OutputOptions;
  readonly #samples = new BodySamples();
  readonly #cache = new Map<number, ReplicaRecord>();
  #cachedBytes = 0;

  constructor(options: OutputOptions) {
    this.#options = options;
  }

  runsOf(entry: ReplicaRecord): TargetRuns {
    return runsOf(bodyOf(this.#options, entry), this.#options.settings);
  }

  /** Returns a record's samples, which are valid until the next call, or `undefined` if its body is unreadable. */
  decode(entry: ReplicaRecord): BodySamples | undefined {
    const { partition, logger, settings } = this.#options;
    if (walkBody(bodyOf(this.#options, entry), settings, this.#samples.clear()).ok) return this.#samples;
    logger.warn({ partition, offset: entry.record.offset }, 'cannot fill holes from a record: its body is unreadable');
    return undefined;
  }

  /** Tells for each sample of a record whether its name, its type or the header `counters` makes it a counter. */
  countersOf(entry: ReplicaRecord): readonly boolean[] {
    const counters: boolean[] = [];
    const { settings } = this.#options;
    const body = bodyOf(this.#options, entry);
    walkBody(body, settings, { advance: (_high, _low, _timestampMs, { monotonic }) => counters.push(monotonic) > 0 });
    const names = entry.headers.counters;
    if (names === undefined) return counters;
    const listed = readBody(body, settings, (_, data) => ({ ok: true as const, are: listedCounters(data, names) }));
    return listed.ok ? counters.map((isCounter, at) => isCounter || listed.are[at] === true) : counters;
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
}
