import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { inTurn } from '@tandem/runtime/time';

import type { Body, Preparer } from '../prepare/preparer.ts';
import { tenantOf } from '../routing/parts.ts';
import { type Backlog, MAX_RECORDS } from './backlog.ts';
import { coalesced } from './coalesced.ts';
import { concurrently } from './concurrently.ts';
import { Delivery, type DeliveryOptions } from './delivery.ts';
import type { Pace } from './pace.ts';
import { add, asRecord, fits, type Piece, type Size, sizeOf } from './piece.ts';
import type { Progress } from './progress.ts';
import { Round } from './round.ts';
import { SetAside } from './set-aside.ts';
import { ShardSender } from './shard-sender.ts';
import { Shards } from './shards.ts';

export interface RoundSenderOptions extends DeliveryOptions {
  readonly preparer: Preparer;
  /** Returns a preparer whose work leaves no trace in the requests of the other. */
  readonly sparePreparer: () => Preparer;
  readonly pace?: Pace | undefined;
  /** Unix ms. */
  readonly wallNow: () => number;
}

/** What a round needs to know of its partition's claim. */
export interface RoundContext {
  /** The partition's end when it was claimed. The previous owner may have sent records before it. */
  readonly claimedAt: number;
  /** What earlier owners have had accepted. */
  readonly inherited: Progress;
  /** Called once the round's records have left the backlog. */
  readonly onTaken: () => void;
  /** Commits progress in the middle of the round. Calls do not overlap, and none outlives the round. */
  readonly commit: (progress: Progress) => Promise<void>;
}

/** Records of this age justify the CPU time that sharding takes. */
const LATE_MS = 2000;
/** A tenant that has this share of the late records gets a lane of its own. */
const FLOOD_SHARE = 0.8;
/** Merging a 2.0 body of this many samples saves too little to wait for others. */
const LARGE_V2_SAMPLES = 1000;

/** Takes rounds from a partition's backlog and sends each in one or more shards. */
export class RoundSender {
  readonly #backlog: Backlog;
  readonly #options: RoundSenderOptions;
  readonly #shards: Shards;
  /** Late samples that a store refuses must neither set their series aside nor use up the searches of other samples. */
  readonly #lateAside: SetAside;
  #sentSamples = 0;

  constructor(backlog: Backlog, options: RoundSenderOptions) {
    this.#backlog = backlog;
    this.#options = { ...options, sender: options.observer.timed(options.sender) };
    this.#shards = new Shards(options.target.queue);
    this.#lateAside = new SetAside(options.now);
  }

  /** How much the backlog should hold. */
  get readAhead(): Size {
    return this.#shards.grownCapacity(this.#options.limits.request);
  }

