import { isFarAhead } from '@tandem/prometheus/series';
import { isUpKey, parseScrapes, type RunScrapes, type TargetRuns } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import { arrivalMs, isTakenBack, setsClockBack } from '../log-time.ts';
import type { BodySamples } from '../output/body-samples.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { ReplicaRecord } from '../replica-record.ts';
import { OpenTarget } from './open-target.ts';
import { type Listed, Piece, type Run, SAMPLE_BYTES } from './piece.ts';
import type { SampleReader } from './sample-reader.ts';
import { isBacklog, overtakenMs, type Situation } from './situation.ts';
import { entryIn, offsetBefore, type OffsetRange, readSlices, type Stream } from './stream.ts';

/** The open targets of a stream keep at most this many samples. */
const MAX_SAMPLES = 1 << 25;
/** The list of recent records covers the reach of most targets when they become overdue. */
const LISTED_MS = 480_000;

/**
 * Lists a stream's recent records by their headers, and gives the open targets their pieces. A body is decoded only
 * if a decision needs its samples.
 */
export class OpenTargets {
  readonly all = new Map<number, OpenTarget>();
  /** The oldest timestamp that was read since the caller last reset this, Unix ms. */
  oldestMs = Infinity;
  readonly #options: OutputOptions;
  readonly #stream: Stream;
  readonly #reader: SampleReader;
  readonly #fillsUp: boolean;
  /** The stream's records from a log time on, in order. */
  #listed: Listed[] = [];
  #listedFromMs = Infinity;
  #samples = 0;

  constructor(options: OutputOptions, stream: Stream, reader: SampleReader, fillsUp: boolean) {
    this.#fillsUp = fillsUp;
    this.#options = options;
    this.#stream = stream;
    this.#reader = reader;
  }

  get memoryBytes(): number {
    return this.#listed.reduce((sum, { runs }) => sum + 24 * runs.keys.length, SAMPLE_BYTES * this.#samples);
  }

  get isFull(): boolean {
    return this.#samples >= MAX_SAMPLES;
  }

