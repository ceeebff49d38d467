import type { Label } from '@tandem/prometheus/series';
import { type Element, labelsKey } from '@tandem/promql';
import { type Alert, stateOf } from '@tandem/rules/alerts';
import type { RuleOutcome } from '@tandem/rules/evaluate';

/** The time in which an alert was pending or firing without a break. All times are evaluations, Unix ms. */
export interface Episode {
  readonly labels: readonly Label[];
  /** The annotations and the value are those at which it fired, or else the last ones. */
  readonly annotations: readonly Label[];
  readonly value: number;
  readonly activeAtMs: number;
  readonly firedAtMs: number | undefined;
  /** It is unset if the alert is still active at the end. */
  readonly endedAtMs: number | undefined;
}

/** A series of a recording rule. A native histogram stands for its count. */
export interface RecordedSeries {
  readonly labels: readonly Label[];
  readonly min: number;
  readonly max: number;
  readonly last: number;
  /** A long range has only some of its evaluations here. */
  readonly points: readonly (readonly [timeMs: number, value: number])[];
}

export interface RuleResults {
  readonly evaluations: number;
  readonly failures: { readonly count: number; readonly firstMs: number; readonly problem: string } | undefined;
  /** The most series or active alerts of one evaluation. */
  readonly mostAtOnce: number;
  /** The number of episodes, and of those that fired. They include those that are not listed. */
  readonly activated: number;
  readonly fired: number;
  readonly episodes: readonly Episode[];
  readonly series: readonly RecordedSeries[];
}

export interface HistoryLimits {
  /** The most episodes or series to list. */
  readonly listed: number;
  /** Returns the least time between the points of a series, which depends on where the log begins. */
  readonly resolutionMs: () => number;
}

type Writable<T> = { -readonly [Key in keyof T]: T[Key] };

interface OpenSeries extends Writable<RecordedSeries> {
  readonly points: [timeMs: number, value: number][];
}

/** Collects what one rule gives in a backtest. Its size does not grow with the range. */
export class RuleHistory {
  readonly #limits: HistoryLimits;
  readonly #totals = { evaluations: 0, mostAtOnce: 0, activated: 0, fired: 0 };
  #failures: RuleResults['failures'];
  #active = new Map<string, Writable<Episode>>();
  /** The two kinds have a limit each, so that a flapping alert does not hide one that fired. */
  readonly #fired: Episode[] = [];
  readonly #onlyPending: Episode[] = [];
  readonly #series = new Map<string, OpenSeries>();

  constructor(limits: HistoryLimits) {
    this.#limits = limits;
  }

  get results(): RuleResults {
    const all = [...this.#fired, ...this.#onlyPending, ...this.#active.values()];
    const firedFirst = all.sort((a, b) => Number(a.firedAtMs === undefined) - Number(b.firedAtMs === undefined));
    const episodes = firedFirst.slice(0, this.#limits.listed).sort((a, b) => a.activeAtMs - b.activeAtMs);
    return { ...this.#totals, failures: this.#failures, episodes, series: [...this.#series.values()] };
  }

  /** @param alerts those of an alerting rule after the evaluation */
  add(timeMs: number, outcome: RuleOutcome, alerts: readonly Alert[] | undefined): void {
    this.#totals.evaluations++;
    if (outcome.problem !== undefined) this.fail(timeMs, outcome.problem);
    if (alerts !== undefined) this.#addAlerts(timeMs, alerts);
    else if (outcome.ok) this.#addSamples(timeMs, outcome.elements);
  }

  fail(timeMs: number, problem: string): void {
    this.#failures = { firstMs: timeMs, problem, ...this.#failures, count: (this.#failures?.count ?? 0) + 1 };
  }

  #addAlerts(timeMs: number, alerts: readonly Alert[]): void {
    const before = this.#active;
    this.#active = new Map();
    for (const alert of alerts.filter((each) => stateOf(each) !== 'resolved')) {
      const { labels, annotations, value, activeAtMs, firedAtMs } = alert;
      const key = labelsKey(labels);
      const known = before.get(key);
      if (!before.delete(key)) this.#totals.activated++;
      if (firedAtMs !== undefined && known?.firedAtMs === undefined) this.#totals.fired++;
      const current = { labels, annotations, value, activeAtMs, firedAtMs, endedAtMs: undefined };
      this.#active.set(key, known?.firedAtMs === undefined ? current : known);
    }
    this.#totals.mostAtOnce = Math.max(this.#totals.mostAtOnce, this.#active.size);
    for (const episode of before.values()) {
      episode.endedAtMs = timeMs;
      const list = episode.firedAtMs === undefined ? this.#onlyPending : this.#fired;
      if (list.length < this.#limits.listed) list.push(episode);
    }
  }

  #addSamples(timeMs: number, elements: readonly Element[]): void {
    this.#totals.mostAtOnce = Math.max(this.#totals.mostAtOnce, elements.length);
    for (const { labels, value } of elements) {
      const key = labelsKey(labels);
      const number = typeof value === 'number' ? value : value.count;
      if (!this.#series.has(key) && this.#series.size < this.#limits.listed) {
        this.#series.set(key, { labels, min: NaN, max: NaN, last: NaN, points: [] });
      }
      const series = this.#series.get(key);
      if (series === undefined) continue;
      if (number < series.min || Number.isNaN(series.min)) series.min = number;
      if (number > series.max || Number.isNaN(series.max)) series.max = number;
      series.last = number;
      const [lastMs = -Infinity] = series.points.at(-1) ?? [];
      if (timeMs >= lastMs + this.#limits.resolutionMs()) series.points.push([timeMs, number]);
    }
  }
}
