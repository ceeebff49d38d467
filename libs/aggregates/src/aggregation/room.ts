import type { Label } from '@tandem/prometheus/series';

import { Judge } from '../forms/judge.ts';
import { LOOKBACK_MS, type Schedule } from '../forms/schedule.ts';
import { metricNameOf } from '../forms/version.ts';
import { CrowdedReport, type ShowOverBudget } from './crowded-report.ts';
import type { Metric } from './metric.ts';
import { METRIC_BYTES, OUTPUT_BYTES, SERIES_BYTES } from './sizes.ts';
import type { Keeping, Tenant } from './tenant.ts';

interface MemoryAccount {
  hold(bytes: number, largestBytes: number): void;
  mustGiveWay(): boolean;
  close(): void;
}

/** What an aggregation needs of the process' budget. */
interface MemoryBudget {
  readonly limitBytes: number;
  hasRoomFor(bytes: number): boolean;
  open(): MemoryAccount;
}

/** A metric that is `out` gets no further series. One that is `on-trial` is still raw, but has them all again. */
interface Crowded {
  readonly phase: 'out' | 'on-trial';
  /** Whether an earlier owner has put it out. The series that have grown may have ended since. */
  readonly isInherited?: boolean;
  /** Log time, Unix ms. The next review sets it. */
  sinceMs?: number;
}

const OUT_MS = 180_000;
/** Under pressure a series is remembered for this long, so a metric with churn shows its full size. */
const TRIAL_MS = LOOKBACK_MS;
/**
 * A metric that is out keeps its series until their aggregates have ended. It counts with this share meanwhile, so that
 * the next few series of another metric do not push that one out too.
 */
const LEAVING_SHARE = 0.85;
/** Meanwhile, only a metric that grows by this factor gives way too, as `_sum` does after `_bucket`. */
const GROWTH = 1.1;
/** The metrics are measured again whenever new series may have taken this share of the budget. */
const UNMEASURED_SHARE = 0.005;
/** When memory is short, a tenant gets no further metrics if their mere number takes this share. */
const NAMES_SHARE = 0.05;
/** When memory is short, ended series are forgotten early if the aggregation takes this share. */
const CHURN_SHARE = 0.25;

/** Keeps one target's aggregation within the memory budget (see "Aggregates" in forward's README). */
export class Room {
  readonly #schedule: Schedule;
  readonly #budget: MemoryBudget;
  readonly #account: MemoryAccount;
  readonly #report: CrowdedReport;
  /** By the key of the metric. */
  readonly #crowded = new Map<string, Crowded>();
  #tenants: ReadonlyMap<string, Tenant> = new Map();
  /** The size of each metric when the first one began to leave. */
  readonly #usualBytes = new WeakMap<Metric, number>();
  #bytes = 0;
  #unmeasuredBytes = 0;
  #hasLeaving = false;
  #hasChanged = false;

  constructor(schedule: Schedule, budget: MemoryBudget, show: ShowOverBudget) {
    this.#schedule = schedule;
    this.#budget = budget;
    this.#account = budget.open();
    this.#report = new CrowdedReport(show);
    for (const key of schedule.forms.keys())
      if (schedule.crowdedOutMs(key) !== undefined) this.#crowded.set(key, { phase: 'out', isInherited: true });
  }

  /** Whether a metric that is out still has series. */
  get hasLeaving(): boolean {
    return this.#hasLeaving;
  }

