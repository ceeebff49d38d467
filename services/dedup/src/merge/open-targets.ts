import { isUpKey, type TargetRuns } from '@tandem/remote-write';

import type { BodySamples } from '../output/body-samples.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { OpenTarget } from './open-target.ts';
import { Piece, SAMPLE_BYTES, type Sent } from './piece.ts';
import type { SampleReader } from './sample-reader.ts';
import { offsetAt, readStream, type Stream, type StreamOptions } from './stream.ts';

/** The open targets of a stream keep at most this many samples. */
const MAX_SAMPLES = 1 << 25;
/** The list of recent records covers the reach of most targets when they become overdue. */
const LISTED_MS = 480_000;

/**
 * Keeps the samples of a stream's open targets. Of all other records it only lists which targets they have, so a
 * standby's bodies are read only for the targets that need them.
 */
export class OpenTargets {
  readonly all = new Map<number, OpenTarget>();
  /** The oldest timestamp that was read since the caller last reset this, Unix ms. */
  oldestMs = Infinity;
  readonly #options: StreamOptions;
  readonly #stream: Stream;
  readonly #reader: SampleReader;
  readonly #fillsUp: boolean;
  /** The stream's records from a log time on, in order. */
  #listed: Sent[] = [];
  #listedFromMs = Infinity;
  #samples = 0;

  constructor(options: StreamOptions, stream: Stream, reader: SampleReader, fillsUp: boolean) {
    this.#fillsUp = fillsUp;
    this.#options = options;
    this.#stream = stream;
    this.#reader = reader;
  }

  get memoryBytes(): number {
    return this.#listed.reduce((sum, { keys }) => sum + 8 * keys.length, SAMPLE_BYTES * this.#samples);
  }

  get isFull(): boolean {
    return this.#samples >= MAX_SAMPLES;
  }

  /** Lists the stream's newest record, and keeps its samples of open targets. */
  add(entry: ReplicaRecord, runs: TargetRuns): void {
    const sent = sentOf(entry, runs);
    this.#listed.push(sent);
    if (this.all.size === 0 || !runs.keys.some((key) => this.all.has(key))) return;
    this.#reader.keep(entry);
    this.#collect(entry, sent, runs, this.all);
  }

  /** Opens a target of which no replica has sent anything that still counts. */
  openEmpty(key: number): void {
    this.all.set(key, new OpenTarget(key, -Infinity));
  }

  /** Opens some targets, each from its own log time on, and reads their samples again. */
  async open(reaches: ReadonlyMap<number, number>, until: number): Promise<void> {
    const opened = new Map(Array.from(reaches, ([key, fromMs]) => [key, new OpenTarget(key, fromMs)]));
    const fromMs = [...reaches.values()].reduce((a, b) => Math.min(a, b), Infinity);
    const listed = await this.listedFrom(fromMs, until);
    const wanted = listed.filter(({ keys, arrivedMs }) => keys.some((key) => arrivedMs >= (reaches.get(key) ?? NaN)));
    let at = 0;
    const offsets = wanted.map(({ offset }) => offset);
    for await (const entry of this.#reader.fetch(this.#stream, offsets)) {
      const sent = wanted[at++];
      if (entry === undefined || sent === undefined) this.#options.metrics.fillForgotten.inc();
      else this.#collect(entry, sent, this.#reader.runsOf(entry), opened);
    }
    for (const [key, target] of opened) this.all.set(key, target);
  }

  /** Returns the records from a log time on and before an offset. It reads those that are not listed. */
  async listedFrom(fromMs: number, until: number): Promise<readonly Sent[]> {
    if (fromMs < this.#listedFromMs) {
      const range = { from: await offsetAt(this.#options, fromMs), until: this.#listed[0]?.offset ?? until };
      const earlier: Sent[] = [];
      for await (const entries of readStream(this.#options, this.#stream, range)) {
        for (const entry of entries) earlier.push(sentOf(entry, this.#reader.runsOf(entry)));
      }
      this.#listed = [...earlier, ...this.#listed];
      this.#listedFromMs = fromMs;
    }
    return this.#listed.filter(({ arrivedMs }) => arrivedMs >= fromMs);
  }

  /** Forgets old records, and counts the samples that the open targets still have. */
  sweep(nowMs: number): void {
    const fromMs = nowMs - LISTED_MS;
    if ((this.#listed[0]?.arrivedMs ?? Infinity) < fromMs - LISTED_MS / 8) {
      const first = this.#listed.findIndex(({ arrivedMs }) => arrivedMs >= fromMs);
      this.#listed = first < 0 ? [] : this.#listed.slice(first);
      this.#listedFromMs = Math.max(this.#listedFromMs, fromMs);
    }
    this.#samples = 0;
    for (const { pieces } of this.all.values()) for (const { length } of pieces) this.#samples += length;
  }

  #collect(entry: ReplicaRecord, sent: Sent, runs: TargetRuns, into: ReadonlyMap<number, OpenTarget>): void {
    const samples = this.isFull ? undefined : this.#reader.decode(entry);
    if (samples === undefined) {
      this.#options.metrics.fillForgotten.inc();
      return;
    }
    this.oldestMs = Math.min(this.oldestMs, entry.headers.span?.minTimestampMs ?? Infinity);
    for (const [target, positions] of positionsOf(samples, runs, into)) {
      if (sent.arrivedMs < target.fromMs) continue;
      target.add(new Piece(sent, samples, positions, this.#fillsUp && isUpKey(target.key)));
      this.#samples += positions.length;
    }
  }
}

function sentOf({ record, headers }: ReplicaRecord, { keys }: TargetRuns): Sent {
  const { offset, timestampMs: arrivedMs } = record;
  const { pair, receivedAtMs, unordered } = headers;
  return { offset, arrivedMs, receivedAtMs, replica: pair?.replica ?? '', isUnordered: unordered === true, keys };
}

function positionsOf(
  { length }: BodySamples,
  { keys, counts }: TargetRuns,
  targets: ReadonlyMap<number, OpenTarget>,
): ReadonlyMap<OpenTarget, readonly number[]> {
  const found = new Map<OpenTarget, number[]>();
  for (let run = 0, from = 0; run < keys.length; from += counts[run++] ?? 0) {
    const target = targets.get(keys[run] ?? 0);
    if (target === undefined) continue;
    const positions = found.get(target) ?? [];
    found.set(target, positions);
    for (let at = from; at < Math.min(length, from + (counts[run] ?? 0)); at++) positions.push(at);
  }
  return found;
}
