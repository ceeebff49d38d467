import type { LogRecord } from '@tandem/log';
import { inTurn } from '@tandem/runtime/time';

import { deliver, type DeliveryOptions } from '../delivery.ts';
import type { PartitionObserver } from '../observer.ts';
import { type Refusal, type Shortfall, unexplained } from '../verdict.ts';
import { concurrently } from './concurrently.ts';
import { halvesBySeries, halvesByTime, shardsOf } from './divide.ts';
import { add, fits, join, type Piece, sizeOf } from './piece.ts';
import type { RefusedSeries } from './refused-series.ts';
import type { Round } from './round.ts';
import type { Search, SearchBudget } from './search-budget.ts';
import type { TargetLimits } from './target-limits.ts';

export interface ShardSenderOptions {
  readonly round: Round;
  /** Commits what the round has had accepted so far. */
  readonly checkpoint: () => Promise<void>;
  readonly delivery: DeliveryOptions;
  readonly limits: TargetLimits;
  readonly budget: SearchBudget;
  readonly observer: PartitionObserver;
  /** Whether the partition's previous owner may have sent a record, in up to `maxShards` shards. */
  readonly mayBeRepeated: (record: LogRecord) => boolean;
  readonly maxShards: number;
  /** The requests that a search may have in flight. */
  readonly width: number;
  /** Its series are withheld from the requests, and it learns those that a search isolates. */
  readonly refused?: RefusedSeries;
  /** While this returns false, a request that is refused for its content is set aside whole. */
  readonly mayHalve?: () => boolean;
}

/** The answer to a request whose parts may succeed. */
type Setback = Refusal | { readonly kind: 'overloaded' };

interface Part {
  readonly piece: Piece;
  /** The shard in which the previous owner may have sent it. */
  readonly shard: number;
}

interface Suspect extends Part {
  readonly refusal: Refusal;
}

/** After this many 413s in a row, size is evidently not the problem. */
const MAX_TOO_LARGE = 64;

/**
 * Sends one shard of a round, each series in order, until every sample is accepted, withheld or set aside for `rejects`.
 * An accepted request is committed before the next is sent. Only a search goes on meanwhile, because it takes many.
 */
export class ShardSender {
  readonly #options: ShardSenderOptions;
  #tooLargeInARow = 0;
  #hasRefused = false;
  /** The number of requests that were accepted at the first attempt. */
  #prompt = 0;
  /** The commit of the last accepted request. */
  #committing: Promise<void> | undefined;

  constructor(options: ShardSenderOptions) {
    this.#options = options;
  }

  /** Whether anything was set aside for `rejects`. */
  get hasRefused(): boolean {
    return this.#hasRefused;
  }

  /** @throws {InterruptedError} */
  async send(pieces: readonly Piece[]): Promise<void> {
    const { limits } = this.#options;
    let request: Piece[] = [];
    let size = sizeOf([]);
    for (const piece of pieces.flatMap((whole) => this.#cutToSize(whole))) {
      size = add(size, sizeOf([piece]));
      if (request.length > 0 && !fits(size, limits.request)) {
        await this.#settle(request);
        request = [];
        size = sizeOf([piece]);
      }
      request.push(piece);
    }
    if (request.length > 0) await this.#settle(request);
  }

  #cutToSize(piece: Piece): Piece[] {
    const halves = fits(sizeOf([piece]), this.#options.limits.request) ? [] : halve(piece);
    return halves.length === 0 ? [piece] : halves.flatMap((half) => this.#cutToSize(half));
  }

  /** Returns whether one request was enough. */
  async #settle(all: readonly Piece[]): Promise<boolean> {
    const pieces = this.#options.refused?.withhold(all) ?? all;
    const [piece] = pieces;
    if (piece === undefined) return true;
    const setback = await this.#request(pieces);
    await this.#committing;
    if (setback === undefined) return true;
    const isContent = setback.kind === 'rolled-back' || setback.kind === 'unexplained';
    if (isContent && !this.#mayHalve()) this.#refuse(pieces, setback);
    else if (pieces.length > 1) {
      // Records are always separated, whatever the budget, so a repeated record never costs a new one.
      const middle = Math.ceil(pieces.length / 2);
      await this.#settleHalves([pieces.slice(0, middle), pieces.slice(middle)], setback);
    } else if (isContent) await this.#searchSeries(piece, setback).finally(() => this.#committing);
    else {
      const halves = this.#tooLargeInARow < MAX_TOO_LARGE ? halve(piece).map((half) => [half]) : [];
      if (halves.length > 0) await this.#settleHalves(halves, setback);
      else if (setback.kind === 'overloaded') await this.#probeAlone(piece);
      else this.#refuse(pieces, setback);
    }
    return false;
  }

  async #settleHalves(halves: readonly (readonly Piece[])[], { kind }: Setback): Promise<void> {
    const promptBefore = this.#prompt;
    let bothFit = true;
    for (const half of halves) bothFit = (await this.#settle(half)) && bothFit;
    if (!bothFit) return;
    const bytes = Math.max(...halves.map((half) => sizeOf(half).bytes));
    if (kind === 'too-large') this.#options.limits.learnSize(bytes);
    if (kind === 'overloaded' && this.#prompt > promptBefore) this.#options.limits.suspectSize(bytes);
  }

  /** Sends a piece that cannot be halved until it is settled. */
  async #probeAlone(piece: Piece): Promise<void> {
    for (const { refusal } of await this.#probe([{ piece, shard: 0 }])) this.#refuse([piece], refusal);
  }

  /** Halves a refused piece level by level, so that a run of bad series cannot use up the budget of the others. */
  async #searchSeries(piece: Piece, refusal: Refusal): Promise<void> {
    const { budget, refused, maxShards, mayBeRepeated } = this.#options;
    // After a crash the target may have some shards already, and refuse those as out of order.
    const isRepeat = mayBeRepeated(piece.source);
    const shards = isRepeat && refusal.kind === 'rolled-back' ? shardsOf(piece, maxShards) : [];
    const acceptedShards = new Set<number>();
    let suspects: Suspect[] = [{ piece, refusal, shard: 0 }];
    if (shards.length > 1) suspects = await this.#probe(shards.map((part) => ({ piece: part, shard: part.index })));
    const search = budget.open(piece.source);
    // The target may have kept the good samples, so a wide search has to be paid for by what it accepted.
    const isAffordable = (): boolean =>
      refusal.kind !== 'unexplained' ||
      suspects.length === 1 ||
      budget.mayResend(sizeOf(suspects.map((suspect) => suspect.piece)).samples);
    while (suspects.length > 0 && isAffordable() && search.mayHalve(suspects.length)) {
      const halves: Part[] = [];
      for (const suspect of suspects) {
        const { shard } = suspect;
        const parts = halvesBySeries(suspect.piece);
        halves.push(...parts.map((part) => ({ piece: part, shard })));
        if (parts.length > 0) continue;
        await this.#searchSamples(suspect, search);
        // If its whole shard is refused, the series is probably only repeated, and its later samples are good.
        if (!isRepeat || acceptedShards.has(shard)) refused?.add(suspect.piece);
      }
      suspects = await this.#probe(halves, (half) => {
        search.saved(half.piece.samples);
        acceptedShards.add(half.shard);
      });
    }
    for (const suspect of suspects) this.#refuse([suspect.piece], suspect.refusal);
  }

