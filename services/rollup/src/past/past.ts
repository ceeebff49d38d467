import type { Sureness } from '@tandem/rules/alerts';
import { NoRoomError } from '@tandem/rules/budget';
import type { PlannedGroup, PlannedRule } from '@tandem/rules/groups';
import { UNSEALED_MS } from '@tandem/rules/parts';
import {
  type Certainty,
  exactFrom,
  isLong,
  type RuleReads,
  weakest,
  type Window,
  windowsOf,
} from '@tandem/rules/reads';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import { entryOf } from '@tandem/runtime/maps';

import type { StoredCheckpoint } from '../checkpoint/checkpoint.ts';
import { gapsOf } from '../long-windows/holes.ts';
import { Beginnings, readsIn, windowsBehind } from './beginnings.ts';
import { Filling } from './filling.ts';
import { FirstStart } from './first-start.ts';
import type { FillerOptions } from './log-parts.ts';
import { hasLostNothing, type LogStarts, readLogStarts } from './past-samples.ts';
import { PastSteps, type StepRecord } from './past-steps.ts';
import { RecentFiller } from './recent-filler.ts';
import { StoreWaits } from './store-waits.ts';
import { type Facts, Wholeness } from './wholeness.ts';
import { WindowFiller } from './window-filler.ts';

export interface PastOptions extends Omit<FillerOptions, 'beginnings' | 'firstStart'> {
  readonly partition: number;
  /** The running groups, old versions included, whose primary is this partition. */
  readonly onPrimary: readonly PlannedGroup[];
  readonly supervisor: Supervisor;
  /** When this instance began to run its present rules, Unix ms. */
  readonly loadedAtMs: number;
}

/** A past that did not fit into memory is read again after this long. */
const NO_ROOM_RETRY_MS = 300_000;

interface PastStart {
  readonly checkpoint: StoredCheckpoint;
  /** All versions of the groups. */
  readonly running: readonly PlannedGroup[];
  /** Ends the start itself and the reads for a tick, which a reload must not do. */
  readonly signal: AbortSignal;
}

/** The times to come (Unix ms) from which a rule's windows are whole, and from which all its alerts may fire. */
export interface RuleOutlook {
  readonly wholeMs: number | undefined;
  readonly firesMs: number | undefined;
}

/**
 * Gives the new rules of one merge partition their past, and says what they still lack (see "New rules" in SPEC.md).
 * It works in the background until its signal aborts.
 */
export class Past {
  readonly #options: PastOptions;
  readonly beginnings: Beginnings;
  readonly filling: Filling;
  /** It is set in the partition that asks a store. */
  storeWaits: StoreWaits | undefined;
  readonly #firstStart: FirstStart;
  readonly #logStarts: LogStarts;
  readonly #hasStore: boolean;
  readonly #tenants = new Set<string>();
  /** The new subqueries whose steps have yet to be computed, with how far back memory holds them. */
  readonly #uncomputed = new Map<RuleReads, number>();
  /** By key, since when the steps have been computed, and since when the history has them. */
  readonly #computed = new Map<string, number>();
  #inHistory: ReadonlyMap<string, number> = new Map();
  /** By key, the first tick at which the history had them. */
  readonly #takenMs = new Map<string, number>();
  #steps: StepRecord[] = [];
  /** No window in memory reaches the computed steps after this time. */
  #stepsUntilMs = -Infinity;

