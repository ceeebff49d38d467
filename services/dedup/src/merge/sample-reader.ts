import type { Label } from '@tandem/prometheus/series';
import { listedCounters, readSamples, type TargetRuns } from '@tandem/remote-write';

import { readBody, runsOf, walkBody } from '../output/bodies.ts';
import { BodySamples } from '../output/body-samples.ts';
import { bodyOf, type OutputOptions } from '../output/deduped-output.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import type { Stock } from './inventory.ts';
import { readStream, type Stream } from './stream.ts';

/** The newest bodies with samples of open targets stay in memory, because those are likely to be emitted soon. */
const CACHE_BYTES = 4 * 1_048_576;
const CACHE_MS = 60_000;

/** Beyond this many targets, their origins are read anew. */
const MAX_ORIGINS = 50_000;

/** What the labels of a target's series say. */
export interface TargetOrigin {
  /** Whether they name a scrape target. Otherwise they have one metric name, as the result of a rule does. */
  readonly isScraped: boolean;
  readonly job: string;
}

/** Finds and decodes the records of a partition of `samples`. */
export class SampleReader {
  readonly #options: OutputOptions;
  readonly #samples = new BodySamples();
  readonly #cache = new Map<number, ReplicaRecord>();
  readonly #origins = new Map<number, TargetOrigin>();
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

  /** Reads the labels of a target from a record that has it. They are the same in all, as far as they matter here. */
  async originOf(stream: Stream, key: number, { sent, run }: Stock): Promise<TargetOrigin> {
    const known = this.#origins.get(key);
    if (known !== undefined) return known;
    const position = sent.runs.counts.slice(0, run).reduce((sum, count) => sum + count, 0);
    let labels: readonly Label[] = [];
    for await (const entry of this.fetch(stream, [sent.offset])) if (entry) labels = this.#labelsAt(entry, position);
    const valueOf = (wanted: string): string => labels.find(({ name }) => name === wanted)?.value ?? '';
    const isScraped = valueOf('job') !== '' && valueOf('instance') !== '' && !/:|^ALERTS/u.test(valueOf('__name__'));
    const origin = { isScraped, job: isScraped ? valueOf('job') : '' };
    if (this.#origins.size >= MAX_ORIGINS) this.#origins.clear();
    this.#origins.set(key, origin);
    return origin;
  }

  /** Returns the labels of the series whose first sample is at a position of the body. */
  #labelsAt(entry: ReplicaRecord, position: number): readonly Label[] {
    let found: readonly Label[] = [];
    let samples = 0;
    const count = (): number => samples++;
    const series = (_high: number, _low: number, labels: () => readonly Label[]): number => {
      if (samples === position) found = labels();
      return samples > position ? -1 : 0;
    };
    readBody(bodyOf(this.#options, entry), this.#options.settings, (protocol, data) =>
      readSamples(protocol, data, { series, sample: count, stale: count, histogram: count }),
    );
    return found;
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
