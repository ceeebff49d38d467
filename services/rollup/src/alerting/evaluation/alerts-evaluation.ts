import type { Label } from '@tandem/prometheus/series';

import { labelValue } from '../../engine/grouping.ts';
import { groupBy } from '../../engine/maps.ts';
import type { Alerting } from '../../engine/plan/alerting.ts';
import type { PlannedRule } from '../../engine/plan/planned-group.ts';
import type { Clusters, Inputs, VectorProgram } from '../../engine/plan/program.ts';
import { describeFailures } from '../../engine/results/cluster-shares.ts';
import type { RuleOutcome } from '../../engine/results/merge-stage.ts';
import { EvaluationError, joined } from '../../engine/value.ts';
import type { External } from '../templates/data.ts';
import { Queries } from '../templates/queries.ts';
import { seriesOf } from './alert-series.ts';
import { type Alert, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
import { expandResults, MAX_ALERTS } from './expand-results.ts';
import type { Fates } from './heirs.ts';
import { type Missing, withoutMissing } from './missing-clusters.ts';
import { nextAlerts } from './next-alerts.ts';
import { type Sureness, sureTimesOf } from './sure-results.ts';

/** An error can quote label values of any length. */
const MAX_ERROR_LENGTH = 1000;
const NO_ALERTS: readonly Alert[] = [];
const AT_ONCE = { forMs: 0, keepFiringForMs: 0 };

/** What an evaluation leaves for one lane. */
export interface AlertsOutcome {
  readonly snapshot: Snapshot;
  /** The series of alerts that get stale markers. */
  readonly ended: readonly (readonly Label[])[];
  /** The first failure of each rule's templates. Its alerts have the error in place of the text. */
  readonly templateFailures: readonly { readonly rule: string; readonly problem: string }[];
}

/** A rule's alerts after an evaluation. */
interface Next {
  readonly alerts: readonly Alert[];
  /** If the rule runs for each cluster, the alerts of those in which it has not failed. */
  readonly running?: readonly Alert[];
  readonly error?: string | undefined;
  /** The first failure of a template. */
  readonly problem?: string | undefined;
}

interface EvaluationOptions {
  readonly header: Omit<Snapshot, 'rules'>;
  readonly limit: number;
  readonly external: External;
  readonly fates: Fates;
  /** The alerts of rules that have just been edited, by label key. */
  readonly ofEdited: ReadonlyMap<string, Alert>;
  readonly sureness?: Sureness | undefined;
  readonly missing: Missing | undefined;
  /** Takes the snapshot when the evaluation has finished. */
  readonly keep: (snapshot: Snapshot) => void;
}

/** One evaluation of a group's alerting rules for one lane. */
export class AlertsEvaluation {
  /** The rules that have not run yet, by key. */
  readonly #previous: Map<string, RuleAlerts>;
  readonly #hadRules: boolean;
  readonly #options: EvaluationOptions;
  readonly #rules: RuleAlerts[] = [];
  readonly #ended: (readonly Label[])[] = [];
  readonly #templateFailures: AlertsOutcome['templateFailures'][number][] = [];
  /** Two rules may have the same series. As in Prometheus, what is written first counts. */
  readonly #written = new Set<string>();

  constructor(previous: readonly RuleAlerts[], options: EvaluationOptions) {
    this.#previous = new Map(previous.map((rule) => [rule.key, rule]));
    this.#hadRules = previous.length > 0;
    this.#options = options;
  }

  /** Whether the lane has or had alerts, so that its snapshot must be stored even if it has no series. */
  get isNeeded(): boolean {
    return this.#hadRules || this.#rules.length > 0;
  }

  /** Evaluates a rule, and returns the samples of its alerts. Without inputs, its expression has no results. */
  run(planned: PlannedRule, alerting: Alerting, inputs: Inputs | undefined): RuleOutcome {
    const { name, key, labels } = alerting;
    const before = this.#previous.get(key)?.alerts ?? NO_ALERTS;
    this.#previous.delete(key);
    const {
      alerts,
      running,
      error = '',
      problem,
    } = inputs?.clusters === undefined
      ? this.#next(planned, alerting, inputs, before)
      : this.#nextInEachCluster(planned, alerting, inputs.clusters, before);
    const rule = { name, key, labels, expression: planned.rule.text, error: error.slice(0, MAX_ERROR_LENGTH), alerts };
    const ended = this.#add(rule, before);
    if (error !== '' && running === undefined) return { ok: false, problem: error };
    const written = error === '' ? rule : { labels, alerts: running ?? NO_ALERTS };
    const elements = [...seriesOf(written)].filter(([series]) => this.#isFirst(series)).map(([, element]) => element);
    if (problem !== undefined) this.#templateFailures.push({ rule: name, problem });
    return { ok: true, elements, ended, ...(error !== '' && { problem: error }) };
  }

  /**
   * Ends the rules that did not run, because they have been removed.
   *
   * @param isGone whether the lane is a cluster without any series, whose snapshots end with its alerts
   */
  finish(isGone = false): AlertsOutcome {
    const { header, keep } = this.#options;
    for (const removed of this.#previous.values()) this.#leave(removed);
    const isOver = this.#rules.every(({ alerts }) => alerts.every((alert) => stateOf(alert) === 'resolved'));
    const snapshot = { ...header, isFinal: (header.isFinal || isGone) && isOver, rules: this.#rules };
    keep(snapshot);
    return { snapshot, ended: this.#ended, templateFailures: this.#templateFailures };
  }

  /** The series of an alert that waits for its heir, or has moved there, get no stale markers. */
  #leave(rule: RuleAlerts): void {
    const { header: place, fates } = this.#options;
    const byFate = groupBy(rule.alerts, (alert) =>
      stateOf(alert) === 'resolved' ? 'ends' : fates.fateOf({ place, rule, alert }),
    );
    const ending = byFate.get('ends') ?? NO_ALERTS;
    const resolved = nextAlerts(ending, new Map(), AT_ONCE, place.timeMs);
    this.#add({ ...rule, error: '', alerts: [...(byFate.get('waits') ?? []), ...resolved] }, ending);
  }

  #next(
    planned: PlannedRule,
    rule: Alerting,
    inputs: Inputs | undefined,
    before: readonly Alert[],
    room = MAX_ALERTS,
  ): Next {
    const { header, limit, external, missing } = this.#options;
    const { timeMs } = header;
    try {
      const found = inputs === undefined ? [] : planned.program(inputs);
      if (found.length + before.length === 0) return { alerts: NO_ALERTS };
      const query = inputs === undefined ? () => [] : new Queries(planned, inputs).run;
      const { externalLabels, externalUrl } = external;
      const surroundings = { externalLabels, externalUrl, timeMs, query };
      const { results, problem } = expandResults(rule, found, surroundings, { room, cluster: inputs?.cluster });
      const resultsOf = (branch: VectorProgram): typeof results =>
        expandResults(rule, inputs ? branch(inputs) : [], surroundings, { cluster: inputs?.cluster }).results;
      const { sureness, ofEdited } = this.#options;
      const sureMs = sureTimesOf(planned, sureness?.sureFrom, resultsOf);
      const isFilling = before.length > 0 && planned.reads !== undefined && sureness?.isFilling(planned.reads);
      const next = (own: typeof before, all: typeof results): readonly Alert[] =>
        nextAlerts(own, all, { ...rule, isFilling, ofEdited }, timeMs, sureMs);
      const alerts = missing
        ? withoutMissing({ planned, timeMs, before, results, origins: () => inputs?.origins?.() }, missing, next)
        : next(before, results);
      const active = alerts.filter(({ resolvedAtMs }) => resolvedAtMs === undefined).length;
      if (limit <= 0 || active <= limit) return { alerts, problem };
      return { alerts: NO_ALERTS, error: `exceeded limit of ${limit} with ${active} alerts` };
    } catch (error) {
      if (error instanceof EvaluationError) return { alerts: before, error: error.message };
      throw error;
    }
  }

  /** A failure leaves the alerts of other clusters alone. Those of a cluster that is gone have no results. */
  #nextInEachCluster(planned: PlannedRule, rule: Alerting, { name, inputs }: Clusters, before: readonly Alert[]): Next {
    const byCluster = new Map<string, Alert[]>(Array.from(inputs.keys(), (cluster) => [cluster, []]));
    for (const alert of before) {
      const cluster = labelValue(alert.labels, name);
      if (byCluster.get(cluster)?.push(alert) === undefined) byCluster.set(cluster, [alert]);
    }
    let room = MAX_ALERTS;
    const all = Array.from(byCluster, ([value, own]) => {
      const next = this.#next(planned, rule, inputs.get(value), own, room);
      room -= next.alerts.filter(({ resolvedAtMs }) => resolvedAtMs === undefined).length;
      return { next, error: next.error, cluster: { name, value } };
    });
    return {
      alerts: joined(all.map(({ next }) => next.alerts)),
      running: joined(all.map(({ next, error }) => (error === undefined ? next.alerts : NO_ALERTS))),
      error: describeFailures(all),
      problem: all.find(({ next }) => next.problem !== undefined)?.next.problem,
    };
  }

  /** Adds a rule to the snapshot, and returns the series that it has ended. */
  #add(rule: RuleAlerts, before: readonly Alert[]): readonly (readonly Label[])[] {
    if (rule.alerts.length > 0 || rule.error !== '') this.#rules.push(rule);
    const current = seriesOf(rule);
    const ended = [...seriesOf({ labels: rule.labels, alerts: before })]
      .filter(([series]) => !current.has(series) && this.#isFirst(series))
      .map(([, { labels }]) => labels);
    for (const labels of ended) this.#ended.push(labels);
    return ended;
  }

  #isFirst(series: string): boolean {
    return !this.#written.has(series) && this.#written.add(series).has(series);
  }
}
