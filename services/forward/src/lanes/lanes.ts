import type { Claim, LogRecord, OutgoingRecord, ReadRequest, RecordBatch } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { every, sleep } from '@tandem/runtime/time';

import type { PartitionObserver } from '../observer.ts';
import type { PartitionForwarderOptions } from '../partition-forwarder.ts';
import { coalesced } from '../queue/coalesced.ts';
import type { Blame } from '../queue/delivery.ts';
import { decodeLanes, encodeLanes, type LaneNote, type Place } from '../queue/lane-note.ts';
import { reachOf } from '../queue/progress.ts';
import { type PartsOf, tenantOf } from '../routing/parts.ts';
import type { FailedAttempt } from '../verdict.ts';
import { type CatchingUp, catchingUpAfterRound } from './catching-up.ts';
import { Meeting } from './meeting.ts';
import { CALM_MS, type HeldUp, heldUpAfter, PATIENCE_MS } from './patience.ts';
import { Turns } from './turns.ts';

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

/** When a tenant may send again. In the main lane, `parksFor` says that it is to be parked, and why. */
interface TenantWait {
  readonly untilMs: number;
  readonly parksFor?: Cause;
}

/** One run of a forwarder. */
interface LaneRun {
  readonly stop: AbortController;
  /** By tenant. */
  readonly waits: Map<string | undefined, TenantWait>;
}

interface MainLane extends LaneRun {
  readonly tenant: undefined;
}

interface ParkedLane extends LaneRun {
  readonly tenant: string;
  /** The last failure, or the beginning of this run. */
  failedAtMs: number;
  catchingUp: CatchingUp;
  heldUp?: HeldUp;
}

type Lane = MainLane | ParkedLane;

/**
 * Forwards a claim in lanes, so that a tenant that the target refuses does not hold up the others. Its samples are set
 * aside in the log: the tenant is parked, and gets a forwarder of its own until that has caught up with the main one. It
 * is in one lane at a time, and changes it only while none of its requests is in flight, so its series stay in order.
 */
export class Lanes {
  readonly #options: LanesOptions;
  /** It is ahead of the log by the commits that are under way, whose outputs wait in `#outputs`. */
  readonly #note: LaneNote;
  readonly #paced: Set<string>;
  readonly #outputs: OutgoingRecord[] = [];
  readonly #commit: () => Promise<void>;
  readonly #failed = new AbortController();
  readonly #stopping: AbortSignal;
  readonly #running = new Set<Promise<void>>();
  /** The main lane has left out no record of a parked tenant from this offset on. */
  readonly #skippedUpTo = new Map<string, number>();
  /** The progress with which the main lane started may count left-out records as accepted, up to this offset. */
  #mainReach = 0;
  readonly #meeting = new Meeting();
  readonly #turns = new Turns();
  #heldUp: HeldUp | undefined;

