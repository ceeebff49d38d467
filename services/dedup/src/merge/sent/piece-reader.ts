import { entryOf } from '@tandem/runtime/maps';

import type { BodySamples } from '../../output/body-samples.ts';
import type { OutputOptions } from '../../output/deduped-output.ts';
import type { EmittedTargets } from '../../output/emitted-targets.ts';
import { keyText } from '../../replica-record.ts';
import type { Stream } from '../stream.ts';
import type { Listed } from './listed.ts';
import { Part } from './part.ts';
import { Piece, type Place, placesIn } from './piece.ts';
import type { SampleReader } from './sample-reader.ts';

/** A spare piece is kept for this long. Targets that fail together are all opened within a usual interval. */
const SPARE_MS = 20_000;

/** The rows of the body that is being cut. This buffer spares an allocation for each piece. */
let bodyRows = new Int32Array(0);

/** The pieces of one record that no open target has, by key. */
interface Spares {
  readonly pieces: Map<number, Piece>;
  /** Log time, Unix ms. */
  readonly keptAtMs: number;
}

/**
 * Cuts the records of a stream into pieces. A record has samples of many targets, and trouble rarely hits only one. So
 * the pieces that nobody has asked for are kept as spares while there is room, and a record is read again about once.
 * No decision depends on which spares there are.
 */
export class PieceReader {
  readonly #options: OutputOptions;
  readonly #reader: SampleReader;
  readonly #key: string;
  /** The oldest are first. */
  readonly #spares = new Map<Listed, Spares>();
  #spareBytes = 0;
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

  get spareBytes(): number {
    return this.#spareBytes;
  }

  get spares(): readonly Piece[] {
    return [...this.#spares.values()].flatMap(({ pieces }) => [...pieces.values()]);
  }

  /** Sets the memory that the spares may take, and drops those that are beyond it or old. */
  limit(roomBytes: number): void {
    const sinceMs = this.#options.state.elections.nowMs - SPARE_MS;
    this.#roomBytes = roomBytes;
    for (const [sent, { pieces, keptAtMs }] of this.#spares) {
      if (roomBytes > 0 && this.#spareBytes <= roomBytes && keptAtMs > sinceMs) return;
      for (const { bytes } of pieces.values()) this.#spareBytes -= bytes;
      this.#spares.delete(sent);
    }
  }

  /** Takes back the pieces of a target. Their rows must be those of the present series table. */
  giveBack(pieces: readonly Piece[]): void {
    this.#followNumbering();
    for (const piece of pieces) this.#keep(piece);
  }

  /** Returns the pieces at some places of a decoded record. A series that the output lacks gets an empty row. */
  cut(places: readonly Place[], body: BodySamples | undefined): readonly Piece[] {
    if (body !== undefined) return places.map((place) => this.#cut(place, body, true));
    this.#options.metrics.fillForgotten.inc();
    return [];
  }

  /**
   * Returns the pieces at the places of some records, in the order of the log.
   *
   * @param roomBytes the memory that is left for spares beside those pieces
   */
  async read(wanted: ReadonlyMap<Listed, readonly Place[]>, roomBytes: number): Promise<readonly Piece[]> {
    this.#followNumbering();
    const found: Piece[] = [];
    const missing = new Map<Listed, Place[]>();
    for (const place of [...wanted.values()].flat()) {
      const spare = this.#take(place);
      if (spare === undefined) entryOf(missing, place.sent, () => []).push(place);
      else found.push(spare);
    }
    this.limit(roomBytes);
    await this.#reader.decodeEach([...missing.keys()], (sent, body) => {
      for (const piece of this.cut(missing.get(sent) ?? [], body)) found.push(piece);
      this.#cutSpares(sent, body, new Set(wanted.get(sent)?.map(({ key }) => key)));
    });
    return found.sort((a, b) => a.sent.offset - b.sent.offset);
  }

  /** Cuts a share of those records into spares that have not just been read. */
  async readAhead(records: readonly Listed[], share: number): Promise<void> {
    this.#followNumbering();
    const unread = records.filter((sent) => !this.#spares.has(sent));
    let roomBytes = this.#roomBytes - this.#spareBytes;
    const fitting = unread.slice(0, Math.ceil(share * unread.length)).filter((sent) => {
      for (const { bytes } of placesIn(sent, () => true)) roomBytes -= bytes;
      return roomBytes >= 0;
    });
    await this.#reader.decodeEach(fitting, (sent, body) => this.#cutSpares(sent, body, new Set()));
  }

  /** Returns the targets of which some records have a sample that is newer than the output of its series. */
  async keysWithNews(records: readonly Listed[]): Promise<ReadonlySet<number>> {
    this.#followNumbering();
    const { table } = this.targets;
    const found = new Set<number>();
    const note = (piece: Piece): void => {
      if (piece.lowestRow < 0 || new Part(piece).firstNew(table) < piece.length) found.add(piece.key);
    };
    const unread: Listed[] = [];
    for (const sent of records) {
      const pieces = this.#spares.get(sent)?.pieces;
      if (pieces !== undefined && sent.runs.keys.every((key) => pieces.has(key))) pieces.forEach(note);
      else unread.push(sent);
    }
    await this.#reader.decodeEach(unread, (sent, body) => {
      if (body !== undefined) for (const place of placesIn(sent, () => true)) note(this.#cut(place, body, false));
    });
    return found;
  }

  #cutSpares(sent: Listed, body: BodySamples | undefined, taken: ReadonlySet<number>): void {
    const { pieces } = this.#sparesOf(sent);
    for (const place of placesIn(sent, (key) => !taken.has(key) && !pieces.has(key))) {
      if (body === undefined || this.#spareBytes + place.bytes > this.#roomBytes) return;
      const piece = this.#cut(place, body, false);
      if (piece.lowestRow >= 0) this.#keep(piece);
    }
  }

  /** @param addsRows whether a series that the output lacks gets an empty row. Otherwise its row is negative. */
  #cut(place: Place, body: BodySamples, addsRows: boolean): Piece {
    const { targets } = this;
    const { table } = targets;
    const target = addsRows ? targets.open(place.key) : undefined;
    if (bodyRows.length < body.length) bodyRows = new Int32Array(body.length);
    const rows = bodyRows;
    for (const { from, count } of place.runs) {
      for (let at = from; at < from + count; at++) {
        const row = addsRows ? table.rowOf(body.high(at), body.low(at)) : table.find(body.high(at), body.low(at));
        if (target !== undefined) targets.link(target, row);
        rows[at] = row;
      }
    }
    return new Piece(place, body, rows);
  }

  #keep(piece: Piece): void {
    const { pieces } = this.#sparesOf(piece.sent);
    if (!pieces.has(piece.key)) this.#spareBytes += piece.bytes;
    pieces.set(piece.key, piece);
  }

  #take({ sent, key }: Place): Piece | undefined {
    const pieces = this.#spares.get(sent)?.pieces;
    const piece = pieces?.get(key);
    pieces?.delete(key);
    this.#spareBytes -= piece?.bytes ?? 0;
    return piece;
  }

  #sparesOf(sent: Listed): Spares {
    return entryOf(this.#spares, sent, () => ({ pieces: new Map(), keptAtMs: this.#options.state.elections.nowMs }));
  }

  /** Drops all spares if the rows have got other numbers. */
  #followNumbering(): void {
    const { numbering } = this.targets;
    if (numbering === this.#numbering) return;
    this.#numbering = numbering;
    this.#spares.clear();
    this.#spareBytes = 0;
  }
}
