import { recordOf } from '@tandem/notifier';
import type { LaneOutcome } from '@tandem/rules/merge';
import { countSeriesRead, type RuleWindows } from '@tandem/rules/source';
import {
  groupNameOf,
  hasAlertingRules,
  hasLanePerCluster,
  isEvaluation,
  type PlannedGroup,
  type PlannedRule,
} from '@tandem/rules/groups';
import {
  isRecordingLane,
  type Lane,
  leadingLaneOf,
  type Pass,
  recordingLaneOf,
  slowestOf,
  withoutRecordingLanes,
} from '@tandem/rules/lanes';

import type { Past, RuleOutlook } from '../past/past.ts';
import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import type { ActiveRules } from '../versions/active-rules.ts';
import { MAX_PROBLEM_LENGTH } from './alert-status.ts';
import type { GroupReport, RuleReport } from './rules-report.ts';

/** A group's last evaluation in one merge partition. The lists have an entry for each rule. */
interface LastResult {
  readonly id: string;
  readonly timeMs: number;
  readonly delayMs: number;
  readonly series: readonly number[];
  readonly problems: readonly (string | undefined)[];
}

type LaneResult = Pick<LastResult, 'series' | 'problems'>;

/** The last results of one merge partition. */
export class MergeResults {
  /** A new version of a group replaces the old one's entry. */
  readonly #byName = new Map<string, Omit<LastResult, keyof LaneResult> & { readonly lanes: Map<Lane, LaneResult> }>();
  /** The problems of subqueries since their rule's last evaluation. */
  readonly #problems = new WeakMap<PlannedRule, string>();

  /** Notes the outcomes of some lanes at a tick. Times are Unix ms. */
  note(
    planned: PlannedGroup,
    { timeMs, includes, passOf, position }: CompleteEvaluation,
    evaluated: readonly Pick<LaneOutcome, 'lane' | 'pass' | 'outcomes' | 'steps'>[],
    nowMs: number,
  ): void {
    const { id, rules } = planned;
    for (const { of, outcome } of evaluated.flatMap(({ steps }) => steps))
      if (outcome.problem !== undefined) this.#problems.set(of, outcome.problem);
    if (!isEvaluation(planned, timeMs)) return;
    const known = this.#byName.get(groupNameOf(id));
    const last = known?.id === id ? known : { id, timeMs: -Infinity, delayMs: 0, lanes: new Map<Lane, LaneResult>() };
    for (const key of last.lanes.keys()) {
      const lane = leadingLaneOf(key);
      if (includes(lane) && isPartOf(passOf?.(lane) ?? 'whole', key)) last.lanes.delete(key);
    }
    for (const { lane, pass, outcomes } of evaluated) {
      for (const key of [lane, recordingLaneOf(lane)].filter((each) => isPartOf(pass, each))) {
        const isOwn = (at: number): boolean => (rules[at]?.rule.alerting === undefined) === isRecordingLane(key);
        const series = outcomes.map((outcome, at) => (outcome.ok && isOwn(at) ? outcome.elements.length : 0));
        const problems = rules.map((rule, at) =>
          isOwn(at) ? (outcomes[at]?.problem ?? this.#problems.get(rule)) : undefined,
        );
        // Most tenants have no result in most groups, and take no memory there.
        const isIdle = series.every((count) => count === 0) && problems.every((problem) => problem === undefined);
        if (isIdle) last.lanes.delete(key);
        else last.lanes.set(key, { series, problems });
      }
    }
    if (evaluated.length > 0) for (const rule of rules) this.#problems.delete(rule);
    // A group is as late as its slowest tenant. A cluster that is behind has findings of its own.
    const slowestMs = slowestOf(hasAlertingRules(planned) ? withoutRecordingLanes(position) : position);
    const isShown = timeMs >= last.timeMs && (hasLanePerCluster(planned) || timeMs <= slowestMs);
    this.#byName.set(groupNameOf(id), isShown ? { ...last, timeMs, delayMs: nowMs - timeMs } : last);
  }

  forget({ id }: PlannedGroup): void {
    this.#byName.delete(groupNameOf(id));
  }

  of({ id, rules }: PlannedGroup): LastResult | undefined {
    const result = this.#byName.get(groupNameOf(id));
    if (result?.id !== id || result.timeMs === -Infinity) return undefined;
    const lanes = [...result.lanes.values()];
    const series = rules.map((_, at) => lanes.reduce((sum, lane) => sum + (lane.series[at] ?? 0), 0));
    const problemAt = (at: number): string | undefined =>
      lanes.findLast(({ problems }) => problems[at] !== undefined)?.problems[at];
    return { ...result, series, problems: rules.map((_, at) => problemAt(at)?.slice(0, MAX_PROBLEM_LENGTH)) };
  }
}

/** The results of a lane's alerting rules are kept under its name, and the others under that of its recording lane. */
function isPartOf(pass: Pass, key: Lane): boolean {
  return pass !== (isRecordingLane(key) ? 'provisional' : 'recording');
}

/** Reports how each rule does in the partitions that this instance owns. Those register here while they run. */
export class RuleStatus {
  readonly sources = new Set<{ readonly windows: RuleWindows | undefined }>();
  readonly merges = new Set<{
    readonly results: MergeResults;
    readonly history: RuleWindows | undefined;
    readonly past: Past | undefined;
  }>();
  readonly #rules: ActiveRules;