  constructor(options: LanesOptions) {
    const { claim, stopping } = options.whole;
    this.#options = options;
    const note = decodeLanes(claim, options.routing);
    this.#paced = new Set(note.paced);
    this.#note = { ...note, paced: this.#paced };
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
    this.#meeting.end();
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
      const lane: MainLane = { tenant: undefined, stop: new AbortController(), waits: new Map() };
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
        if (parksFor === 'backlog') this.#paced.add(tenant);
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
        if (this.#turns.areWanted && now() < notBeforeMs) await sleep(notBeforeMs - now(), this.#stopping);
        const lane = await this.#turns.take(() => this.#runTurn(tenant, observer, notBeforeMs));
        if (lane.catchingUp.state === 'rejoined' || !lane.stop.signal.aborted) return;
        notBeforeMs = Math.max(notBeforeMs, lane.waits.get(tenant)?.untilMs ?? 0);
      }
    } finally {
      whole.observer.closeLane(observer);
    }
  }

  /** Runs a parked lane until it rejoins, or has to make way for another. Returns how it has ended. */
  async #runTurn(tenant: string, observer: PartitionObserver, notBeforeMs: number): Promise<ParkedLane> {
    const lane: ParkedLane = {
      tenant,
      stop: new AbortController(),
      waits: new Map(),
      failedAtMs: this.#options.now(),
      catchingUp: { state: 'starting' },
    };
    const stopLooking = every(CALM_MS, () => {
      if (this.#turns.areWanted) lane.stop.abort();
    });
    const place = this.#note.parked.get(tenant) ?? this.#note.main;
    await this.#forward(lane, place, observer, notBeforeMs).finally(stopLooking);
    return lane;
  }

  #onWait(lane: Lane, tenant: string | undefined, attempt: FailedAttempt, waitMs: number, blame: Blame): void {
    const nowMs = this.#options.now();
    const untilMs = Math.max(nowMs + waitMs, lane.waits.get(tenant)?.untilMs ?? 0);
    lane.waits.set(tenant, { ...lane.waits.get(tenant), untilMs });
    if (lane.tenant !== undefined) {
      lane.failedAtMs = nowMs;
      if (blame !== 'data' && waitMs >= PATIENCE_MS && this.#turns.areWanted) lane.stop.abort();
      if (blame === 'tenant' || blame === 'slow-tenant') this.#unpace(lane, waitMs);
      return;
    }
    if (blame === 'data' || blame === 'target' || tenant === undefined) return;
    this.#heldUp = heldUpAfter(this.#heldUp, nowMs, waitMs);
    if (this.#heldUp.forMs < PATIENCE_MS && blame !== 'slow-tenant') return;
    lane.waits.set(tenant, { untilMs, parksFor: attempt });
    lane.stop.abort();
  }

  /** Once the target holds a tenant that had only a backlog, nobody waits for it. Its next run has a pace of its own. */
  #unpace(lane: ParkedLane, waitMs: number): void {
    lane.heldUp = heldUpAfter(lane.heldUp, this.#options.now(), waitMs);
    if (lane.heldUp.forMs < PATIENCE_MS || !this.#paced.delete(lane.tenant)) return;
    lane.stop.abort();
    this.#track(this.#commit());
  }

  #onFlood(lane: Lane, tenant: string): void {
    if (lane.tenant !== undefined || this.#turns.areAllTaken || lane.stop.signal.aborted) return;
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
    const holdsOthers = tenant === undefined || this.#paced.has(tenant);
    await forward({
      claim: { topic: claim.topic, partition: claim.partition, signal: claim.signal, commit, ...place },
      selection: {
        ...selection,
        pace: holdsOthers ? selection.pace : selection.pace?.ofTenant(tenant),
        filter: (record) => this.#takes(lane, record) && selection.filter?.(record) !== false,
      },
      reader:
        tenant === undefined
          ? { read: (request) => this.#readMain(request), bounds: (...at) => reader.bounds(...at) }
          : reader,
      lane: {
        holdsOthers,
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
      if (this.#meeting.ongoing !== undefined) await this.#meeting.ongoing;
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
    if (lane.tenant === undefined) {
      this.#note.main = place;
    } else {
      // A lane that has rejoined may still move past records of other tenants as it ends.
      if (lane.catchingUp.state === 'rejoined') return Promise.resolve();
      this.#note.parked.set(lane.tenant, place);
      // A commit in the middle of a round always has progress.
      if (place.progress === undefined && this.#isCalm(lane)) this.#afterRound(lane, place.position);
    }
    for (const output of outputs) this.#outputs.push(output);
    return this.#commit();
  }

  /** While others wait for a turn, a lane need not run for long to show that its failures are over. */
  #isCalm({ failedAtMs, waits }: ParkedLane): boolean {
    return this.#options.now() - failedAtMs >= CALM_MS || (this.#turns.areWanted && waits.size === 0);
  }

  #afterRound(lane: ParkedLane, position: number): void {
    const goal = Math.max(this.#mainReach, this.#skippedUpTo.get(lane.tenant) ?? 0);
    lane.catchingUp = catchingUpAfterRound(lane.catchingUp, position, goal);
    if (lane.catchingUp.state === 'close') this.#meeting.call(this.#options.now());
    if (lane.catchingUp.state === 'rejoined') this.#rejoin(lane, position);
  }

  #rejoin({ tenant, stop }: ParkedLane, position: number): void {
    const { parked, ahead } = this.#note;
    stop.abort();
    parked.delete(tenant);
    this.#paced.delete(tenant);
    ahead.set(tenant, Math.max(position, ahead.get(tenant) ?? 0));
    this.#skippedUpTo.delete(tenant);
    this.#meeting.end();
    this.#options.logger.info(this.#fields(tenant), 'tenant has caught up and flows with the others again');
  }

  #fields(tenant?: string): Readonly<Record<string, string | number>> {
    const { topic, partition } = this.#options.whole.claim;
    return { target: this.#options.target, ...(tenant === undefined ? {} : { tenant }), topic, partition };
  }
}
