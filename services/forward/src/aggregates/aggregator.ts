import { Aggregation, MAX_CLOSED_SAMPLES, Reviewer, Room } from '@tandem/aggregates/aggregation';
import { type Form, isRaw, metricNameOf, type Misfit, MISFITS } from '@tandem/aggregates/forms';
import type { Claim } from '@tandem/log';
import { grownLabel, MemoryBudget } from '@tandem/runtime/memory';
import { inTurn, sleep } from '@tandem/runtime/time';

import { Announcer } from './announcer.ts';
import type { AggregatesContext } from './context.ts';
import { feed } from './feed.ts';
import { Journal } from './journal.ts';
import { recover } from './recover.ts';
import { nextStep, type Step, StepReader } from './steps.ts';
import type { StoredSchedule } from './stored-schedule.ts';

const STEP_MS = 500;
/** The next aggregator reads the log of at most this time again. */
export const SNAPSHOT_MS = 120_000;
/** Memory is given back only at a snapshot, so they follow closer while a metric goes raw for lack of it. */
const LEAVING_SNAPSHOT_MS = 30_000;
/** A clock that goes back by less is waited for. */
const CLOCK_STEP_MS = 60_000;
/** Each review logs no more of the metrics that go raw. */
const MAX_LOGGED = 20;

interface State {
  readonly aggregation: Aggregation;
  readonly reviewer: Reviewer;
  step: Step;
  snapshotMs: number;
}

/** Computes a target's aggregates for as long as it holds partition 0 of `aggregates`. */
export class Aggregator {
  readonly #context: AggregatesContext;
  readonly #stored: StoredSchedule;
  readonly #claim: Claim;
  readonly #journal: Journal;
  readonly #announcer: Announcer;
  readonly #stopping: AbortSignal;
  #state: State | undefined;

  /** @param configuredAtMs when the target's settings were read, Unix ms */
  constructor(context: AggregatesContext, stored: StoredSchedule, claim: Claim, configuredAtMs: number) {
    this.#context = context;
    this.#stored = stored;
    this.#claim = claim;
    this.#journal = new Journal(context, claim);
    this.#announcer = new Announcer(context, stored, this.#journal, configuredAtMs);
    this.#stopping = AbortSignal.any([claim.signal, context.stopping]);
  }

  /** The log time that it has got to, Unix ms, while it is at work. */
  get reachedMs(): number | undefined {
    return this.#state?.step.timeMs;
  }

  misfits(): Iterable<readonly [name: string, Misfit]> {
    return this.#state?.reviewer.misfits(this.#state.step.timeMs) ?? [];
  }

