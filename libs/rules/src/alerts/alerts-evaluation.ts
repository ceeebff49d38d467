import { clusterOfSeries, type Label } from '@tandem/prometheus/series';
import { EvaluationError, joined } from '@tandem/promql';

import { describeFailures } from '../evaluate/cluster-shares.ts';
import type { RuleOutcome } from '../evaluate/merge-stage.ts';
import type { Alerting } from '../plan/alerting.ts';
import type { Lack } from '../plan/losses.ts';
import { groupNameOf, type PlannedRule } from '../plan/planned-group.ts';
import type { Clusters, Inputs, VectorProgram } from '../plan/program.ts';
import type { External } from '../templates/data.ts';
import { Queries } from '../templates/queries.ts';
import { type Alert, isActive, keyOf, type RuleAlerts, type Snapshot, stateOf } from './alert.ts';
import type { AlertRoom, RefusedAlerts, WantedAlert } from './alert-room.ts';
import { seriesOf } from './alert-series.ts';
import { expandResults, MAX_ALERTS } from './expand-results.ts';
import type { Fate, Fates, Heir } from './heirs.ts';
import { keyOfLost, OFFERED } from './inherit-alerts.ts';
import { despiteLoss } from './lost-samples.ts';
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
  /** The version that is evaluated. A group that is gone has none. */
  readonly groupId: string | undefined;
  /** The alerts that any rule with their result goes on with, by label key. */
  readonly offers: ReadonlyMap<string, Alert>;
  readonly sureness?: Sureness | undefined;
  readonly missing: Missing | undefined;
  /** Without it, memory has no limit. */
  readonly memory: AlertRoom | undefined;
  readonly clusterLabel: string;
  /** Takes the snapshot when the evaluation has finished. */
  readonly keep: (snapshot: Snapshot, refused: readonly RefusedAlerts[]) => void;
}

/** One evaluation of a group's alerting rules for one lane. */
export class AlertsEvaluation {
  /** The rules that have not run yet, by key. */
  readonly #previous: Map<string, RuleAlerts>;
  readonly #hadRules: boolean;
  readonly #options: EvaluationOptions;
  readonly #rules: RuleAlerts[] = [];
  readonly #refused: RefusedAlerts[] = [];
  readonly #ended: (readonly Label[])[] = [];
  readonly #templateFailures: AlertsOutcome['templateFailures'][number][] = [];
  /** Two rules may have the same series. As in Prometheus, what is written first counts. */
  readonly #written = new Set<string>();

  constructor(previous: readonly RuleAlerts[], options: EvaluationOptions) {
    this.#previous = new Map(previous.map((rule) => [rule.key, rule]));
    this.#previous.delete(OFFERED);
    this.#hadRules = previous.length > 0;
    this.#options = options;
  }

  /** Whether the lane has or had alerts, so that its snapshot must be stored even if it has no series. */
  get isNeeded(): boolean {
    return this.#hadRules || this.#rules.length > 0;
  }