  /** The keys of the metrics that have given way, and are known to have samples. */
  get shown(): readonly string[] {
    return [...this.#crowded.keys()].filter((key) => this.#report.has(key));
  }

  /** Turns to an aggregation, which replaces any earlier one. */
  watch(tenants: ReadonlyMap<string, Tenant>): void {
    this.#tenants = tenants;
  }

  /** Checks whether the aggregation is larger than this budget would ever have let it grow. */
  isFarOver(): boolean {
    this.#measure();
    return this.#bytes * LEAVING_SHARE > this.#budget.limitBytes;
  }

  isCrowdedOut(key: string): boolean {
    return this.#crowded.has(key);
  }

  /** Returns the keys of the metrics that must be announced as raw, and may be at a time. */
  unannounced(wallMs: number): readonly string[] {
    const schedule = this.#schedule;
    return [...this.#crowded.keys()].filter(
      (key) => schedule.crowdedOutMs(key) === undefined && schedule.mayGoRaw(key, wallMs),
    );
  }

  /** Decides whether a metric gets one more series. */
  admits(tenant: Tenant, key: string, labels: readonly Label[]): boolean {
    if (this.#unmeasuredBytes > UNMEASURED_SHARE * this.#budget.limitBytes) this.#makeRoom();
    if (this.#isOut(key)) {
      this.#report.note(key, this.#crowded.get(key)?.isInherited === true ? undefined : labels);
      return false;
    }
    // A metric without a form is sent raw, so it loses nothing by not being watched.
    if (!tenant.metrics.has(key) && !this.#schedule.forms.has(key) && this.#hasTooManyNames(tenant)) {
      this.#report.note(JSON.stringify([tenant.name, metricNameOf(key)[1], '', '']), labels);
      return false;
    }
    this.#unmeasuredBytes += SERIES_BYTES + OUTPUT_BYTES;
    return true;
  }

  /**
   * Lets metrics give way and return at a log time. Returns whether any has gained or lost its room since the last call.
   * That depends on the rest of the process, so repeating the same steps would not give the same results.
   */
  review(nowMs: number): boolean {
    this.#makeRoom();
    for (const [key, crowded] of this.#crowded) {
      const passedMs = Math.abs(nowMs - (crowded.sinceMs ??= nowMs));
      if (crowded.phase === 'on-trial' && passedMs >= TRIAL_MS) this.#crowded.delete(key);
      else if (crowded.phase === 'out' && passedMs >= OUT_MS && this.#budget.hasRoomFor(0)) this.#beginTrial(key);
    }
    this.#report.update((key) => {
      const [tenant, , , name] = metricNameOf(key);
      return name === '' ? this.#hasTooManyNames(this.#tenants.get(tenant)) : this.#crowded.has(key);
    });
    const hasChanged = this.#hasChanged;
    this.#hasChanged = false;
    return hasChanged;
  }

  keepingOf(metric: Metric): Keeping {
    if (this.#isOut(metric.key)) return 'taken';
    const isShort = this.#bytes > CHURN_SHARE * this.#budget.limitBytes && !this.#budget.hasRoomFor(0);
    return isShort && !this.#hasLeaving && isMostlyEnded(metric) ? 'recent' : 'all';
  }

  close(): void {
    this.#account.close();
    this.#report.update(() => false);
  }

  #isOut(key: string): boolean {
    return this.#crowded.get(key)?.phase === 'out';
  }

  #hasTooManyNames(tenant: Tenant | undefined): boolean {
    const bytes = (tenant?.metrics.size ?? 0) * METRIC_BYTES;
    return bytes > NAMES_SHARE * this.#budget.limitBytes && !this.#budget.hasRoomFor(0);
  }

  #makeRoom(): void {
    for (let metric = this.#nextToGo(); metric !== undefined; metric = this.#nextToGo()) {
      if (!this.#hasLeaving) for (const each of this.#metrics()) this.#usualBytes.set(each, each.bytes);
      this.#putOut(metric);
    }
  }

  #nextToGo(): Metric | undefined {
    this.#measure();
    if (this.#budget.hasRoomFor(0)) return undefined;
    const onTrial = this.#largest(({ key }) => this.#crowded.has(key));
    if (onTrial !== undefined || !this.#account.mustGiveWay()) return onTrial;
    return this.#largest((metric) => !this.#hasLeaving || metric.bytes > GROWTH * (this.#usualBytes.get(metric) ?? 0));
  }

  #largest(mayGo: (metric: Metric) => boolean): Metric | undefined {
    let largest: Metric | undefined;
    for (const metric of this.#metrics())
      if (metric.bytes > (largest?.bytes ?? 0) && !this.#isOut(metric.key) && mayGo(metric)) largest = metric;
    return largest;
  }

  *#metrics(): Generator<Metric, void, void> {
    for (const { metrics } of this.#tenants.values()) yield* metrics.values();
  }

  /** Tells the budget what is held. */
  #measure(): void {
    let stayingBytes = 0;
    let leavingBytes = 0;
    let largestBytes = 0;
    for (const { key, bytes } of this.#metrics()) {
      if (this.#isOut(key)) leavingBytes += bytes;
      else {
        stayingBytes += bytes;
        largestBytes = Math.max(largestBytes, bytes);
      }
    }
    this.#bytes = stayingBytes + LEAVING_SHARE * leavingBytes;
    this.#unmeasuredBytes = 0;
    this.#hasLeaving = leavingBytes > 0;
    this.#account.hold(this.#bytes, largestBytes);
  }

  #putOut({ key, outputs }: Metric): void {
    this.#crowded.set(key, { phase: 'out' });
    this.#hasChanged = true;
    for (const { labels } of outputs.values()) this.#report.note(key, labels);
  }

  #beginTrial(key: string): void {
    const tenant = this.#tenants.get(metricNameOf(key)[0]);
    const metric = tenant?.metrics.get(key);
    if (metric !== undefined) metric.judge = new Judge();
    tenant?.lookAgain();
    this.#crowded.set(key, { phase: 'on-trial' });
    this.#hasChanged = true;
  }
}

function isMostlyEnded({ outputs, cluster }: Metric): boolean {
  let surplus = 0;
  for (const { members } of outputs.values())
    for (const { timeMs } of members) surplus += timeMs < cluster.newestMs - LOOKBACK_MS ? 1 : -1;
  return surplus > 0;
}
