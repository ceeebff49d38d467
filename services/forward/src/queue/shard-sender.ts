import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { inTurn } from '@tandem/runtime/time';

import { unexplained } from '../verdict.ts';
import { byProtocol } from './by-protocol.ts';
import { concurrently } from './concurrently.ts';
import type { Content } from './after-failure.ts';
import type { Delivery, DeliveryOptions, Setback } from './delivery.ts';
import { groupsOf, halvesBySeries, halvesByTime, shardsOf } from './divide.ts';
import { add, fits, join, type Piece, sizeOf } from './piece.ts';
import type { Round } from './round.ts';
import type { Search, Suspicion } from './set-aside.ts';

export interface ShardSenderOptions extends DeliveryOptions {
  readonly round: Round;
  /** Commits what the round has had accepted so far. */
  readonly checkpoint: () => Promise<void>;
  readonly delivery: Delivery;
  /** Whether the partition's previous owner may have sent a record, in up to `maxShards` shards. */
  readonly mayBeRepeated: (record: LogRecord) => boolean;
  readonly maxShards: number;
  /** The requests that the shard may have in flight. */
  readonly width: number;
}

interface Suspect {
  readonly piece: Piece;
  readonly setback: Setback;
}

/** How far a refused request is divided: not at all, into its records, or down to its samples. */
type Depth = 'none' | 'records' | 'samples';

/** A shard spends this long on dividing the samples of series that were refused before. */
const THOROUGH_MS = 1000;

/**
 * Sends one shard of a round, each series in order, until every sample is accepted or kept for `rejects`. What the
 * target does not take is halved until the series at fault are alone. Those are set aside, and from then on follow the
 * others. An accepted request is committed before the next is sent, except in a search, which takes many.
 */
export class ShardSender {
  readonly #options: ShardSenderOptions;
  /** The samples of series that are set aside, in order, and the keys of those series. */
  readonly #withheld: Piece[] = [];
  readonly #withheldKeys = new Set<string>();
  /** The pieces that have a series which the partition remembers. */
  readonly #remembered = new Set<Piece>();
  #thoroughUntilMs: number | undefined;
  #acceptedSamples = 0;
  #hasGivenUp = false;
  /** The number of requests that were accepted at the first attempt. */
  #prompt = 0;
  /** The commit of the last accepted request. */
  #committing: Promise<void> | undefined;

  constructor(options: ShardSenderOptions) {
    this.#options = options;
  }

