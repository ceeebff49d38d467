import { type TargetRecord, TargetWatch, type WatchedTargets } from './target-watch.ts';

/** A change to a cluster's fill, which applies from its record on. */
export interface FillStep {
  /** `open` starts a new term, `extend` adds targets to the current term, and `close` ends the fill. */
  readonly kind: 'open' | 'extend' | 'close';
  /** Offset of the record of the elected replica at which it was decided. */
  readonly offset: number;
  /** Log time of that record, Unix ms. */
  readonly atMs: number;
  readonly epoch: number;
  readonly elected: string;
  /** The replica that supplies the samples. */
  readonly standby: string;
  /** Hashes of the targets it adds. */
  readonly targets: readonly string[];
}

/** A record of the elected replica, at which the fill may change. */
export interface FillInput {
  readonly offset: number;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
  readonly epoch: number;
  readonly elected: string;
  /** Whether it reports a target down. */
  readonly reportsDown: boolean;
  /** Whether fills are enabled and no seam is open. */
  readonly mayFill: boolean;
}

/** The stored state of a {@link FillPlan}. */
export interface FillPlanState {
  readonly replicas: readonly WatchedTargets[];
  /** Log time up to which the look-back budget is spent, Unix ms, or `null` if it is unused. */
  readonly spentUntilMs: number | null;
}

/** A fill starts a new term after this much log time, which limits how far back a restart has to read. */
export const FILL_TERM_MS = 300_000;
/** The budget allows one look-back per this much log time. */
const LOOK_BACK_MS = 30_000;
/** The budget allows a burst of this many look-backs. */
const LOOK_BACKS_AT_ONCE = 4;

interface OpenFill {
  readonly openedAtMs: number;
  readonly standby: string;
  readonly targets: Set<string>;
}

/** Decides from record headers which targets of a cluster are filled from which standby (SPEC.md, "Fills"). */
export class FillPlan {
  readonly #watch: TargetWatch;
  #spentUntilMs = -Infinity;
  #open: OpenFill | undefined;

  constructor(state?: FillPlanState, steps: readonly FillStep[] = []) {
    this.#watch = TargetWatch.restore(state?.replicas ?? []);
    this.#spentUntilMs = state?.spentUntilMs ?? -Infinity;
    for (const step of steps) this.#apply(step);
  }

  get open():
    { readonly standby: string; readonly openedAtMs: number; readonly targets: ReadonlySet<string> } | undefined {
    return this.#open;
  }

  /** Observes a record of any replica. Returns the number of down reports that exceeded the limit. */
  observe(record: TargetRecord): number {
    return this.#watch.observe(record);
  }

  /** Ends the fill because another replica was elected. */
  ended(): void {
    this.#open = undefined;
  }

  /** Returns the change that a record of the elected replica causes. Call `observe` first. */
  decide(input: FillInput): FillStep | undefined {
    const kind = this.#open === undefined ? this.#opening(input) : this.#change(this.#open, input);
    if (kind === undefined) return undefined;
    const { offset, timestampMs, epoch, elected } = input;
    const step: FillStep = { ...kind, offset, atMs: timestampMs, epoch, elected };
    this.#apply(step);
    return step;
  }

  /** Returns the state to store along with the steps of the open fill. */
  snapshot(): FillPlanState {
    const spentUntilMs = this.#spentUntilMs === -Infinity ? null : this.#spentUntilMs;
    return { replicas: this.#watch.snapshot(), spentUntilMs };
  }

  #opening({ elected, timestampMs, reportsDown, mayFill }: FillInput): StepKind | undefined {
    if (!reportsDown || !mayFill) return undefined;
    for (const standby of this.#watch.standbys(elected, timestampMs)) {
      const targets = this.#watch.downOnlyFor(elected, standby);
      if (targets.length === 0) continue;
      return this.#tryAcquireLookBack(timestampMs) ? { kind: 'open', standby, targets } : undefined;
    }
    return undefined;
  }

  #change({ standby, targets, openedAtMs }: OpenFill, input: FillInput): StepKind | undefined {
    const { elected, timestampMs, reportsDown, mayFill } = input;
    if (!mayFill || !this.#isNeeded(standby, targets, input)) {
      // The record that shows these targets up again may report other targets down.
      return this.#opening(input) ?? { kind: 'close', standby, targets: [] };
    }
    if (timestampMs >= openedAtMs + FILL_TERM_MS) {
      return { kind: 'open', standby, targets: this.#watch.downOnlyFor(elected, standby) };
    }
    if (!reportsDown) return undefined;
    const more = this.#watch.downOnlyFor(elected, standby).filter((target) => !targets.has(target));
    return more.length > 0 && this.#tryAcquireLookBack(timestampMs)
      ? { kind: 'extend', standby, targets: more }
      : undefined;
  }

  #isNeeded(standby: string, targets: ReadonlySet<string>, { elected, timestampMs }: FillInput): boolean {
    if (!this.#watch.canFill(standby, elected, timestampMs)) return false;
    for (const target of targets) {
      if (this.#watch.isDown(elected, target) && !this.#watch.isDown(standby, target)) return true;
    }
    return false;
  }

  /** Takes one look-back from the budget, which limits how much of the log is re-read. */
  #tryAcquireLookBack(nowMs: number): boolean {
    if (this.#spentUntilMs - nowMs > (LOOK_BACKS_AT_ONCE - 1) * LOOK_BACK_MS) return false;
    this.#spentUntilMs = Math.max(this.#spentUntilMs, nowMs) + LOOK_BACK_MS;
    return true;
  }

  #apply({ kind, atMs, standby, targets }: FillStep): void {
    if (kind === 'close') this.#open = undefined;
    else if (kind === 'open') {
      this.#open = { openedAtMs: atMs, standby, targets: new Set(targets) };
    } else for (const target of targets) this.#open?.targets.add(target);
  }
}

type StepKind = Pick<FillStep, 'kind' | 'standby' | 'targets'>;
