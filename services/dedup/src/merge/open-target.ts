import { addScrape, type Listed, type Piece } from './piece.ts';
import type { Copies, Scrape, Situation } from './situation.ts';

/** A target on which a decision may be due, with what all replicas have sent of it. */
export class OpenTarget {
  readonly key: number;
  /** The pieces are complete from this log time on, Unix ms. */
  fromMs: number;
  #pieces: Piece[] = [];
  #copies: Copies | undefined;

  constructor(key: number, fromMs: number) {
    this.key = key;
    this.fromMs = fromMs;
  }

  /** In the order of the log. */
  get pieces(): readonly Piece[] {
    return this.#pieces;
  }

  /** Every request of a backlog can have a piece of every target, so this must not look at them all. */
  pieceOf(sent: Listed): Piece | undefined {
    let from = 0;
    for (let to = this.#pieces.length; to - from > 1;) {
      const middle = (from + to) >>> 1;
      if ((this.#pieces[middle]?.sent.offset ?? 0) <= sent.offset) from = middle;
      else to = middle;
    }
    return this.#pieces[from]?.sent === sent ? this.#pieces[from] : undefined;
  }

  add(piece: Piece): Piece {
    this.#pieces.push(piece);
    this.#copies = undefined;
    return piece;
  }

  /** Forgets what arrived before a log time. No decision then depends on how long the target has been open. */
  trim(fromMs: number): void {
    if (fromMs <= this.fromMs) return;
    this.fromMs = fromMs;
    if (this.#pieces.every(({ sent }) => sent.arrivedMs >= fromMs)) return;
    this.#pieces = this.#pieces.filter(({ sent }) => sent.arrivedMs >= fromMs);
    this.#copies = undefined;
  }

  /** Returns the scrapes of the replicas that may be used. */
  copies({ replicas }: Situation): Copies {
    this.#copies ??= gather(this.#pieces);
    const isUsable = (name: string): boolean => replicas.some(({ replica }) => replica === name);
    if (this.#pieces.every(({ sent }) => isUsable(sent.replica))) return this.#copies;
    return new Map([...this.#copies].filter(([name]) => isUsable(name)));
  }
}

function gather(pieces: readonly Piece[]): Copies {
  const copies = new Map<string, Scrape[]>();
  for (const piece of pieces) {
    const scrapes = copies.get(piece.sent.replica) ?? [];
    copies.set(piece.sent.replica, scrapes);
    for (const part of piece.scrapes) addScrape(scrapes, part);
  }
  return copies;
}