  private constructor(
    options: PastOptions,
    beginnings: Beginnings,
    logStarts: LogStarts,
    hasStore: boolean,
    signal: AbortSignal,
  ) {
    this.#options = options;
    this.beginnings = beginnings;
    this.#firstStart = new FirstStart(options.parts.index, beginnings);
    this.#logStarts = logStarts;
    this.#hasStore = hasStore;
    this.filling = new Filling({
      ...options,
      signal,
      beginnings,
      firstStart: this.#firstStart,
      index: options.parts.index,
      hasStore: options.parts.hasStore,
      stepsAt: (timeMs) => new Map([...this.#inHistory].filter(([key]) => (this.#takenMs.get(key) ?? 0) <= timeMs)),
    });
    for (const window of readsIn(options.onPrimary).flatMap(windowsOf)) {
      const reachMs = isLong(window) ? UNSEALED_MS : window.reachMs;
      for (const source of window.sources) {
        const isRecent = (beginnings.of(source) ?? Infinity) + reachMs > options.now();
        if (source.isSubquery && isRecent)
          this.#uncomputed.set(source, Math.max(reachMs, this.#uncomputed.get(source) ?? 0));
      }
    }
  }

  static async start(options: PastOptions, { checkpoint, running, signal }: PastStart): Promise<Past> {
    const access = { ...options, signal };
    const { partition, onPrimary, parts, now } = options;
    const restoring = { ...access, hasStore: async () => parts.index.isLoaded && (await parts.hasStore()) };
    const beginnings = await Beginnings.restore(restoring, checkpoint, running);
    await beginnings.checkFirstStart(restoring);
    const isRecent = (rule: RuleReads): boolean =>
      windowsOf(rule).some((window) =>
        [rule, ...(isLong(window) ? [window] : [])].some(
          (of) => (beginnings.of(of) ?? Infinity) + window.reachMs > now(),
        ),
      );
    const hasRecent = readsIn(onPrimary).some(isRecent);
    const hasStore = hasRecent && (await parts.hasStore());
    const past = new Past(options, beginnings, hasRecent ? await readLogStarts(access) : {}, hasStore, signal);
    if (past.#uncomputed.size > 0) void past.#repeat(() => past.#computeSteps());
    if (partition === 0) await past.#startFillers();
    return past;
  }

  /** They run side by side, so that a month of one tenant's samples holds up nobody's short windows. */
  async #startFillers(): Promise<void> {
    const firstStart = this.#firstStart;
    const options = { ...this.#options, beginnings: this.beginnings, firstStart };
    const { now } = options;
    const filler = new WindowFiller(options);
    const recent = new RecentFiller(options);
    void this.#repeat(() => filler.step());
    if (!firstStart.isOver(now())) {
      void this.#repeat(() => recent.noteAnswers().then(() => recent.lookForTenants()));
      void this.#repeat(() => recent.step());
    }
    const store = (await options.store?.())?.address;
    if (store === undefined) return;
    const failures = [recent.failures, filler.failures];
    this.storeWaits = new StoreWaits({
      store,
      firstStart,
      failures,
      windowsOf: (tenant) => recent.windowsOf(tenant),
      now,
    });
  }

  /** Whether the history must be read again, to get steps that have been computed since. */
  get hasNewSteps(): boolean {
    return this.#computed.size > this.#inHistory.size;
  }

  /** Returns the computed steps for a history that is read for a tick. They must be added before all other samples. */
  takeSteps(timeMs: number): readonly StepRecord[] {
    for (const key of this.#computed.keys()) entryOf(this.#takenMs, key, () => timeMs);
    this.#inHistory = new Map(this.#computed);
    return this.#steps;
  }

  /** Says how far the results of one evaluation can be trusted. */
  sureFor(tenant: string, timeMs: number): Sureness {
    this.#tenants.add(tenant);
    let known: Wholeness | undefined;
    const wholeness = (): Wholeness =>
      (known ??= this.#wholeness(timeMs, { tenant, steps: this.#inHistory, isLogEnough: true }));
    return {
      sureFrom: (rule, expression) => wholeness().certaintyOf(rule, expression).sureMs,
      isFilling: (rule) => wholeness().isFilling(rule),
    };
  }

  /** Returns the outlook of the rules on the primary, for the tenant that has to wait longest. */
  outlooks(): readonly (readonly [PlannedRule['rule'], RuleOutlook])[] {
    const { onPrimary, parts, now } = this.#options;
    const nowMs = now();
    const filled = parts.index.coverage.flatMap(({ tenant }) => tenant ?? []);
    // Tenants differ only by their backfills.
    const tenants = new Set(
      this.#tenants.size === 0
        ? filled
        : Array.from(this.#tenants, (each) => (filled.includes(each) ? each : undefined)),
    );
    const ofAll = ({ isLogEnough }: { readonly isLogEnough: boolean }): ((rule: RuleReads) => Certainty) => {
      const all = (tenants.size === 0 ? [undefined] : [...tenants]).map((tenant) =>
        this.#wholeness(nowMs, { tenant, isLogEnough }),
      );
      return (rule) => weakest(all.map((wholeness) => wholeness.certaintyOf(rule, rule.expression)));
    };
    const ofValues = ofAll({ isLogEnough: false });
    const ofAlerts = ofAll({ isLogEnough: true });
    const afterHoles = this.#afterHoles(nowMs);
    const toCome = (timeMs: number): number | undefined => (timeMs > nowMs ? timeMs : undefined);
    return onPrimary
      .flatMap(({ rules }) => rules)
      .flatMap(({ rule, reads }) => {
        if (reads === undefined) return [];
        const firesMs = rule.alerting && toCome(ofAlerts(reads).sureMs + rule.alerting.forMs);
        return [[rule, { wholeMs: toCome(Math.max(exactFrom(ofValues(reads)), afterHoles(reads))), firesMs }]];
      });
  }

  /** Returns a function that says when the long windows of a rule, and of those that it reads, have passed their holes. */
  #afterHoles(nowMs: number): (rule: RuleReads) => number {
    const { index } = this.#options.parts;
    if (index.holes.length === 0 && index.deletion === undefined) return () => -Infinity;
    // A store fills a hole of all tenants for each of them in turn.
    const named = new Set([...this.#tenants, ...index.coverage.flatMap(({ tenant }) => tenant ?? [])]);
    const known = named.size === 0 ? [undefined] : [...named];
    const passedMs = new Map<string, number>();
    const ofWindow = (window: Window): number =>
      entryOf(passedMs, window.key, () => {
        const gaps = known.flatMap((tenant) => gapsOf(index, window, nowMs - window.reachMs, tenant));
        return gaps.reduce((lastMs, { toMs }) => Math.max(lastMs, toMs + window.reachMs), -Infinity);
      });
    return (rule) => Math.max(...windowsBehind(rule).filter(isLong).map(ofWindow));
  }

  #wholeness(timeMs: number, own: Pick<Facts, 'tenant' | 'steps' | 'isLogEnough'> = {}): Wholeness {
    const { index } = this.#options.parts;
    const facts = { beginnings: this.beginnings, index, logStarts: this.#logStarts, steps: this.#computed };
    const { tenant, isLogEnough = false } = own;
    const first = this.#firstStart;
    const firstWaitOf = (window: Window): number => {
      if (first.isOver(timeMs)) return -Infinity;
      return isLogEnough ? first.alertsWaitUntil(window, tenant, timeMs) : first.awaitedUntil(window, tenant, timeMs);
    };
    const isLogWhole = hasLostNothing(this.#logStarts);
    return new Wholeness({ ...facts, ...own, hasStore: this.#hasStore, isLogWhole, firstWaitOf, timeMs });
  }

  #repeat(step: () => Promise<void>): Promise<void> {
    const { settings, supervisor, now, signal } = this.#options;
    const task = { name: 'past of new rules', problem: 'cannot read the past of new rules, trying again', signal };
    let refusedAtMs = -Infinity;
    return supervisor.repeat(task, { firstMs: 0, intervalMs: settings.tickMs }, async () => {
      if (now() - refusedAtMs < NO_ROOM_RETRY_MS) throw new NoRoomError();
      try {
        await step();
      } catch (error) {
        if (error instanceof NoRoomError) refusedAtMs = now();
        throw error;
      }
    });
  }

  /** Computes the steps up to a subquery's first tick, as far back as memory holds them. */
  async #computeSteps(): Promise<void> {
    const { onPrimary, now } = this.#options;
    if (now() > this.#stepsUntilMs) this.#steps = [];
    const wholeness = this.#wholeness(now());
    const begun = [...this.#uncomputed].filter(([subquery]) => this.beginnings.of(subquery) !== undefined);
    const due = begun.filter(([subquery]) => wholeness.computableSince(subquery) < Infinity);
    if (due.length > 0) {
      const wanted = new Map(due.map(([subquery]) => [subquery.key, wholeness.begunMs(subquery)]));
      const reachMs = Math.max(...due.map(([, ownMs]) => ownMs));
      const range = { fromMs: Math.min(...wanted.values()) - reachMs, toMs: Math.max(...wanted.values()) };
      const records: StepRecord[] = [];
      const steps = await new PastSteps(this.#options, onPrimary, wanted).scan(range);
      await steps.compute(range, (record) => records.push(record));
      this.#steps = [...this.#steps, ...records];
      this.#stepsUntilMs = now() + reachMs + UNSEALED_MS;
      for (const [each] of due) this.#computed.set(each.key, Math.max(range.fromMs, wholeness.computableSince(each)));
    }
    for (const [subquery] of begun) this.#uncomputed.delete(subquery);
  }
}