  /** Lists the stream's newest record. `isSpent` says that the output has passed all its samples. */
  add(entry: ReplicaRecord, runs: TargetRuns, isSpent: boolean): void {
    const sent = listedOf(entry, runs, isSpent, this.#options.state.elections.nowMs);
    this.#listed.push(sent);
    if (this.all.size === 0 || !runs.keys.some((key) => this.all.has(key))) return;
    this.#reader.keep(entry);
    if (this.#collect(sent, this.all).some(({ scrapes }) => scrapes.length === 0)) this.#decode(sent, entry);
  }

  /** Opens a target of which no replica has sent anything that still counts. */
  openEmpty(key: number): void {
    this.all.set(key, new OpenTarget(key, -Infinity));
  }

  /** Opens some targets, each from its own log time on. */
  async open(reaches: ReadonlyMap<number, number>, until: number): Promise<void> {
    const opened = new Map(Array.from(reaches, ([key, fromMs]) => [key, new OpenTarget(key, fromMs)]));
    const fromMs = [...reaches.values()].reduce((a, b) => Math.min(a, b), Infinity);
    const pieces = (await this.listedFrom(fromMs, until)).flatMap((sent) => this.#collect(sent, opened));
    for (const [key, target] of opened) this.all.set(key, target);
    await this.read(pieces.filter(({ scrapes }) => scrapes.length === 0));
  }

  /** Gives some pieces their samples, in one pass over the log. */
  async read(pieces: readonly Piece[]): Promise<void> {
    const unread = pieces.filter(isUnread);
    if (unread.length === 0) return;
    const wanted = [...new Set(unread.map(({ sent }) => sent))].sort((a, b) => a.offset - b.offset);
    const offsets = wanted.map(({ offset }) => offset);
    let at = 0;
    for await (const entry of this.#reader.fetch(this.#stream, offsets)) {
      const sent = wanted[at++];
      if (sent !== undefined) await inTurn(() => this.#decode(sent, entry), this.#options.clock);
    }
  }

  /** Gives the open targets the samples of a record, by default the newest. */
  share(samples: BodySamples | undefined, sent = this.#listed.at(-1)): void {
    if (samples === undefined) this.#options.metrics.fillForgotten.inc();
    const pieceOf = (key: number): Piece | undefined => sent && this.all.get(key)?.pieceOf(sent);
    this.#samples += Piece.read(Array.from(new Set(sent?.runs.keys), pieceOf).filter(isUnread), samples);
  }

  /** Returns the records from a log time on and before an offset. It reads those that are not listed. */
  async listedFrom(fromMs: number, until: number): Promise<readonly Listed[]> {
    if (fromMs < this.#listedFromMs) {
      const from = Math.max(0, await offsetBefore(this.#options, fromMs));
      const range = { from, until: this.#listed[0]?.offset ?? until };
      this.#listed = [...(await this.#list(range)), ...this.#listed];
      this.#listedFromMs = fromMs;
    }
    return this.#listed.filter(({ arrivedMs }) => arrivedMs >= fromMs);
  }

  async #list(range: OffsetRange): Promise<readonly Listed[]> {
    let listed: Listed[] = [];
    let clockMs = -Infinity;
    for await (const records of readSlices(this.#options, range)) {
      for (const record of records) {
        const isSetBack = setsClockBack(record, clockMs);
        clockMs = isSetBack ? record.timestampMs : Math.max(clockMs, record.timestampMs);
        if (isSetBack) listed = notAfter(listed, clockMs);
        const entry = entryIn(this.#stream, record);
        if (entry === undefined || isTakenBack(entry.headers, this.#options.state.elections.nowMs)) continue;
        listed.push(listedOf(entry, this.#reader.runsOf(entry), false, clockMs));
      }
    }
    const nextMs = this.#listed[0]?.arrivedMs ?? this.#options.state.elections.nowMs;
    return isFarAhead(clockMs, nextMs) ? notAfter(listed, nextMs) : listed;
  }

  /** Checks whether a replica has just sent a backlog that may have overtaken other requests. */
  awaitsOvertaken(situation: Situation): boolean {
    const sinceMs = situation.nowMs - overtakenMs(situation);
    const recent = this.#listed.slice(this.#listed.findLastIndex(({ arrivedMs }) => arrivedMs <= sinceMs) + 1);
    const isUsed = (name: string): boolean => situation.replicas.some(({ replica }) => replica === name);
    return recent.some((sent) => sent.isUnordered && isBacklog(sent.newestMs, sent.arrivedMs) && isUsed(sent.replica));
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
    for (const { pieces } of this.all.values()) for (const { from, to } of pieces) this.#samples += to - from;
  }

  /** Gives some targets their pieces of a record, and returns those. */
  #collect(sent: Listed, into: ReadonlyMap<number, OpenTarget>): readonly Piece[] {
    const { keys, counts } = sent.runs;
    const found = new Map<OpenTarget, Run[]>();
    let scrapes: RunScrapes | undefined;
    for (let at = 0, from = 0; at < keys.length; from += counts[at++] ?? 0) {
      const target = into.get(keys[at] ?? 0);
      if (target === undefined || sent.arrivedMs < target.fromMs) continue;
      scrapes ??= parseScrapes(sent.scrapes, sent.runs, sent.oldestMs);
      const run = { from, count: counts[at] ?? 0, scrape: scrapes[at] };
      if (found.get(target)?.push(run) === undefined) found.set(target, [run]);
    }
    if (found.size > 0) this.oldestMs = Math.min(this.oldestMs, sent.oldestMs);
    return Array.from(found, ([target, runs]) =>
      target.add(new Piece(sent, runs, this.#fillsUp && isUpKey(target.key))),
    );
  }

  /** Reads a record for all open targets at once. `entry` is absent if retention has removed it. */
  #decode(sent: Listed, entry: ReplicaRecord | undefined): void {
    this.share(entry === undefined || this.isFull ? undefined : this.#reader.decode(entry), sent);
  }
}

/** Gives the records from a clock that was ahead the time to which it was set back, so that the waits for them end. */
function notAfter(listed: readonly Listed[], timeMs: number): Listed[] {
  return listed.map((sent) => (sent.arrivedMs > timeMs ? { ...sent, arrivedMs: timeMs } : sent));
}

function isUnread(piece: Piece | undefined): piece is Piece {
  return piece !== undefined && piece.positions === undefined;
}

function listedOf({ record, headers }: ReplicaRecord, runs: TargetRuns, isSpent: boolean, clockMs: number): Listed {
  const { offset } = record;
  const arrivedMs = arrivalMs(record, clockMs);
  const { pair, receivedAtMs, unordered, span, scrapes = '' } = headers;
  const [replica, isUnordered, oldestMs] = [pair?.replica ?? '', unordered === true, span?.minTimestampMs ?? Infinity];
  const newestMs = span?.maxTimestampMs ?? Infinity;
  return { offset, arrivedMs, receivedAtMs, replica, isUnordered, runs, scrapes, oldestMs, newestMs, isSpent };
}