  /** Halves a single series depth first, which keeps its samples in order. */
  async #searchSamples({ piece, refusal, shard }: Suspect, search: Search): Promise<void> {
    const halves = piece.samples > 1 && this.#mayHalve() && search.mayHalve(1) ? halvesByTime(piece) : [];
    if (halves.length === 0) this.#refuse([piece], refusal);
    for (const half of halves) {
      const [suspect] = await this.#probe([{ piece: half, shard }], () => search.saved(half.samples));
      if (suspect !== undefined) await this.#searchSamples(suspect, search);
    }
  }

  /** Sends each part alone, and returns those that are refused. The parts must not share series. */
  async #probe(parts: readonly Part[], onAccepted?: (part: Part) => void): Promise<Suspect[]> {
    const suspects: Suspect[] = [];
    await concurrently(parts, this.#options.width, async (part) => {
      let setback = await this.#request([part.piece]);
      while (setback?.kind === 'overloaded') setback = await this.#request([part.piece]);
      if (setback === undefined) onAccepted?.(part);
      else suspects.push({ ...part, refusal: setback });
    });
    return suspects;
  }

  #mayHalve(): boolean {
    return this.#options.mayHalve?.() ?? true;
  }

  #refuse(pieces: readonly Piece[], shortfall: Shortfall): void {
    this.#hasRefused = true;
    this.#options.round.refuse(pieces, shortfall);
  }

  /** Returns a setback if smaller requests might succeed. Otherwise the pieces are settled. */
  async #request(pieces: readonly Piece[]): Promise<Setback | undefined> {
    const { round, checkpoint, delivery, limits, budget, observer } = this.#options;
    if (limits.protocol === 'v1' && pieces.some(({ protocol }) => protocol === 'v2')) {
      await this.send(pieces.flatMap((piece) => (piece.protocol === 'v1' ? piece : round.toV1(piece))));
      return undefined;
    }
    const body = await inTurn(() => join(pieces));
    if (body === undefined) {
      const { samples } = sizeOf(pieces);
      return { ...unexplained({ samples }, 'a body is damaged'), kind: 'rolled-back', missing: samples };
    }
    const verdict = await deliver(body, pieces.length > 1, delivery);
    if (verdict.kind === 'overloaded') return verdict;
    this.#tooLargeInARow = verdict.kind === 'too-large' ? this.#tooLargeInARow + 1 : 0;
    if (verdict.kind === 'accepted') {
      round.accept(pieces);
      budget.accepted(body.samples);
      limits.noteAccepted(delivery.tenant, body);
      if (!verdict.wasRetried) this.#prompt++;
      // Samples are counted once a crash would not repeat them, unless they end the round.
      this.#committing = checkpoint().finally(() => observer.delivered(body));
      // A search learns of a failure only at its end.
      this.#committing.catch(() => undefined);
      return undefined;
    }
    observer.refused(verdict.stored);
    if (verdict.kind === 'needs-1.0') {
      limits.fallBack(verdict.detail);
      return this.#request(pieces);
    }
    if (verdict.kind !== 'final') return verdict;
    this.#refuse(pieces, verdict);
    return undefined;
  }
}

function halve(piece: Piece): Piece[] {
  const halves = halvesBySeries(piece);
  return halves.length > 0 ? halves : halvesByTime(piece);
}