  /** Runs until forwarding stops, or the target has no aggregates any more. Rejects if a read or commit fails. */
  async run(): Promise<void> {
    await this.#stored.refresh();
    if (this.#stopping.aborted) return;
    const { budget = new MemoryBudget(), report } = this.#context.memory ?? {};
    const room = new Room(
      this.#stored.schedule,
      budget,
      (metric, examples) =>
        report?.show({ ...metric, kind: 'aggregate', label: grownLabel(examples) }) ?? (() => undefined),
    );
    try {
      await this.#runIn(room);
    } finally {
      room.close();
    }
  }

  async #runIn(room: Room): Promise<void> {
    const { now } = this.#context;
    const options = { schedule: this.#stored.schedule, room };
    const { aggregation, step, loss } = await recover(this.#context, options, this.#journal, this.#claim.signal);
    let state = await this.#begin(aggregation, step, loss);
    while (!this.#stopping.aborted && !this.#hasEnded(state)) {
      if (now() < state.step.timeMs - CLOCK_STEP_MS) state = await this.#goBack(state);
      const hasMore = await this.#advance(state);
      if (!hasMore) await sleep(STEP_MS, this.#stopping);
    }
    this.#state = undefined;
    if (this.#claim.signal.aborted) return;
    await this.#journal.writeSnapshot(
      this.#hasEnded(state) ? { ...state.step, offsets: [] } : state.step,
      state.aggregation,
    );
  }

  async #begin(aggregation: Aggregation, step: Step, loss: string | undefined): Promise<State> {
    const { target, metrics, logger } = this.#context;
    if (loss !== undefined) {
      metrics.aggregateRestarts.inc({ target: target.name });
      logger.warn({ target: target.name, reason: loss }, 'the totals of aggregates begin anew');
    }
    const state = { aggregation, step, snapshotMs: 0, reviewer: new Reviewer(aggregation, this.#stored.schedule) };
    this.#state = state;
    await this.#snapshot(state);
    return state;
  }

  /** All its intervals lie in the future, so it cannot go on with them. */
  async #goBack({ step, aggregation: { room } }: State): Promise<State> {
    const aggregation = new Aggregation({ schedule: this.#stored.schedule, room });
    await this.#announcer.repeatForPresent();
    return this.#begin(aggregation, { ...step, timeMs: this.#context.now() }, 'the clock has gone back');
  }

  #hasEnded({ aggregation, step }: State): boolean {
    const last = this.#stored.schedule.versions.at(-1);
    if (this.#context.target.aggregate !== undefined || !aggregation.isEmpty) return false;
    return last === undefined || (last.settings.entries.length === 0 && step.timeMs > last.fromMs);
  }

  /** Takes one step. Returns whether the next is due at once. */
  async #advance(state: State): Promise<boolean> {
    const { now } = this.#context;
    // While entries wait for their turn, no further metric is given a form that they would have to wait for.
    const hasEntries = await this.#announcer.announceEntries();
    const wallMs = now();
    const step = await nextStep(this.#context, state.step, wallMs, this.#claim.signal);
    await this.#read(state, step);
    state.step = step;
    const { room } = state.aggregation;
    const hasRoomChanged = room.review(step.timeMs);
    await this.#announceCrowded(room);
    // The next aggregator could not repeat that change, so it has to begin after it.
    if (hasRoomChanged) await this.#snapshot(state);
    const closed = state.aggregation.close(step.timeMs);
    await this.#journal.writeStep(step, closed);
    if (hasEntries) await this.#announce(state.reviewer.review(step.timeMs, now()));
    if (step.timeMs - state.snapshotMs >= (room.hasLeaving ? LEAVING_SNAPSHOT_MS : SNAPSHOT_MS))
      await this.#snapshot(state);
    return step.timeMs < wallMs || closed.reduce((sum, { points }) => sum + points.length, 0) >= MAX_CLOSED_SAMPLES;
  }

  async #read({ aggregation, step: last }: State, step: Step): Promise<void> {
    const { target, settings, metrics, logger } = this.#context;
    const reader = new StepReader(this.#context, [last, step], this.#claim.signal);
    let outOfOrder = 0;
    let overBudget = 0;
    try {
      for await (const records of reader.upTo(step)) {
        for (const record of records) {
          const leftOut = await inTurn(() => feed(aggregation, record, settings.maxDecodedBytes));
          outOfOrder += leftOut.outOfOrder;
          overBudget += leftOut.overBudget;
        }
        if (overBudget > 0) await this.#announceCrowded(aggregation.room);
      }
    } finally {
      await reader.close();
    }
    if (outOfOrder > 0) metrics.dropped.inc({ target: target.name, reason: 'aggregate-out-of-order' }, outOfOrder);
    if (overBudget > 0) metrics.dropped.inc({ target: target.name, reason: 'aggregate-over-budget' }, overBudget);
    if (reader.lostOffsets === 0) return;
    metrics.lostToRetention.inc({ target: target.name }, reader.lostOffsets);
    logger.error({ target: target.name }, 'retention has removed samples before they were aggregated');
  }

  #announceCrowded(room: Room): Promise<void> {
    return this.#announce(new Map(room.unannounced(this.#context.now()).map((key) => [key, { misfit: 'memory' }])));
  }

  async #announce(forms: ReadonlyMap<string, Form>): Promise<void> {
    const { target, logger } = this.#context;
    await this.#announcer.announceForms(forms);
    const raw = [...forms].flatMap(([key, form]) => (isRaw(form) ? { key, ...MISFITS[form.misfit] } : []));
    for (const { key, problem: reason, remedy } of raw.slice(0, MAX_LOGGED)) {
      const [tenant, cluster, job, metric] = metricNameOf(key);
      logger.warn({ target: target.name, tenant, cluster, job, metric, reason, remedy }, 'a metric is sent raw');
    }
  }

  async #snapshot(state: State): Promise<void> {
    state.aggregation.forget(state.step.timeMs);
    await this.#journal.writeSnapshot(state.step, state.aggregation);
    state.snapshotMs = state.step.timeMs;
    await this.#announcer.tidy(state.aggregation);
  }
}