  /** Evaluates a rule, and returns the samples of its alerts. Without inputs, its expression has no results. */
  run(planned: PlannedRule, alerting: Alerting, inputs: Inputs | undefined, lack?: Lack): RuleOutcome {
    const { name, key, labels } = alerting;
    const last = this.#previous.get(key);
    this.#previous.delete(key);
    const before = (last?.alerts ?? NO_ALERTS).concat(this.#takeBackKept(key));
    const {
      alerts,
      running,
      error = '',
      problem,
    } = inputs?.clusters === undefined
      ? this.#next(planned, alerting, inputs, before, lack)
      : this.#nextInEachCluster(planned, alerting, inputs.clusters, before, lack);
    const expression = planned.rule.text;
    const isEdited = last !== undefined && last.expression !== expression;
    const lost = isEdited && error === '' ? this.#setAsideLost(last, alerts) : NO_ALERTS;
    const own = without(alerts, lost);
    const rule = { name, key, labels, expression, error: error.slice(0, MAX_ERROR_LENGTH), alerts: own };
    const ended = this.#add(rule, [...this.#offersTakenBy(own), ...without(before, lost)]);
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
    const removed = [...this.#previous.values()];
    const current = removed.length === 0 ? [] : this.#rules.flatMap(({ alerts }) => alerts.filter(isActive));
    const currentKeys = new Set(current.map(keyOf));
    for (const rule of removed) this.#leave(rule, currentKeys);
    const isOver = this.#rules.every(({ alerts }) => alerts.every((alert) => stateOf(alert) === 'resolved'));
    const snapshot = { ...header, isFinal: (header.isFinal || isGone) && isOver, rules: this.#rules };
    keep(snapshot, this.#refused);
    return { snapshot, ended: this.#ended, templateFailures: this.#templateFailures };
  }

  /**
   * Finds the alerts that an edited rule no longer yields although another rule may, and returns them. They are from
   * now on those of a removed rule.
   */
  #setAsideLost(last: RuleAlerts, next: readonly Alert[]): readonly Alert[] {
    const { header: place, fates, groupId } = this.#options;
    const isOther = ({ planned, alerting }: Heir): boolean =>
      alerting.key !== last.key || groupNameOf(planned.id) !== groupNameOf(groupId ?? '');
    const gone = without(last.alerts.filter(isActive), next.filter(isActive)).filter((alert) =>
      fates.heirsOf({ place, rule: last, alert }).some(isOther),
    );
    const kept = next.filter(
      (alert) => isKept(alert) && fates.fateOf({ place, rule: last, alert }, groupId) !== 'ends',
    );
    const lost = [...gone, ...kept];
    if (lost.length === 0) return NO_ALERTS;
    const key = keyOfLost(last);
    const earlier = without(this.#previous.get(key)?.alerts ?? NO_ALERTS, lost);
    this.#previous.set(key, { ...last, key, alerts: [...earlier, ...lost] });
    return lost;
  }

  /** Returns the alerts that a rule has set aside while it kept them firing, and that no heir has taken. */
  #takeBackKept(key: string): readonly Alert[] {
    const { header: place, fates, groupId } = this.#options;
    const taken: Alert[] = [];
    for (const rule of this.#previous.values()) {
      if (!rule.alerts.some(isKept) || rule.key !== keyOfLost({ ...rule, key })) continue;
      const own = rule.alerts.filter(
        (alert) => isKept(alert) && fates.fateOf({ place, rule, alert }, groupId) === 'ends',
      );
      this.#previous.set(rule.key, { ...rule, alerts: without(rule.alerts, own) });
      taken.push(...own);
    }
    return taken;
  }

  /** Returns the offered alerts that a rule goes on with, as they were. One that fires now ends its pending series. */
  #offersTakenBy(alerts: readonly Alert[]): readonly Alert[] {
    const { offers } = this.#options;
    return offers.size === 0 ? NO_ALERTS : alerts.filter(isActive).flatMap((alert) => offers.get(keyOf(alert)) ?? []);
  }

  /**
   * The series of an alert that waits for its heirs, or has moved to one, get no stale markers.
   *
   * @param current the label keys of the active alerts of the rules that have run
   */
  #leave(rule: RuleAlerts, current: ReadonlySet<string>): void {
    const { header: place, fates, groupId } = this.#options;
    const byFate = Map.groupBy(rule.alerts, (alert): Fate => {
      if (!isActive(alert)) return 'ends';
      return current.has(keyOf(alert)) ? 'moved' : fates.fateOf({ place, rule, alert }, groupId);
    });
    const ending = byFate.get('ends') ?? NO_ALERTS;
    const resolved = nextAlerts(ending, new Map(), AT_ONCE, place.timeMs);
    this.#add({ ...rule, error: '', alerts: [...(byFate.get('waits') ?? []), ...resolved] }, ending);
  }

  #next(
    planned: PlannedRule,
    rule: Alerting,
    inputs: Inputs | undefined,
    before: readonly Alert[],
    lack: Lack | undefined,
    room = MAX_ALERTS,
  ): Next {
    if (lack?.of === 'samples') return { alerts: before };
    const { header, limit, external, missing } = this.#options;
    const { timeMs } = header;
    try {
      const found = inputs === undefined ? [] : planned.program(inputs);
      if (found.length + before.length === 0) return { alerts: NO_ALERTS };
      // Expanding the templates of too many results would already fill the heap.
      const tooMany = found.length > before.length ? this.#refuse(rule, inputs, found, before) : undefined;
      if (tooMany !== undefined) return { alerts: before, error: tooMany };
      const query = inputs === undefined ? () => [] : new Queries(planned, inputs).run;
      const { externalLabels, externalUrl } = external;
      const surroundings = { externalLabels, externalUrl, timeMs, query };
      const { results, problem } = expandResults(rule, found, surroundings, { room, cluster: inputs?.cluster });
      const resultsOf = (branch: VectorProgram): typeof results =>
        expandResults(rule, inputs ? branch(inputs) : [], surroundings, { cluster: inputs?.cluster }).results;
      const { sureness, offers } = this.#options;
      const sureMs = sureTimesOf(planned, sureness?.sureFrom, resultsOf);
      const isFilling = before.length > 0 && planned.reads !== undefined && sureness?.isFilling(planned.reads);
      const next = despiteLoss(planned, { lack, timeMs, resultsOf }, (own, all) =>
        nextAlerts(own, all, { ...rule, isFilling, offers }, timeMs, sureMs),
      );
      const alerts = missing
        ? withoutMissing({ planned, timeMs, before, results, origins: () => inputs?.origins?.() }, missing, next)
        : next(before, results);
      const active = alerts.filter(({ resolvedAtMs }) => resolvedAtMs === undefined).length;
      if (limit <= 0 || active <= limit) return { problem, ...this.#admit(rule, inputs, alerts, before) };
      return { alerts: NO_ALERTS, error: `exceeded limit of ${limit} with ${active} alerts` };
    } catch (error) {
      if (error instanceof EvaluationError) return { alerts: before, error: error.message };
      throw error;
    }
  }

  /** If new alerts do not fit beside the old ones, those still follow their results. Otherwise they would never make room. */
  #admit(rule: Alerting, inputs: Inputs | undefined, alerts: readonly Alert[], before: readonly Alert[]): Next {
    const added = without(alerts, before);
    if (added.length === 0) return { alerts };
    const error = this.#refuse(rule, inputs, alerts, before);
    if (error !== undefined) return { alerts: without(alerts, added), error };
    this.#options.memory?.replace(before, alerts);
    return { alerts };
  }

  /** Returns the rule's error if there is no memory for some alerts, and notes it for the report. */
  #refuse(
    { name }: Alerting,
    inputs: Inputs | undefined,
    wanted: readonly WantedAlert[],
    held: readonly Alert[],
  ): string | undefined {
    const { memory, header, clusterLabel } = this.#options;
    const refusal = memory?.refusalOf(wanted, held, clusterLabel);
    if (refusal === undefined) return undefined;
    this.#refused.push({ ...refusal, name, tenant: header.tenant, cluster: inputs?.cluster?.name ?? refusal.cluster });
    return refusal.problem;
  }

