import { inTurn } from '@tandem/runtime/time';

import type { BodySamples } from '../output/body-samples.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import type { Listed } from './listed.ts';
import { OpenTarget } from './open-target.ts';
import type { OutputView } from './output-view.ts';
import { Piece, type Run, SAMPLE_BYTES } from './piece.ts';
import { RecentRecords } from './recent-records.ts';
import type { SampleReader } from './sample-reader.ts';
import type { Stream } from './stream.ts';

/** The open targets of a stream keep at most this many samples. */
const MAX_SAMPLES = 1 << 25;

/** Gives the open targets of a stream their pieces of its recent records. No other body of a standby is decoded. */
export class OpenTargets {
  readonly all = new Map<number, OpenTarget>();
  readonly recent: RecentRecords;
  /** The oldest timestamp that was read since the caller last reset this, Unix ms. */
  oldestMs = Infinity;
  readonly #options: OutputOptions;
  readonly #stream: Stream;
  readonly #reader: SampleReader;
  #samples = 0;

  constructor(options: OutputOptions, stream: Stream, reader: SampleReader) {
    this.recent = new RecentRecords(options, stream, reader);
    this.#options = options;
    this.#stream = stream;
    this.#reader = reader;
  }

  get memoryBytes(): number {
    return this.recent.memoryBytes + SAMPLE_BYTES * this.#samples;
  }

  get isFull(): boolean {
    return this.#samples >= MAX_SAMPLES;
  }

  /**
   * Gives the open targets their pieces of the stream's newest record. Returns whether there are any.
   *
   * @param samples those of its body, if the caller has them
   */
  add(sent: Listed, entry: ReplicaRecord, samples?: BodySamples): boolean {
    const pieces = this.all.size === 0 ? [] : this.#collect(sent, this.all);
    if (pieces.length === 0) return false;
    this.#reader.keep(entry);
    this.#read(pieces, () => samples ?? this.#reader.decode(entry));
    return true;
  }

  /** Opens some targets, each from its own log time on, in one pass over the log. */
  async open(reaches: ReadonlyMap<number, number>, until: number): Promise<void> {
    const opened = new Map(Array.from(reaches, ([key, fromMs]) => [key, new OpenTarget(key, fromMs)]));
    const fromMs = [...reaches.values()].reduce((a, b) => Math.min(a, b), Infinity);
    await this.recent.cover(fromMs, until);
    const found = this.recent.since(fromMs).map((sent) => this.#collect(sent, opened));
    const wanted = found.filter((pieces) => pieces.length > 0);
    const offsets = wanted.map((pieces) => pieces[0]?.sent.offset ?? 0);
    let at = 0;
    for await (const entry of this.#reader.fetch(this.#stream, offsets)) {
      const pieces = wanted[at++] ?? [];
      await inTurn(() => this.#read(pieces, () => entry && this.#reader.decode(entry)), this.#options.clock);
    }
    for (const [key, target] of opened) {
      target.isUnsettled = this.all.get(key)?.isUnsettled === true;
      this.all.set(key, target);
    }
  }

  /** Returns the oldest timestamp that dedup remembers of any series that it holds back (Unix ms), or ∞. */
  heldHistoryMs(view: OutputView): number {
    let oldestMs = Infinity;
    for (const target of this.all.values()) {
      for (const row of target.heldRows(view)) {
        if (view.table.lastMs(row) !== -Infinity) oldestMs = Math.min(oldestMs, view.table.oldestMs(row));
      }
    }
    return oldestMs;
  }

  /** Forgets old records, and counts the samples that the open targets still have. */
  sweep(nowMs: number): void {
    this.recent.sweep(nowMs);
    this.#samples = 0;
    for (const { pieces } of this.all.values()) for (const { from, to } of pieces) this.#samples += to - from;
  }

  /** Gives some targets their pieces of a record, and returns those. */
  #collect(sent: Listed, into: ReadonlyMap<number, OpenTarget>): readonly Piece[] {
    const { keys, counts } = sent.runs;
    const found = new Map<OpenTarget, Run[]>();
    for (let at = 0, from = 0; at < keys.length; from += counts[at++] ?? 0) {
      const target = into.get(keys[at] ?? 0);
      if (target === undefined || sent.arrivedMs < target.fromMs) continue;
      const run = { from, count: counts[at] ?? 0 };
      if (found.get(target)?.push(run) === undefined) found.set(target, [run]);
    }
    if (found.size > 0) this.oldestMs = Math.min(this.oldestMs, sent.oldestMs);
    return Array.from(found, ([target, runs]) => target.add(new Piece(sent, runs)));
  }

  /** @param decode returns nothing if the body is unreadable, or if retention has removed it */
  #read(pieces: readonly Piece[], decode: () => BodySamples | undefined): void {
    const samples = this.isFull ? undefined : decode();
    if (samples === undefined) this.#options.metrics.fillForgotten.inc();
    this.#samples += Piece.read(pieces, samples);
  }
}