  get #capacity(): Size {
    return this.#shards.capacity(this.#options.limits.request);
  }

  /** Returns how much longer the backlog should wait for more records. */
  lingerMs(): number {
    const { target, limits, now } = this.#options;
    const { first } = this.#backlog;
    if (first === undefined || this.#backlog.fills(limits.request)) return 0;
    if (limits.protocol === 'v2' && first.samples >= LARGE_V2_SAMPLES) return 0;
    const waitedMs = now() - first.readAtMs;
    // The wait is negative if the clock was set back.
    return waitedMs < 0 ? 0 : Math.max(0, target.queue.batchSendDeadlineMs - waitedMs);
  }

  /**
   * Sends the next round, from the records that the backlog has now.
   *
   * @throws {InterruptedError}
   */
  async send({ claimedAt, inherited, onTaken, commit }: RoundContext): Promise<Round> {
    const { preparer, limits, observer, target } = this.#options;
    const { max } = this.#shards;
    const round = new Round(preparer, inherited);
    const { pieces, metadata } = await this.#take(round);
    onTaken();
    const isEarly = this.#sentSamples < max * target.queue.maxSamplesPerSend;
    const mayBeRepeated = ({ offset }: LogRecord): boolean => isEarly && offset < claimedAt;
    this.#sentSamples += sizeOf(pieces).samples;
    const checkpoint = coalesced(async () => {
      // The commit that ends the round covers its last request.
      const progress = round.isSettled ? undefined : round.progress();
      if (progress !== undefined) await commit(progress);
    });
    const groups = this.#byTenant([...pieces, ...metadata]);
    const unsent = {
      bodies: (tenant: string | undefined) => this.#unsent(tenant, groups.get(tenant) ?? []),
      tenants: () => [...new Set(this.#backlog.records.map((record) => this.#tenantOf(record)))],
      isFull: () => this.#backlog.fills(this.readAhead),
    };
    const deliveries = new Map([...groups.keys()].map((name) => [name, new Delivery(name, unsent, this.#options)]));
    const { late = [], onTime = [] } = Object.groupBy(pieces, ({ source }) =>
      HEADER.outOfOrder in source.headers ? 'late' : 'onTime',
    );
    const lateShards = await this.#shards.assign([...this.#byTenant(late).values()], limits.request);
    const shards = await this.#shards.assign([...this.#byTenant(onTime).values()], limits.request);
    const count = Math.max(shards.length, lateShards.length);
    observer.setShards(Math.min(max, count));
    const width = Math.max(1, Math.floor(max / count));
    const shared = { round, checkpoint, mayBeRepeated, maxShards: max, ...this.#options };
    const send = async (shard: readonly Piece[], most: number, aside = shared.aside): Promise<void> => {
      const delivery = deliveries.get(this.#tenantOf(shard[0]?.source));
      if (delivery !== undefined) await new ShardSender({ delivery, width: most, ...shared, aside }).send(shard);
    };
    await concurrently(shards, max, (shard) => send(shard, width));
    await concurrently(lateShards, max, (shard) => send(shard, width, this.#lateAside));
    await concurrently(metadata, max, (piece) => send([piece], 1));
    round.hadRetries = [...deliveries.values()].some(({ hadRetries }) => hadRetries);
    round.mayBeRepeated = (record) =>
      mayBeRepeated(record) || deliveries.get(this.#tenantOf(record))?.mayHaveRepeated === true;
    return round;
  }

  /** Adapts the number of shards after a round that took `durationMs` with its commit. */
  adapt({ hadRetries }: Round, durationMs: number, busyMs: number): void {
    const { first } = this.#backlog;
    const { now, wallNow } = this.#options;
    const ageMs = first === undefined ? 0 : Math.max(wallNow() - first.record.timestampMs, now() - first.readAtMs);
    const isBehind = ageMs >= LATE_MS && this.#backlog.fills(this.#capacity);
    this.#shards.adapt({ isBehind, hadRetries }, durationMs, busyMs);
    const tenant = isBehind ? this.#tenantOf(first?.record) : undefined;
    if (tenant !== undefined && this.#floods(tenant)) this.#options.lane?.floods(tenant);
  }

  #floods(tenant: string): boolean {
    const { target, limits } = this.#options;
    const { records, length } = this.#backlog;
    const own = records.filter((each) => this.#tenantOf(each) === tenant).length;
    // A lane reads the partition a second time, which the only tenant of an ordinary target should not pay for.
    const hasNeighbours = own < length || limits.accepted.some((each) => each.tenant !== tenant);
    return own >= FLOOD_SHARE * length && (hasNeighbours || target.maxLeadMs === 0);
  }

  async #take(round: Round): Promise<{ readonly pieces: Piece[]; readonly metadata: Piece[] }> {
    const { limits } = this.#options;
    const { protocol } = limits;
    const available = Math.min(MAX_RECORDS, this.#backlog.length);
    const capacity = this.#capacity;
    const pieces: Piece[] = [];
    const metadata: Piece[] = [];
    let size = sizeOf([]);
    let lastOffset: number | undefined;
    for (let count = 0; ; count++) {
      const { first } = this.#backlog;
      if (first === undefined) break;
      // The position cannot lie between the parts of a record, so a round takes them all.
      const mayEnd = count > 0 && first.record.offset !== lastOffset;
      if (mayEnd && (count >= available || !fits(add(size, first), capacity))) break;
      if (mayEnd && this.#options.pace?.holds(first.record) === true) break;
      lastOffset = first.record.offset;
      this.#backlog.shift();
      // A backlog or a wide rule gives every partition a large round at once, which must not hold up the process.
      const prepared = await inTurn(() => round.add(first.record, protocol));
      for (const piece of prepared) (piece.isMetadata === true ? metadata : pieces).push(piece);
      size = add(size, sizeOf(prepared));
    }
    return { pieces, metadata };
  }

  /** Returns the tenant that a record's request names, if the target is told of tenants that way. */
  #tenantOf(record: LogRecord | undefined): string | undefined {
    return this.#options.target.tenancy.isInRequest ? record && tenantOf(record.headers) : undefined;
  }

  #byTenant(pieces: readonly Piece[]): ReadonlyMap<string | undefined, readonly Piece[]> {
    const groups = new Map<string | undefined, Piece[]>();
    for (const piece of pieces) {
      const tenant = this.#tenantOf(piece.source);
      const group = groups.get(tenant) ?? [];
      group.push(piece);
      groups.set(tenant, group);
    }
    return groups;
  }

  /** Returns what a round has yet to settle of a tenant, and its records in the backlog, as far as the pace allows. */
  #unsent(tenant: string | undefined, pieces: readonly Piece[]): Body[] {
    const { limits, pace, sparePreparer } = this.#options;
    const preparer = sparePreparer();
    const open = pieces.filter(({ share }) => !share.isSettled).map(asRecord);
    const bodies: Body[] = [];
    for (const record of [...open, ...this.#backlog.records]) {
      if (pace?.holds(record) === true) break;
      const prepared = this.#tenantOf(record) === tenant ? preparer.prepare(record, limits.protocol) : undefined;
      if (prepared?.ok === true) bodies.push(...prepared.bodies);
    }
    return bodies;
  }
}
