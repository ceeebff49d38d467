import type { Label } from '@tandem/prometheus/series';
import { isUpKey, listedCounters, readSamples, type TargetRuns } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import { readBody, runsOf, walkBody } from '../../output/bodies.ts';
import { BodySamples } from '../../output/body-samples.ts';
import { bodyOf, type OutputOptions } from '../../output/deduped-output.ts';
import type { ReplicaRecord } from '../../replica-record.ts';
import { fetchListed } from './fetch-listed.ts';
import type { Stock } from './inventory.ts';
import type { CounterFlags, Listed, SamplePlace } from './listed.ts';
import { streamEntryOf } from './read-again.ts';

/** The newest bodies with samples of open targets stay in memory, because those are likely to be emitted soon. */
const CACHE_BYTES = 4 * 1_048_576;
const CACHE_MS = 120_000;
/** A cached record takes about this much beside its value. */
const ENTRY_BYTES = 1024;

/** Which samples are counters is remembered for this many, because the targets of a record move at different times. */
const COUNTER_BYTES = 4 * 1_048_576;
/** Beyond this many targets, their origins are read anew. */
const MAX_ORIGINS = 50_000;

/** What the labels of a target's series say. */
export interface TargetOrigin {
  /** Whether they name a scrape target. Otherwise they have one metric name, as the result of a rule does. */
  readonly isScraped: boolean;
  readonly job: string;
}

/** A listed record as it was read again. It has no entry if retention has removed it. */
export interface Fetched {
  readonly sent: Listed;
  readonly entry: ReplicaRecord | undefined;
}

/** Finds and decodes the records of a partition of `samples`. */
export class SampleReader {
  readonly #options: OutputOptions;
  readonly #samples = new BodySamples();
  readonly #cache = new Map<number, ReplicaRecord>();
  readonly #origins = new Map<number, TargetOrigin>();
  #cachedBytes = 0;
  #counters = new WeakMap<Listed, Uint8Array>();
  #counterBytes = 0;

  constructor(options: OutputOptions) {
    this.#options = options;
  }