  constructor(rules: ActiveRules) {
    this.#rules = rules;
  }

  /** It is set in the instance that asks a store. */
  get storeWaits(): Past['storeWaits'] {
    return [...this.merges].find(({ past }) => past?.storeWaits !== undefined)?.past?.storeWaits;
  }

  report(): readonly GroupReport[] {
    const { configured } = this.#rules;
    const seriesIn = countSeriesRead(configured, {
      stream: [...this.sources].flatMap(({ windows }) => windows ?? []),
      history: [...this.merges].flatMap(({ history }) => history ?? []),
    });
    // Only the instance with a group's primary knows until when its new rules lack some of their past.
    const outlooks = new Map([...this.merges].flatMap(({ past }) => past?.outlooks() ?? []));
    return configured.map((planned) => this.#reportGroup(planned, seriesIn, outlooks));
  }

  #reportGroup(
    planned: PlannedGroup,
    seriesIn: ReadonlyMap<PlannedRule, number>,
    outlooks: ReadonlyMap<PlannedRule['rule'], RuleOutlook>,
  ): GroupReport {
    const { name, file, intervalMs, queryOffsetMs, evaluationOffsetMs, limit, passedOver, perCluster } = planned.group;
    const results = [...this.merges].flatMap((merge) => merge.results.of(planned) ?? []);
    const [oldest] = results.toSorted((a, b) => a.timeMs - b.timeMs || b.delayMs - a.delayMs);
    const running = planned.rules.map((own, index): RuleReport => {
      const storeError = this.storeWaits?.errorOf(own);
      const lastError =
        storeError ?? results.map(({ problems }) => problems[index]).find((problem) => problem !== undefined);
      const figures: Figures = {
        ...(lastError === undefined ? { health: oldest ? 'ok' : 'unknown' } : { health: 'err', lastError }),
        seriesIn: seriesIn.get(own) ?? 0,
        seriesOut: results.reduce((sum, { series }) => sum + (series[index] ?? 0), 0),
      };
      const { wholeMs, firesMs } = outlooks.get(own.rule) ?? {};
      return {
        ...reportOf(own.rule, figures),
        ...(storeError !== undefined && { storeError }),
        ...(wholeMs !== undefined && { incompleteUntil: new Date(wholeMs).toISOString() }),
        ...(firesMs !== undefined && own.rule.alerting && { pendingUntil: new Date(firesMs).toISOString() }),
      };
    });
    const skipped = this.#rules.skipped
      .filter(({ group }) => group.file === file && group.name === name)
      .map(({ rule, refusal }) =>
        reportOf(rule, { health: 'err', lastError: refusal.reason, skipped: true, seriesIn: 0, seriesOut: 0 }),
      );
    return {
      name,
      file,
      ...(planned.group.storedAs && { storedAs: planned.group.storedAs }),
      source: this.#sourceOf(planned),
      limit,
      ...(planned.group.tenant !== undefined && { tenant: planned.group.tenant }),
      ...(passedOver !== undefined && { passedOver }),
      ...(evaluationOffsetMs !== 0 && { evaluationOffset: evaluationOffsetMs / 1000 }),
      ...(perCluster && { perCluster: true }),
      interval: intervalMs / 1000,
      queryOffset: queryOffsetMs / 1000,
      ...(oldest && { lastEvaluation: new Date(oldest.timeMs).toISOString(), delay: oldest.delayMs / 1000 }),
      rules: [...running, ...skipped],
    };
  }

  #sourceOf(planned: PlannedGroup): GroupReport['source'] {
    return planned.rules.some(({ rule }) => rule.expression === undefined) ? 'aggregation' : 'rules';
  }
}

type Figures = Pick<RuleReport, 'health' | 'lastError' | 'skipped' | 'seriesIn' | 'seriesOut'>;

/** The state of an alerting rule is not known here, because another instance may evaluate it. */
function reportOf(rule: PlannedRule['rule'], figures: Figures): RuleReport {
  const { record, text: query, line, labels, alerting } = rule;
  const common = { query, ...(line !== undefined && { line }), ...figures };
  if (alerting === undefined) return { type: 'recording', name: record, labels: recordOf(labels), ...common };
  const { name, key, forMs, keepFiringForMs } = alerting;
  return {
    type: 'alerting',
    name,
    key,
    duration: forMs / 1000,
    keepFiringFor: keepFiringForMs / 1000,
    labels: recordOf(alerting.labels),
    annotations: recordOf(alerting.annotations),
    ...common,
    state: 'unknown',
    firing: 0,
    pending: 0,
    alerts: [],
  };
}
