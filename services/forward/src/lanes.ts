import type { Claim, LogRecord, OutgoingRecord, ReadRequest, RecordBatch } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { every, sleep } from '@tandem/runtime/time';

import type { PartitionObserver } from './observer.ts';
import type { PartitionForwarderOptions } from './partition-forwarder.ts';
import { coalesced } from './queue/coalesced.ts';
import type { Blame } from './queue/delivery.ts';
import { decodeLanes, encodeLanes, type LaneNote, type Place } from './queue/lane-note.ts';
import { reachOf } from './queue/progress.ts';
import { Wakeup } from './queue/wakeup.ts';
import { type PartsOf, tenantOf } from './routing/parts.ts';
import type { FailedAttempt } from './verdict.ts';

/** The options of a partition's forwarder that differ between its lanes. */
export type LaneOptions = Pick<
  PartitionForwarderOptions,
  'claim' | 'selection' | 'reader' | 'lane' | 'gate' | 'stopping' | 'observer'
>;

export interface LanesOptions {
  /** What the partition's forwarder would get without lanes. */
  readonly whole: LaneOptions;
  readonly forward: (lane: LaneOptions) => Promise<void>;
  /** These are set if labels name the tenants. `routing` is the digest of the settings for that. */
  readonly partsOf?: PartsOf | undefined;
  readonly routing?: string | undefined;
  readonly target: string;
  readonly logger: Logger;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

type Cause = FailedAttempt | 'backlog';

/** One run of a forwarder. The main lane has no tenant. */
interface Lane {
  readonly tenant: string | undefined;
  readonly stop: AbortController;
  /** When it may send again, by tenant. The main lane also notes there whom to park. */
  readonly waits: Map<string | undefined, { readonly untilMs: number; readonly parksFor?: Cause }>;
  failedAtMs: number;
  hasRejoined: boolean;
  /** The offset that a parked lane had to reach, as of its previous commit, to rejoin the main lane. */
  goal: number;
}

/** Each lane that runs reads the partition by itself and has a backlog of its own. Further tenants take turns. */
const MAX_RUNNING = 15;
/** Tenants may keep the main lane waiting for this long in all, so that a single 429 does not cost a lane. */
const PATIENCE_MS = 900;
/** Failures that are this far apart have nothing to do with each other. It is also the length of a turn. */
const CALM_MS = 10_000;
/** The main lane stops reading for at most this long, so that a lane that is one round behind can reach it. */
const MAX_MEETING_MS = 1000;

/**
 * Forwards a claim in lanes, so that a tenant that the target refuses does not hold up the others. Its samples are set
 * aside in the log: the tenant is parked, and gets a forwarder of its own until that has caught up with the main one. It
 * is in one lane at a time, and changes it only while none of its requests is in flight, so its series stay in order.
 */
export class Lanes {
  readonly #options: LanesOptions;
  /** It is ahead of the log by the commits that are under way, whose outputs wait in `#outputs`. */
  readonly #note: LaneNote;
  readonly #outputs: OutgoingRecord[] = [];
  readonly #commit: () => Promise<void>;
  readonly #failed = new AbortController();
  readonly #stopping: AbortSignal;
  readonly #running = new Set<Promise<void>>();
  /** The main lane has left out no record of a parked tenant from this offset on. */
  readonly #skippedUpTo = new Map<string, number>();
  /** The progress with which the main lane started may count left-out records as accepted, up to this offset. */
  #mainReach = 0;
  readonly #met = new Wakeup();
  #meetingAtMs = -Infinity;
  #meeting: Promise<void> | undefined;
  #runningLanes = 0;
  readonly #turns: (() => void)[] = [];
  /** The time for which tenants have kept the main lane waiting lately, and when the last of those waits ends. */
  #heldMs = 0;
  #heldUntilMs = -Infinity;

  constructor(options: LanesOptions) {
    const { claim, stopping } = options.whole;
    this.#options = options;
    this.#note = decodeLanes(claim, options.routing);
    this.#stopping = AbortSignal.any([claim.signal, stopping, this.#failed.signal]);
    this.#commit = coalesced(async () => {
      const { position, progress } = encodeLanes(this.#note);
      if (!claim.signal.aborted) await claim.commit(position, this.#outputs.splice(0), progress);
    });
  }

