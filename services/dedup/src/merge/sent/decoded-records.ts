import type { SeriesTable } from '@tandem/prometheus/series';
import { inTurn } from '@tandem/runtime/time';

import type { BodySamples } from '../../output/body-samples.ts';
import type { OutputOptions } from '../../output/deduped-output.ts';
import type { EmittedTargets } from '../../output/emitted-targets.ts';
import { keyText } from '../../replica-record.ts';
import type { Stream } from '../stream.ts';
import { Decoded, decodedBytes, type Run } from './decoded.ts';
import type { Listed } from './listed.ts';
import { Piece, type Place, placesIn } from './piece.ts';
import type { SampleReader } from './sample-reader.ts';

/** A record stays decoded for this long after its last use, which covers the time from an absence to its election. */
const KEPT_MS = 25_000;

/**
 * Decodes the records of a stream. A record has samples of many targets, and trouble rarely hits only one. So those
 * that were read again are kept for a while, as far as there is room. No decision depends on which are kept.
 */
export class DecodedRecords {
  readonly #options: OutputOptions;
  readonly #reader: SampleReader;
  readonly #key: string;
  /** The least recently used are first. Their time is log time, Unix ms. */
  readonly #kept = new Map<Listed, { readonly decoded: Decoded; readonly usedAtMs: number }>();
  #bytes = 0;
  #roomBytes = 0;
  #numbering: symbol | undefined;

  constructor(options: OutputOptions, stream: Stream, reader: SampleReader) {
    this.#options = options;
    this.#reader = reader;
    this.#key = keyText(stream.key);
  }

  get targets(): EmittedTargets {
    return this.#options.state.index.targets(this.#key);
  }

  get bytes(): number {
    return this.#bytes;
  }

  get samples(): number {
    return [...this.#kept.keys()].reduce((sum, { samples }) => sum + samples, 0);
  }

  /** Sets the memory that the kept records may take, and drops those that are beyond it or unused. */
  limit(roomBytes: number): void {
    const sinceMs = this.#options.state.elections.nowMs - KEPT_MS;
    this.#roomBytes = roomBytes;
    for (const [sent, { usedAtMs }] of this.#kept) {
      if (this.#bytes <= roomBytes && usedAtMs > sinceMs) return;
      this.#drop(sent);
    }
  }

  /** Returns the pieces at some places of a record whose body the caller has, or none if that is lost. */
  cut(sent: Listed, places: readonly Place[], body: BodySamples | undefined): readonly Piece[] {
    return this.#piecesOf(places, body && this.#decode(sent, body, places));
  }

  /** Returns the pieces at the places of some ascending records, in their order. */
  async pieces(wanted: ReadonlyMap<Listed, readonly Place[]>): Promise<readonly Piece[]> {
    const found: (readonly Piece[])[] = [];
    await this.forEach(wanted, (sent, decoded) => found.push(this.#piecesOf(wanted.get(sent) ?? [], decoded)));
    return found.flat().sort((a, b) => a.sent.offset - b.sent.offset);
  }

  /**
   * Visits some ascending records, in any order. One that is lost has no samples.
   *
   * @param wanted the series at these places get an empty row if the output lacks them
   */
  async forEach(
    wanted: ReadonlyMap<Listed, readonly Place[]>,
    visit: (sent: Listed, decoded: Decoded | undefined) => unknown,
  ): Promise<void> {
    this.#followNumbering();
    const missing: Listed[] = [];
    for (const [sent, places] of wanted) {
      const decoded = this.#kept.get(sent)?.decoded;
      if (decoded === undefined || !places.every(({ runs }) => runs.every((run) => decoded.hasRowsOf(run)))) {
        missing.push(sent);
        continue;
      }
      this.#keep(sent, decoded);
      await inTurn(() => visit(sent, decoded), this.#options.clock);
    }
    await this.#reader.decodeEach(missing, (sent, body) => {
      const decoded = body && this.#decode(sent, body, wanted.get(sent) ?? []);
      if (decoded !== undefined) this.#keep(sent, decoded);
      visit(sent, decoded);
    });
  }

  /** Decodes a share of those records that are not kept yet, as far as there is room for them. */
  async readAhead(records: readonly Listed[], share: number): Promise<void> {
    const unread = records.filter((sent) => !this.#kept.has(sent));
    let roomBytes = this.#roomBytes - this.#bytes;
    const fitting = unread
      .slice(0, Math.ceil(share * unread.length))
      .filter((sent) => (roomBytes -= decodedBytes(sent)) >= 0);
    await this.forEach(new Map(fitting.map((sent) => [sent, []])), () => undefined);
  }

  /** Returns the targets of which some records have a sample that is newer than the output of its series. */
  async keysWithNews(records: readonly Listed[]): Promise<ReadonlySet<number>> {
    this.#followNumbering();
    const { table } = this.targets;
    const found = new Set<number>();
    const search = (sent: Listed, decoded: Decoded): void => {
      for (const { key, runs } of placesIn(sent, (one) => !found.has(one))) {
        if (runs.some((run) => hasNews(run, decoded, table))) found.add(key);
      }
    };
    const unread: Listed[] = [];
    for (const sent of records) {
      const decoded = this.#kept.get(sent)?.decoded;
      if (decoded === undefined || decoded.rows.includes(-1)) unread.push(sent);
      else search(sent, decoded);
    }
    await this.#reader.decodeEach(unread, (sent, body) => {
      if (body !== undefined) search(sent, new Decoded(sent, body, table));
    });
    return found;
  }

  #decode(sent: Listed, body: BodySamples, places: readonly Place[]): Decoded {
    const { targets } = this;
    const decoded = new Decoded(sent, body, targets.table);
    for (const { key, runs } of places) {
      for (const { from, count } of runs.filter((run) => !decoded.hasRowsOf(run))) {
        const target = targets.open(key);
        for (let at = from; at < from + count; at++) {
          targets.link(target, (decoded.rows[at] = targets.table.rowOf(body.high(at), body.low(at))));
        }
      }
    }
    return decoded;
  }

  #piecesOf(places: readonly Place[], decoded: Decoded | undefined): readonly Piece[] {
    if (decoded !== undefined) return places.map((place) => new Piece(place, decoded));
    this.#options.metrics.fillForgotten.inc();
    return [];
  }

  #keep(sent: Listed, decoded: Decoded): void {
    this.#drop(sent);
    this.#kept.set(sent, { decoded, usedAtMs: this.#options.state.elections.nowMs });
    this.#bytes += decodedBytes(sent);
    if (this.#bytes > this.#roomBytes) this.limit(this.#roomBytes);
  }

  #drop(sent: Listed): void {
    if (this.#kept.delete(sent)) this.#bytes -= decodedBytes(sent);
  }

  /** Drops all records if the rows have got other numbers. */
  #followNumbering(): void {
    const { numbering } = this.targets;
    if (numbering === this.#numbering) return;
    this.#numbering = numbering;
    this.#kept.clear();
    this.#bytes = 0;
  }
}

function hasNews(run: Run, decoded: Decoded, table: SeriesTable): boolean {
  for (let at = run.from; at < run.from + run.count; at++) {
    const row = decoded.rows[at] ?? -1;
    if (row < 0 || decoded.timestampMs(run, at) > table.lastMs(row)) return true;
  }
  return false;
}
