import type { DedupedHeaders } from '@tandem/records';

/** Dedup keeps far fewer replicas at a time. */
const MAX_REPLICAS = 256;
/** No series has a sample of a replica that has been silent for this long. */
const GONE_MS = 3_600_000;
/** One request of a replica in so much time shows that it was sending. Half an hour of these is kept. */
const HEARD_EVERY_MS = 5000;
const MAX_HEARD = 360;
const MAX_TERMS = 64;

/** The time for which one replica was elected, as far as the output shows. */
export interface Term {
  /** It is -1 until a sample has passed on arrival. */
  readonly replica: number;
  readonly epoch: number;
  /** The log time of its first output. */
  readonly fromMs: number;
}

/** Numbers the replicas of a stream, and remembers when each was sending and which was elected. */
export class Replicas {
  /** By the number of the replica, the log times of some of its requests, whichever series they had. */
  readonly #heardMs: number[][] = [];
  readonly #names: { readonly name: string; readonly usedMs: number }[] = [];
  readonly #terms: Term[] = [];

  get hasOutput(): boolean {
    return this.#terms.length > 0;
  }

  nameOf(replica: number): string {
    return this.#names[replica]?.name ?? '';
  }

  /** Each series has a list for each number, so a new replica takes the number of one that is gone. It is -1 if none is free. */
  numberOf(name: string, atMs: number): number {
    const names = this.#names;
    const goneMs = atMs - GONE_MS;
    let number = names.findIndex((replica) => replica.name === name);
    if (number < 0) number = names.findIndex(({ usedMs }) => usedMs < goneMs);
    if (number < 0 && names.length < MAX_REPLICAS) number = names.length;
    if (number >= 0) names[number] = { name, usedMs: atMs };
    return number;
  }

  noteRequest(replica: number, atMs: number): void {
    const heardMs = (this.#heardMs[replica] ??= []);
    if (atMs < (heardMs.at(-1) ?? 0) + HEARD_EVERY_MS) return;
    heardMs.push(atMs);
    if (heardMs.length > MAX_HEARD) heardMs.shift();
  }

  /** Only the elected replica's samples pass on arrival, so the first of them in an epoch shows who won it. */
  noteOutput(sender: number, { epoch = 0, fill, reason }: DedupedHeaders, atMs: number): void {
    const replica = fill === undefined && reason === undefined ? sender : -1;
    const last = this.#terms.at(-1);
    if (last !== undefined && epoch < last.epoch) return;
    if (last?.epoch === epoch && (replica < 0 || replica === last.replica)) return;
    this.#terms.push({ replica, epoch, fromMs: atMs });
    if (this.#terms.length > MAX_TERMS) this.#terms.shift();
  }

  /** Returns undefined if the output does not show who was elected at that log time. */
  termAt(atMs: number): Term | undefined {
    const term = this.#terms.findLast(({ fromMs }) => fromMs <= atMs);
    return term !== undefined && term.replica >= 0 ? term : undefined;
  }

  /** Like {@link termAt}, but it also counts the fills with which an epoch has begun as part of its replica's term. */
  winnerAt(atMs: number): Term | undefined {
    const epoch = this.#terms.findLast(({ fromMs }) => fromMs <= atMs)?.epoch;
    const parts = this.#terms.filter((term) => term.epoch === epoch);
    const known = parts.find(({ replica }) => replica >= 0);
    return known && { ...known, fromMs: parts[0]?.fromMs ?? known.fromMs };
  }

  /** Whether a replica sent a request between two log times. */
  wasHeard(replica: number, fromMs: number, toMs: number): boolean {
    return this.#heardMs[replica]?.some((atMs) => atMs > fromMs && atMs < toMs) === true;
  }
}