  /** Runs until forwarding stops or the claim ends. Rejects if a lane's read or commit fails. */
  async run(): Promise<void> {
    if (this.#note.isOutdated === true)
      this.#options.logger.warn(this.#fields(), 'tenant_from has changed; resuming all tenants where the slowest was');
    await this.#findUnnamed();
    this.#track(this.#runMain());
    for (const tenant of this.#note.parked.keys()) this.#track(this.#runParked(tenant, 0));
    while (this.#running.size > 0) await Promise.all(this.#running);
    this.#met.wake();
    this.#failed.signal.throwIfAborted();
  }

  #track(lane: Promise<void>): void {
    const running = lane
      .catch((error: unknown) => this.#failed.abort(error))
      .finally(() => this.#running.delete(running));
    this.#running.add(running);
  }

  /** Parks the tenants that the note could not name, by looking for them in what the main lane has passed. */
  async #findUnnamed(): Promise<void> {
    const { main, parked, isUnnamed } = this.#note;
    if (isUnnamed === undefined) return;
    const { claim, reader } = this.#options.whole;
    const { topic, partition, position: from } = claim;
    const range = { from, until: reachOf(main.progress, main.position), withMoved: true, signal: this.#stopping };
    const tenants = new Set<string | undefined>();
    const note = ({ headers }: LogRecord): boolean => {
      tenants.add(tenantOf(headers));
      return false;
    };
    const { partsOf = note } = this.#options;
    for await (const { records } of reader.read({ topic, partition, ...range }))
      for (const record of records) partsOf(record, note);
    for (const tenant of tenants)
      if (tenant !== undefined && !parked.has(tenant) && isUnnamed(tenant)) parked.set(tenant, { position: from });
  }

  async #runMain(): Promise<void> {
    const note = this.#note;
    const { observer: partition } = this.#options.whole;
    let notBeforeMs = 0;
    for (;;) {
      const lane = this.#newLane(undefined);
      const observer = partition.openLane(undefined);
      this.#skippedUpTo.clear();
      this.#mainReach = reachOf(note.main.progress, note.main.position);
      await this.#forward(lane, note.main, observer, notBeforeMs).finally(() => partition.closeLane(observer));
      if (this.#stopping.aborted || !lane.stop.signal.aborted) return;
      for (const [tenant, offset] of note.ahead)
        if (offset <= (note.parked.get(tenant) ?? note.main).position) note.ahead.delete(tenant);
      for (const [tenant, { untilMs, parksFor }] of lane.waits) {
        if (tenant === undefined || parksFor === undefined) {
          notBeforeMs = Math.max(notBeforeMs, untilMs);
          continue;
        }
        note.parked.set(tenant, note.main);
        this.#track(this.#runParked(tenant, untilMs, parksFor));
      }
    }
  }

  /** Runs a tenant's lane in turns until it has rejoined. Between its turns it costs only its position. */
  async #runParked(tenant: string, firstAtMs: number, cause?: Cause): Promise<void> {
    const { whole, logger, now } = this.#options;
    const observer = whole.observer.openLane(tenant);
    const fields = this.#fields(tenant);
    if (cause === undefined) logger.info(fields, 'tenant is still held; resuming it apart from the others');
    else if (cause === 'backlog') logger.info(fields, 'tenant has a backlog; sending it apart from the others');
    else {
      const why = { reason: cause.reason, detail: cause.message };
      logger.warn({ ...fields, ...why }, 'tenant is held; retrying it apart from the others');
      observer.held(cause);
    }
    try {
      for (let notBeforeMs = firstAtMs; !this.#stopping.aborted;) {
        // Only a lane that runs can show its lag, so it waits inside its turn unless others need that.
        if (this.#turns.length > 0 && now() < notBeforeMs) await sleep(notBeforeMs - now(), this.#stopping);
        if (this.#runningLanes < MAX_RUNNING) this.#runningLanes++;
        else await new Promise<void>((resolve) => this.#turns.push(resolve));
        const lane = this.#newLane(tenant);
        const stopTurns = every(CALM_MS, () => {
          if (this.#turns.length > 0) lane.stop.abort();
        });
        const place = this.#note.parked.get(tenant) ?? this.#note.main;
        await this.#forward(lane, place, observer, notBeforeMs).finally(() => {
          stopTurns();
          const next = this.#turns.shift();
          if (next === undefined) this.#runningLanes--;
          next?.();
        });
        if (lane.hasRejoined || !lane.stop.signal.aborted) return;
        notBeforeMs = Math.max(notBeforeMs, lane.waits.get(tenant)?.untilMs ?? 0);
      }
    } finally {
      whole.observer.closeLane(observer);
    }
  }

  #newLane(tenant: string | undefined): Lane {
    const failedAtMs = this.#options.now();
    return { tenant, stop: new AbortController(), waits: new Map(), failedAtMs, hasRejoined: false, goal: Infinity };
  }

  /** The waits of the main lane add up, because a rate limit lets a request through now and then. */
  #onWait(lane: Lane, tenant: string | undefined, attempt: FailedAttempt, waitMs: number, blame: Blame): void {
    const nowMs = (lane.failedAtMs = this.#options.now());
    const untilMs = Math.max(nowMs + waitMs, lane.waits.get(tenant)?.untilMs ?? 0);
    lane.waits.set(tenant, { ...lane.waits.get(tenant), untilMs });
    if (lane.tenant !== undefined) {
      if (blame !== 'data' && waitMs >= PATIENCE_MS && this.#turns.length > 0) lane.stop.abort();
      return;
    }
    if (blame === 'data' || blame === 'target' || tenant === undefined) return;
    if (nowMs - this.#heldUntilMs >= CALM_MS) this.#heldMs = 0;
    const countedUntilMs = nowMs + Math.min(waitMs, PATIENCE_MS);
    this.#heldMs += Math.max(0, countedUntilMs - Math.max(nowMs, this.#heldUntilMs));
    this.#heldUntilMs = Math.max(this.#heldUntilMs, countedUntilMs);
    if (this.#heldMs < PATIENCE_MS && blame !== 'slow-tenant') return;
    lane.waits.set(tenant, { untilMs, parksFor: attempt });
    lane.stop.abort();
  }

  #onFlood(lane: Lane, tenant: string): void {
    if (lane.tenant !== undefined || this.#runningLanes >= MAX_RUNNING) return;
    lane.waits.set(tenant, { untilMs: 0, parksFor: 'backlog' });
    lane.stop.abort();
  }

  async #forward(lane: Lane, place: Place, observer: PartitionObserver, notBeforeMs: number): Promise<void> {
    const { whole, forward, now } = this.#options;
    const { tenant } = lane;
    const { claim, reader, gate, selection } = whole;
    const stopping = AbortSignal.any([this.#stopping, lane.stop.signal]);
    if (stopping.aborted) return;
    const commit: Claim['commit'] = (position, outputs = [], progress) =>
      this.#commitLane(lane, { position, progress }, outputs);
    const pass = async (round: () => Promise<void>): Promise<void> => {
      if (now() < notBeforeMs) await sleep(notBeforeMs - now(), stopping);
      if (stopping.aborted && now() < notBeforeMs) return;
      await gate.pass(round);
    };
    await forward({
      claim: { topic: claim.topic, partition: claim.partition, signal: claim.signal, commit, ...place },
      selection: {
        ...selection,
        pace: tenant === undefined ? selection.pace : selection.pace?.ofTenant(tenant),
        filter: (record) => this.#takes(lane, record) && selection.filter?.(record) !== false,
      },
      reader:
        tenant === undefined
          ? { read: (request) => this.#readMain(request), bounds: (...at) => reader.bounds(...at) }
          : reader,
      lane: {
        isMain: tenant === undefined,
        floods: (owner) => this.#onFlood(lane, owner),
        waits: (...wait) => this.#onWait(lane, ...wait),
      },
      gate: { pass },
      stopping,
      observer,
    });
  }

  async *#readMain(request: ReadRequest): AsyncGenerator<RecordBatch> {
    for await (const batch of this.#options.whole.reader.read(request)) {
      if (this.#meeting !== undefined) await this.#meeting;
      yield batch;
    }
  }

  #takes(lane: Lane, { headers, offset }: LogRecord): boolean {
    const { parked, ahead } = this.#note;
    const tenant = tenantOf(headers);
    if (tenant === undefined) return lane.tenant === undefined;
    if (offset < (ahead.get(tenant) ?? 0)) return false;
    if (lane.tenant !== undefined) return lane.tenant === tenant;
    if (parked.has(tenant)) this.#skippedUpTo.set(tenant, offset + 1);
    return !parked.has(tenant);
  }

  #commitLane(lane: Lane, place: Place, outputs: readonly OutgoingRecord[]): Promise<void> {
    const { tenant } = lane;
    if (tenant === undefined) this.#note.main = place;
    // A lane that has rejoined may still move past records of other tenants as it ends.
    else if (lane.hasRejoined) return Promise.resolve();
    else {
      this.#note.parked.set(tenant, place);
      const isCalm =
        this.#options.now() - lane.failedAtMs >= CALM_MS || (this.#turns.length > 0 && lane.waits.size === 0);
      // A commit in the middle of a round always has progress.
      if (place.progress === undefined && isCalm) this.#tryRejoin(lane, tenant, place.position);
    }
    for (const output of outputs) this.#outputs.push(output);
    return this.#commit();
  }

  #tryRejoin(lane: Lane, tenant: string, position: number): void {
    const { parked, ahead } = this.#note;
    const isOneRoundBehind = position >= lane.goal;
    lane.goal = Math.max(this.#mainReach, this.#skippedUpTo.get(tenant) ?? 0);
    if (position < lane.goal) {
      if (isOneRoundBehind) this.#meet();
      return;
    }
    lane.hasRejoined = true;
    lane.stop.abort();
    parked.delete(tenant);
    ahead.set(tenant, Math.max(position, ahead.get(tenant) ?? 0));
    this.#skippedUpTo.delete(tenant);
    this.#met.wake();
    this.#options.logger.info(this.#fields(tenant), 'tenant has caught up and flows with the others again');
  }

  /** A tenant that writes without a pause has new records by the end of each round, so it needs the main lane to wait. */
  #meet(): void {
    const nowMs = this.#options.now();
    if (nowMs - this.#meetingAtMs < CALM_MS) return;
    this.#meetingAtMs = nowMs;
    this.#meeting = this.#met.sleep(MAX_MEETING_MS).finally(() => (this.#meeting = undefined));
  }

  #fields(tenant?: string): Readonly<Record<string, string | number>> {
    const { topic, partition } = this.#options.whole.claim;
    return { target: this.#options.target, ...(tenant === undefined ? {} : { tenant }), topic, partition };
  }
}