  /** @throws {InterruptedError} */
  async send(pieces: readonly Piece[]): Promise<void> {
    await this.#sendInSize(byProtocol(pieces), 'samples');
    if (this.#withheld.length > 0) await this.#sendWithheld();
  }

  async #sendInSize(pieces: readonly Piece[], depth: Depth): Promise<void> {
    let request: Piece[] = [];
    let size = sizeOf([]);
    for (const piece of pieces.flatMap((whole) => this.#cutToSize(whole))) {
      size = add(size, sizeOf([piece]));
      const joins = request[0]?.protocol === piece.protocol && fits(size, this.#options.limits.request);
      if (request.length > 0 && !joins) {
        await this.#settle(request, depth);
        request = [];
        size = sizeOf([piece]);
      }
      request.push(piece);
    }
    await this.#settle(request, depth);
  }

  #cutToSize(piece: Piece): Piece[] {
    const halves = fits(sizeOf([piece]), this.#options.limits.request) ? [] : halve(piece);
    return halves.length === 0 ? [piece] : halves.flatMap((half) => this.#cutToSize(half));
  }

  /** Takes the series that are set aside out of a piece. One that was withheld stays so, to keep its order. */
  #withhold(piece: Piece): Piece[] {
    const { aside, delivery } = this.#options;
    if (this.#thoroughUntilMs !== undefined || (aside.isEmpty && this.#withheld.length === 0)) return [piece];
    const suspicions = new Set<Suspicion | undefined>();
    const parts = groupsOf(piece, (key) => {
      const suspicion = aside.suspicionOf(delivery.tenant, key);
      suspicions.add(suspicion);
      if (suspicion === 'due' || suspicion === 'aside') this.#withheldKeys.add(key);
      return Number(this.#withheldKeys.has(key));
    });
    const withheld = parts.filter(({ index }) => index === 1);
    this.#withheld.push(...withheld);
    const rest = withheld.length === 0 ? [piece] : parts.filter(({ index }) => index === 0);
    if (suspicions.has('doubted')) for (const part of rest) this.#remembered.add(part);
    return rest;
  }

  /** Offers the withheld series in one request. Some get one of their own, to learn whether the target takes them now. */
  async #sendWithheld(): Promise<void> {
    const { aside, delivery, width, now } = this.#options;
    const hasSentOthers = this.#acceptedSamples > 0;
    const alone = [...this.#withheldKeys].filter((key) => aside.suspicionOf(delivery.tenant, key) !== 'aside');
    const others = [...this.#withheldKeys].filter((key) => aside.suspicionOf(delivery.tenant, key) === 'aside');
    const retests = aside.retests(Math.max(0, others.length - 1));
    for (let i = 0; i < retests; i++) alone.push(...others.splice(Math.floor(aside.pick() * others.length), 1));
    const indexes = new Map(alone.map((key, index) => [key, index + 1]));
    const groups = Array.from({ length: alone.length + 1 }, (): Piece[] => []);
    for (const piece of this.#withheld)
      for (const part of groupsOf(piece, (key) => indexes.get(key) ?? 0)) groups[part.index]?.push(part);
    const [rest = [], ...singles] = groups;
    this.#thoroughUntilMs = now() + THOROUGH_MS;
    this.#acceptedSamples = 0;
    await concurrently(singles, width, (pieces) => this.#sendInSize(pieces, 'samples'));
    // Where a retest has passed, more of the rest are likely to. Where nothing else was sent, nobody waits for them.
    const hasRecovered = retests > 0 && this.#acceptedSamples > 0;
    if (hasRecovered || !hasSentOthers) this.#thoroughUntilMs = Infinity;
    await this.#sendInSize(rest, hasRecovered || others.length === 1 ? 'samples' : hasSentOthers ? 'none' : 'records');
  }

  /** Returns whether one request was enough. */
  async #settle(all: readonly Piece[], depth: Depth, parent?: Setback): Promise<boolean> {
    const pieces = all.flatMap((piece) => this.#withhold(piece));
    const [piece] = pieces;
    if (piece === undefined) return true;
    const setback = await this.#request(pieces, parent);
    await this.#committing;
    if (setback === undefined) return true;
    const isFree = this.#isAboutSize(setback);
    const reach = isFree ? depth : this.#reach(piece, depth);
    if (pieces.length > 1 && (isFree || reach !== 'none')) {
      const middle = Math.ceil(pieces.length / 2);
      await this.#settleHalves([pieces.slice(0, middle), pieces.slice(middle)], depth, setback);
    } else if (isFree) {
      const halves = halve(piece).map((half) => [half]);
      await (halves.length > 0 ? this.#settleHalves(halves, depth, setback) : this.#giveUp(pieces, setback));
    } else if (reach === 'samples') await this.#search({ piece, setback }).finally(() => this.#committing);
    else await this.#giveUp(pieces, setback);
    return false;
  }

  /** Dividing the samples of a series that was refused before takes time, and is paid from the reserve. */
  #reach({ source }: Piece, depth: Depth): Depth {
    const { aside, mayBeRepeated, now } = this.#options;
    const untilMs = this.#thoroughUntilMs ?? Infinity;
    if (depth !== 'none' && (untilMs === Infinity || (now() < untilMs && aside.openSearch().spend(2)))) return depth;
    // A repeated record must never cost a new one, nor a record that is too old one that is only late.
    return mayBeRepeated(source) || isLate(source) ? 'records' : 'none';
  }

  /** Whether smaller requests may be all that the target needs. It would be wrong to give up on those. */
  #isAboutSize(setback: Setback): boolean {
    if (setback.kind !== 'stuck') return setback.kind === 'too-large' && !this.#hasGivenUp;
    return setback.status === undefined || !this.#options.aside.proven.has(setback.status);
  }

  async #settleHalves(halves: readonly (readonly Piece[])[], depth: Depth, setback: Setback): Promise<void> {
    const promptBefore = this.#prompt;
    let bothFit = true;
    for (const half of halves) bothFit = (await this.#settle(half, depth, setback)) && bothFit;
    if (!bothFit) return;
    const bytes = Math.max(...halves.map((half) => sizeOf(half).bytes));
    if (setback.kind === 'too-large') this.#options.limits.learnSize(bytes);
    if (setback.kind === 'stuck' && this.#prompt > promptBefore) this.#options.limits.suspectSize(bytes);
  }

  /**
   * Searches a refused piece in dives, each of which halves one suspect down to a single series. They reach good series
   * early, which pay for more. The largest suspects go first, so a run of bad series cannot use up the budget.
   */
  async #search(first: Suspect): Promise<void> {
    const { aside, width, maxShards, mayBeRepeated } = this.#options;
    const search = aside.openSearch();
    // After a crash the target may have some shards already, and refuse those as out of order.
    const isRepeat = first.setback.kind === 'rolled-back' && mayBeRepeated(first.piece.source);
    const shards = isRepeat ? shardsOf(first.piece, maxShards) : [];
    const parts = shards.length > 1 ? shards : halvesBySeries(first.piece);
    const suspects = parts.length === 0 ? [first] : await this.#probe(parts, first.setback, search, width);
    for (let wave = suspects; wave.length > 0;) {
      const unpaid = suspects.findIndex((suspect) => !this.#mayDivide(suspect, search));
      wave = suspects.splice(0, unpaid < 0 ? Infinity : unpaid);
      await concurrently(wave, Math.max(1, width >> 1), (suspect) => this.#dive(suspect, search, suspects));
      suspects.sort((a, b) => b.piece.samples - a.piece.samples);
    }
    search.close();
    await concurrently(suspects, width, ({ piece, setback }) => this.#giveUp([piece], setback));
  }

  #mayDivide({ piece, setback }: Suspect, search: Search): boolean {
    return this.#isAboutSize(setback) || search.spend(2 * Math.ceil(Math.log2(Math.max(1, piece.samples))));
  }

  async #dive(suspect: Suspect, search: Search, later: Suspect[]): Promise<void> {
    const halves = halvesBySeries(suspect.piece);
    if (halves.length === 0) return this.#searchSamples(suspect, search);
    const [next, ...others] = await this.#probe(halves, suspect.setback, search, this.#options.width);
    later.push(...others);
    if (next !== undefined) await this.#dive(next, search, later);
  }

  /** Halves a single series depth first, which keeps its samples in order. */
  async #searchSamples(suspect: Suspect, search: Search): Promise<void> {
    const { piece, setback } = suspect;
    const halves = piece.samples > 1 && this.#mayDivide(suspect, search) ? halvesByTime(piece) : [];
    if (halves.length === 0) await this.#giveUp([piece], setback);
    for (const half of halves)
      for (const next of await this.#probe([half], setback, search, 1)) await this.#searchSamples(next, search);
  }

  /** Sends each part alone, and returns those that are not accepted. The parts must not share series. */
  async #probe(parts: readonly Piece[], parent: Setback, search: Search, width: number): Promise<Suspect[]> {
    const suspects: Suspect[] = [];
    await concurrently(parts, width, async (piece) => {
      const setback = await this.#request([piece], parent);
      if (setback === undefined) search.saved(piece.samples);
      else suspects.push({ piece, setback });
    });
    return suspects;
  }

  /** Keeps the pieces for `rejects`, and sets their series aside. What is only stuck has yet to be proven at fault. */
  async #giveUp(pieces: readonly Piece[], setback: Setback): Promise<void> {
    const { round, aside, delivery } = this.#options;
    const refusal = setback.kind === 'stuck' ? await this.#request(pieces, setback, 'last') : setback;
    if (refusal === undefined) return;
    if (refusal.kind === 'stuck') return this.#giveUp(pieces, refusal);
    const [piece] = pieces;
    const isOneLate = pieces.length === 1 && piece !== undefined && isLate(piece.source);
    const refused = isOneLate && setback.kind !== 'stuck' ? await this.#sendNewest(piece, refusal) : pieces;
    if (refused.length === 0) return;
    this.#hasGivenUp = true;
    round.refuse(refused, { ...refusal, missing: Math.min(refusal.missing, sizeOf(refused).samples) });
    aside.refused(delivery.tenant, refused, refusal.detail);
  }

  /**
   * Sends as many of the newest samples of a refused piece as an out-of-order window allows, and returns the others in
   * order. It begins with one sample and doubles that, so a piece that is too old altogether costs one request.
   */
  async #sendNewest(piece: Piece, refusal: Setback): Promise<Piece[]> {
    const parts = inShrinkingParts(piece);
    if (parts.length === 1) return parts;
    for (let newest = parts.pop(); newest !== undefined; newest = parts.pop()) {
      const setback = await this.#request([newest], refusal).finally(() => this.#committing);
      if (setback !== undefined) return [...parts, ...(await this.#sendNewest(newest, refusal))];
    }
    return [];
  }

  /** Returns a setback if smaller requests might succeed. Otherwise the pieces are settled. */
  async #request(pieces: readonly Piece[], parent?: Setback, known?: Content): Promise<Setback | undefined> {
    const { round, checkpoint, delivery, limits, aside, observer, target } = this.#options;
    if (limits.protocol === 'v1' && pieces.some(({ protocol }) => protocol === 'v2')) {
      const converted = pieces.flatMap((piece) => (piece.protocol === 'v1' ? piece : round.toV1(piece)));
      await this.#sendInSize(converted, 'samples');
      return undefined;
    }
    const body = await inTurn(() => join(pieces));
    if (body === undefined) {
      const { samples } = sizeOf(pieces);
      return { ...unexplained({ samples }, 'a body is damaged'), kind: 'rolled-back', missing: samples };
    }
    const isAside = this.#thoroughUntilMs !== undefined;
    const isHalf = parent?.kind === 'stuck' && parent.status !== undefined;
    const content = isHalf ? 'half' : isAside ? 'aside' : pieces.length > 1 ? 'records' : 'record';
    const verdict = await delivery.send(body, known ?? content);
    if (typeof verdict === 'string') {
      round.accept(pieces);
      const mayBeKnown = isAside || parent !== undefined || pieces.some((piece) => this.#remembered.has(piece));
      if (mayBeKnown && !aside.isEmpty) aside.accepted(delivery.tenant, pieces);
      this.#acceptedSamples += body.samples;
      if (verdict === 'accepted') this.#prompt++;
      // Samples are counted once a crash would not repeat them, unless they end the round.
      this.#committing = checkpoint().finally(() => observer.delivered(body));
      // A search learns of a failure only at its end.
      this.#committing.catch(() => undefined);
      return undefined;
    }
    if (verdict.kind === 'stuck') return verdict;
    // A store that was only asked for 2.0 has refused no samples.
    if (verdict.kind !== 'needs-1.0' || !target.negotiates) observer.refused(verdict.stored);
    if (verdict.kind === 'needs-1.0') {
      limits.fallBack(verdict.detail);
      return this.#request(pieces);
    }
    if (verdict.kind !== 'final') return verdict;
    round.refuse(pieces, verdict);
    return undefined;
  }
}

function halve(piece: Piece): Piece[] {
  const halves = halvesBySeries(piece);
  return halves.length > 0 ? halves : halvesByTime(piece);
}

/** Returns the older half, the older half of the rest, and so on down to the newest sample. */
function inShrinkingParts(piece: Piece): Piece[] {
  const [older, newer] = halvesByTime(piece);
  return older === undefined || newer === undefined ? [piece] : [older, ...inShrinkingParts(newer)];
}

function isLate({ headers }: LogRecord): boolean {
  return HEADER.outOfOrder in headers;
}
