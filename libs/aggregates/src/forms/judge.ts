import { Evidence, Timing } from './evidence.ts';
import { findForm, findType, intervalOf, type MetricFacts } from './find-form.ts';
import { type Aggregated, asAggregated, type Form, isRaw } from './form.ts';

export interface Review extends Omit<MetricFacts, 'mayGoByName'> {
  /** Log time, Unix ms. */
  readonly nowMs: number;
  /** Whether a raw series has the labels of one of its aggregates. */
  readonly hasTwin: () => boolean;
}

/** Prometheus sends metadata once a minute. */
const METADATA_WAIT_MS = 75_000;
/** A metric that has not shown its interval by then is too slow. */
const MAX_FIRST_LOOK_MS = 300_000;
const MIN_WINDOW_MS = 60_000;
const SCRAPES_PER_WINDOW = 4;
/** An outage, a backlog or a rollout upsets the timing of samples for less than this. */
const LASTING_MS = 600_000;

/** Decides when one metric changes its form. A store counts a series twice across two changes, so it is slow to. */
export class Judge {
  readonly evidence = new Evidence();
  /** When it last had samples at a review. */
  heardMs = -Infinity;
  #firstReviewMs: number | undefined;
  #windowFromMs = 0;
  /** Another form, which every window since then has called for. */
  #doubt: { readonly form: Form; readonly sinceMs: number } | undefined;

  /** Returns the form that the metric should change to, if any. */
  review(review: Review): Form | undefined {
    const { nowMs, standing } = review;
    if (!this.evidence.timing.isEmpty) this.heardMs = nowMs;
    if (this.heardMs === -Infinity) return undefined;
    if (this.#firstReviewMs === undefined) this.#windowFromMs = this.#firstReviewMs = nowMs;
    const watchedMs = nowMs - this.#firstReviewMs;
    const facts = { mayGoByName: watchedMs >= METADATA_WAIT_MS, ...review };
    if (standing === undefined) return this.#firstForm(facts, review, watchedMs);
    const known = asAggregated(standing);
    const corrected = known && this.#corrected(known, facts);
    if (corrected !== undefined && !isSameForm(corrected, standing)) return corrected;
    if (nowMs - this.#windowFromMs < Math.max(MIN_WINDOW_MS, SCRAPES_PER_WINDOW * (known?.scrapeMs ?? 0)))
      return undefined;
    const found = this.#find(facts, review);
    return found && this.#ifLasting(found, standing, nowMs);
  }

  /** A failover makes two steps of every series uneven, so that finding has to last. The metric is raw meanwhile. */
  #firstForm(facts: MetricFacts, review: Review, watchedMs: number): Form | undefined {
    const { nowMs } = review;
    if (this.#doubt !== undefined && nowMs - this.#windowFromMs < MIN_WINDOW_MS) return undefined;
    const found = this.#find(facts, review);
    if (found === undefined)
      return watchedMs >= MAX_FIRST_LOOK_MS ? (this.#doubt?.form ?? { misfit: 'slow' }) : undefined;
    if (isRaw(found) && found.misfit === 'uneven') {
      this.#doubt ??= { form: found, sinceMs: nowMs };
      if (nowMs - this.#doubt.sinceMs < 2 * MIN_WINDOW_MS) return undefined;
    }
    this.#doubt = undefined;
    return found;
  }

  /** The type and the target's interval need no window. */
  #corrected(known: Aggregated, facts: MetricFacts): Form | undefined {
    const type = findType(facts, this.evidence.movement);
    if (type === undefined || isRaw(type)) return type;
    return { ...type, scrapeMs: known.scrapeMs, intervalMs: intervalOf(known.scrapeMs, facts.minIntervalMs) };
  }

  /** Begins a new window if the last one has shown a form. */
  #find(facts: MetricFacts, { nowMs, hasTwin }: Review): Form | undefined {
    const found = findForm(facts, this.evidence);
    if (found === undefined) return undefined;
    this.evidence.timing = new Timing();
    this.#windowFromMs = nowMs;
    return !isRaw(found) && hasTwin() ? { misfit: 'twin' } : found;
  }

  #ifLasting(found: Form, standing: Form, nowMs: number): Form | undefined {
    if (isSameForm(found, standing)) {
      this.#doubt = undefined;
      return undefined;
    }
    const doubted = this.#doubt?.form;
    // Samples that come now and then look slow in one window and uneven in the next.
    const isAgain = doubted !== undefined && (isSameForm(found, doubted) || (isRaw(found) && isRaw(doubted)));
    if (this.#doubt === undefined || !isAgain) this.#doubt = { form: found, sinceMs: nowMs };
    return nowMs - this.#doubt.sinceMs >= patienceOf(standing, found) ? found : undefined;
  }
}

function patienceOf(standing: Form, found: Form): number {
  if (!isRaw(standing) && !isRaw(found)) return MIN_WINDOW_MS;
  const lackedType = isRaw(standing) && (standing.misfit === 'untyped' || standing.misfit === 'contradicted');
  const isUrgent = isRaw(found) ? found.misfit === 'twin' : lackedType;
  return isUrgent ? 0 : LASTING_MS;
}

function isSameForm(a: Form, b: Form): boolean {
  if (isRaw(a) || isRaw(b)) return isRaw(a) && isRaw(b) && a.misfit === b.misfit;
  return a.kind === b.kind && a.isCertain === b.isCertain && a.scrapeMs === b.scrapeMs && a.intervalMs === b.intervalMs;
}