  /** A failure leaves the alerts of other clusters alone. Those of a cluster that is gone have no results. */
  #nextInEachCluster(
    planned: PlannedRule,
    rule: Alerting,
    { name, inputs }: Clusters,
    before: readonly Alert[],
    lack: Lack | undefined,
  ): Next {
    const byCluster = new Map<string, Alert[]>(Array.from(inputs.keys(), (cluster) => [cluster, []]));
    for (const alert of before) {
      const cluster = clusterOfSeries(alert.labels, name);
      if (byCluster.get(cluster)?.push(alert) === undefined) byCluster.set(cluster, [alert]);
    }
    let room = MAX_ALERTS;
    const all = Array.from(byCluster, ([value, own]) => {
      const next = this.#next(planned, rule, inputs.get(value), own, lack, room);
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

/** Whether an alert has no result, and fires only because of `keep_firing_for`. */
function isKept({ keepFiringSinceMs }: Alert): boolean {
  return keepFiringSinceMs !== undefined;
}

/** Leaves out the alerts that have the labels of some others. */
function without(alerts: readonly Alert[], others: readonly Alert[]): readonly Alert[] {
  if (others.length === 0) return alerts;
  const keys = new Set(others.map(keyOf));
  return alerts.filter((alert) => !keys.has(keyOf(alert)));
}