  runsOf(entry: ReplicaRecord): TargetRuns {
    return runsOf(bodyOf(this.#options, entry), this.#options.settings);
  }

  /** Returns a record's samples, which are valid until the next call, or `undefined` if its body is unreadable. */
  decode(entry: ReplicaRecord): BodySamples | undefined {
    const { partition, logger, settings } = this.#options;
    const walked = walkBody(bodyOf(this.#options, entry), settings, this.#samples.clear());
    if (walked.ok && this.#samples.length >= entry.headers.samples) return this.#samples;
    logger.warn({ partition, offset: entry.record.offset }, 'cannot fill holes from a record: its body is unreadable');
    return undefined;
  }

  /** Returns the newest timestamp of an `up` in a record (Unix ms), or −∞. */
  newestUpMs(entry: ReplicaRecord): number {
    const { keys, counts } = this.runsOf(entry);
    const samples = keys.some(isUpKey) ? this.decode(entry) : undefined;
    let newestMs = -Infinity;
    for (let run = 0, from = 0; samples !== undefined && run < keys.length; from += counts[run++] ?? 0) {
      const until = isUpKey(keys[run] ?? 0) ? from + (counts[run] ?? 0) : from;
      for (let at = from; at < until; at++) newestMs = Math.max(newestMs, samples.timestampMs(at));
    }
    return newestMs;
  }

  /** Tells for each sample of some ascending records whether its name, its type or a header makes it a counter. */
  async countersOf(listed: readonly Listed[]): Promise<CounterFlags> {
    if (this.#counterBytes > COUNTER_BYTES) this.#forgetCounters();
    for await (const { sent, entry } of this.fetch(listed.filter((one) => !this.#counters.has(one)))) {
      if (entry === undefined) continue;
      this.keep(entry);
      this.#counters.set(sent, await inTurn(() => this.#countersIn(entry), this.#options.clock));
      this.#counterBytes += entry.headers.samples;
    }
    return (sent, position) => this.#counters.get(sent)?.[position] === 1;
  }

  #countersIn(entry: ReplicaRecord): Uint8Array {
    const { samples, counters: names } = entry.headers;
    const counters = new Uint8Array(samples);
    const { settings } = this.#options;
    const body = bodyOf(this.#options, entry);
    let position = 0;
    walkBody(body, settings, {
      advance: (_high, _low, _timestampMs, { monotonic }) => {
        counters[position++] = Number(monotonic);
        return true;
      },
    });
    if (names === undefined) return counters;
    const listed = readBody(body, settings, (_, data) => ({ ok: true as const, are: listedCounters(data, names) }));
    return listed.ok ? counters.map((isCounter, at) => isCounter | Number(listed.are[at] === true)) : counters;
  }

  #forgetCounters(): void {
    this.#counters = new WeakMap();
    this.#counterBytes = 0;
  }

  /** Reads the labels of a target from a record that has it. They are the same in all, as far as they matter here. */
  async originOf(key: number, { sent, run }: Stock): Promise<TargetOrigin> {
    const known = this.#origins.get(key);
    if (known !== undefined) return known;
    const position = sent.runs.counts.slice(0, run).reduce((sum, count) => sum + count, 0);
    let labels: readonly Label[] = [];
    for await (const { entry } of this.fetch([sent])) if (entry) [labels = []] = this.#labelsAt(entry, [position]);
    const valueOf = (wanted: string): string => labels.find(({ name }) => name === wanted)?.value ?? '';
    const isScraped = valueOf('job') !== '' && valueOf('instance') !== '' && !/:|^ALERTS/u.test(valueOf('__name__'));
    const origin = { isScraped, job: isScraped ? valueOf('job') : '' };
    if (this.#origins.size >= MAX_ORIGINS) this.#origins.clear();
    this.#origins.set(key, origin);
    return origin;
  }

  /** Checks whether one of some samples belongs to a series with a metric name. */
  async hasSeries(metric: string, places: readonly SamplePlace[]): Promise<boolean> {
    const isWanted = ({ name, value }: Label): boolean => name === '__name__' && value === metric;
    const records = [...new Set(places.map(({ sent }) => sent))].sort((a, b) => a.offset - b.offset);
    let isFound = false;
    for await (const { sent, entry } of this.fetch(records)) {
      if (entry === undefined) continue;
      const positions = places.flatMap((place) => (place.sent === sent ? place.position : []));
      isFound ||= this.#labelsAt(entry, positions).some((labels) => labels.some(isWanted));
    }
    return isFound;
  }

  /** Returns the labels of the series that have the samples at some positions of a body. */
  #labelsAt(entry: ReplicaRecord, positions: readonly number[]): readonly (readonly Label[])[] {
    const walk = (reader: Parameters<typeof readSamples>[2]): unknown =>
      readBody(bodyOf(this.#options, entry), this.#options.settings, (protocol, data) =>
        readSamples(protocol, data, reader),
      );
    // A series' labels can only be read before its samples, so a first walk finds the numbers of the wanted series.
    const numbers: number[] = [];
    const note = (number: number): number => numbers.push(number);
    let series = 0;
    walk({ series: () => series++, sample: note, stale: note, histogram: note });
    const wanted = new Set(positions.map((position) => numbers[position]));
    const found: (readonly Label[])[] = [];
    const read = (_high: number, _low: number, labels: () => readonly Label[]): number => {
      if (wanted.has(series++)) found.push(labels());
      return -1;
    };
    series = 0;
    walk({ series: read, sample: note, stale: note, histogram: note });
    return found;
  }

  /** Keeps a record at hand for a while. */
  keep(entry: ReplicaRecord): void {
    const { offset, key, value, timestampMs } = entry.record;
    if (this.#cache.has(offset)) return;
    // A record can be a view of a whole response of the broker, which it would keep in memory.
    const isView = value !== null && value.buffer.byteLength > 2 * value.length;
    const record = isView
      ? { ...entry.record, key: key && new Uint8Array(key), value: new Uint8Array(value) }
      : entry.record;
    this.#cache.set(offset, { record, headers: entry.headers });
    this.#cachedBytes += ENTRY_BYTES + (value?.length ?? 0);
    this.evict(timestampMs);
  }

  evict(nowMs: number): void {
    for (const [offset, { record }] of this.#cache) {
      if (this.#cachedBytes <= CACHE_BYTES && record.timestampMs > nowMs - CACHE_MS) return;
      this.#cache.delete(offset);
      this.#cachedBytes -= ENTRY_BYTES + (record.value?.length ?? 0);
    }
  }

  /** Yields some ascending records, each of them once. */
  async *fetch(listed: readonly Listed[], isTransient = false): AsyncGenerator<Fetched> {
    const all = listed.map((sent) => ({ sent, entry: this.#cache.get(sent.offset) }));
    const missing = all.filter(({ entry }) => entry === undefined).map(({ sent }) => sent);
    let at = 0;
    for await (const record of missing.length === 0 ? [] : fetchListed(this.#options, missing, isTransient)) {
      for (let next = all[at]; next !== undefined && next.sent.offset <= record.offset; next = all[++at]) {
        yield next.sent.offset === record.offset ? { sent: next.sent, entry: streamEntryOf(record) } : next;
      }
    }
    yield* all.slice(at);
  }

  /** Decodes some ascending records one by one. Their samples are valid during the call, and absent if they are lost. */
  async decodeEach(
    listed: readonly Listed[],
    use: (sent: Listed, body: BodySamples | undefined) => void,
  ): Promise<void> {
    for await (const { sent, entry } of this.fetch(listed, true)) {
      await inTurn(() => use(sent, entry && this.decode(entry)), this.#options.clock);
    }
  }
}
