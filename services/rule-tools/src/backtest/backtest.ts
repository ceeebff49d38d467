import type { LogRecord } from '@tandem/log';
import type { Label } from '@tandem/prometheus/series';
import { selectorText } from '@tandem/query-api';
import { decodeDedupedHeaders, isBody } from '@tandem/records';
import { readBody, readerInto, RuleRunner, type Tick } from '@tandem/rollup/offline';
import type { External } from '@tandem/rules/alerts';
import { clusterLabelOf, type PlannedGroup, type PlannedRule, reachOf, ruleNameOf } from '@tandem/rules/groups';
import { planGroups, type RecordingRule, type Refusal, type RuleGroup } from '@tandem/rules/planning';
import { rulesReadBy } from '@tandem/rules/reads';

import { RuleHistory, type RuleResults } from './rule-history.ts';
import { agreesWith, type Supplier, Suppliers } from './suppliers.ts';

const MAX_POINTS = 360;
const MAX_OTHER_TENANTS = 10;

/** Times are Unix ms. */
export interface BacktestOptions {
  /** All groups in their order. Of those that are not tried, only the rules run that the tried ones read. */
  readonly groups: readonly RuleGroup[];
  readonly isTried: (group: RuleGroup) => boolean;
  readonly tenant: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly defaultStepMs: number;
  /** Whether a stream aggregation records a metric. A rule that reads one is refused, as in the service. */
  readonly isAggregated?: (metric: string) => boolean;
  readonly external?: External | undefined;
  readonly maxDecodedBytes: number;
  /** The most episodes or series to list for each rule. */
  readonly listed: number;
  /** Leaves out the results that contradict these labels, and asks who sent the samples of the series that do not. */
  readonly about?: readonly Label[] | undefined;
  /** Later samples do not count for their senders. */
  readonly suppliedToMs?: number;
}

export interface TestedRule extends RuleResults {
  readonly name: string;
  readonly kind: 'alerting' | 'recording';
  readonly file: string;
  readonly group: string;
  readonly line: number;
  /** Why it cannot be computed on the stream. It has not run then. */
  readonly refusal: string | undefined;
  /** Its selectors that no series of the log has matched. */
  readonly unmatched: readonly string[];
  /** How far before an evaluation it depends on samples, through its windows, the rules that it reads and `for`. */
  readonly reachMs: number;
}

export interface BacktestResults {
  readonly rules: readonly TestedRule[];
  /** The samples that the rules have selected. */
  readonly samples: number;
  /** Those of them that came after an evaluation that should have had them. */
  readonly lateSamples: number;
  readonly unreadableRecords: number;
  /** Some of the other tenants that have samples. */
  readonly otherTenants: readonly string[];
  /** It is empty without `about`. */
  readonly suppliers: readonly Supplier[];
  /** The least time between the points of a series. */
  readonly resolutionMs: number;
}

/** Runs rules over the records of `deduped` that it is given, and collects their results. It has no I/O and no clock. */
export class Backtest {
  /** The time from which it needs samples, so that its windows and alerts are right at the start of the range. */
  readonly samplesFromMs: number;
  /** The range of the tenant's samples so far. */
  oldestMs = Infinity;
  newestMs = -Infinity;
  readonly #options: BacktestOptions;
  readonly #runner: RuleRunner;
  readonly #planned: ReadonlyMap<object, PlannedRule>;
  readonly #refusals: ReadonlyMap<RecordingRule, Refusal>;
  readonly #histories: ReadonlyMap<object, RuleHistory>;
  readonly #rulesFromMs: number;
  #resolutionMs = 0;
  /** The ids of the leaves that have selected a series. */
  readonly #matched = new Set<string>();
  readonly #otherTenants = new Set<string>();
  readonly #suppliers: Suppliers | undefined;
  readonly #counts = { samples: 0, lateSamples: 0, unreadableRecords: 0 };
  #evaluatedMs: number | undefined;

  constructor(options: BacktestOptions) {
    const { groups, isTried, fromMs, defaultStepMs, listed, isAggregated = () => false } = options;
    this.#options = options;
    this.#suppliers = options.about && new Suppliers(options.about);
    const tried = groups.filter(isTried).flatMap(({ rules }) => rules);
    const needed = new Set([...tried, ...rulesReadBy(tried.flatMap(expressionsOf), groups)]);
    const running = groups.map(({ perCluster, ...group }) => ({
      ...group,
      // The runner knows no tenants.
      ...(perCluster && { perCluster: { general: clusterLabelOf(perCluster, options.tenant), ofTenants: [] } }),
      rules: group.rules.filter((rule) => needed.has(rule)),
    }));
    const plan = planGroups(
      running.filter(({ rules }) => rules.length > 0),
      { maxWindowMs: Infinity, defaultStepMs, isAggregated },
    );
    this.#runner = new RuleRunner(plan.groups);
    this.#planned = new Map(plan.groups.flatMap(({ rules }) => rules.map((planned) => [planned.rule, planned])));
    this.#refusals = new Map(plan.refused.map(({ rule, refusal }) => [rule, refusal]));
    const resolutionMs = (): number => this.#resolutionMs;
    this.#histories = new Map(tried.map((rule) => [rule, new RuleHistory({ listed, resolutionMs })]));
    const reaches = tried.map((rule) => this.#reachOf(rule));
    const intervalMs = Math.max(0, ...plan.groups.map(({ group }) => group.intervalMs));
    this.#rulesFromMs = fromMs - intervalMs - Math.max(0, ...reaches.map(({ rulesMs }) => rulesMs));
    this.samplesFromMs = this.#rulesFromMs - Math.max(0, ...reaches.map(({ samplesMs }) => samplesMs));
  }

  /** The number of samples that the rules have selected so far. */
  get samples(): number {
    return this.#counts.samples;
  }

  get results(): BacktestResults {
    const { groups, isTried } = this.#options;
    const rules = groups.filter(isTried).flatMap((group) => group.rules.flatMap((rule) => this.#resultOf(rule, group)));
    const suppliers = this.#suppliers?.all ?? [];
    return {
      rules,
      ...this.#counts,
      otherTenants: [...this.#otherTenants].sort(),
      suppliers,
      resolutionMs: this.#resolutionMs,
    };
  }

  /** Takes the samples of a record. Those of one series must come in order. */
  take(record: LogRecord): void {
    const decoded = isBody(record.headers) ? decodeDedupedHeaders(record.headers) : undefined;
    if (decoded?.ok === false) this.#counts.unreadableRecords++;
    const { tenant = '', span, pair } = decoded?.ok === true ? decoded.headers : {};
    if (span === undefined) return;
    if (tenant !== this.#options.tenant) {
      if (this.#otherTenants.size < MAX_OTHER_TENANTS) this.#otherTenants.add(tenant);
      return;
    }
    this.oldestMs = Math.min(this.oldestMs, span.minTimestampMs);
    this.newestMs = Math.max(this.newestMs, span.maxTimestampMs);
    if (span.maxTimestampMs < this.samplesFromMs || span.minTimestampMs > this.#options.toMs) return;
    if (pair !== undefined)
      this.#runner.input.clusters.markSeen(pair.cluster, span.minTimestampMs, span.maxTimestampMs);
    const evaluatedMs = this.#evaluatedMs ?? -Infinity;
    const onSample = (_isAccepted: boolean, _series: number, timeMs: number): void => {
      this.#counts.samples++;
      if (timeMs <= evaluatedMs) this.#counts.lateSamples++;
    };
    const unreadable = (): void => {
      this.#counts.unreadableRecords++;
    };
    const plain = readerInto(this.#runner.input, { cluster: '', onSample, unreadable });
    const reader =
      this.#suppliers?.watching(plain, pair, [this.samplesFromMs, this.#options.suppliedToMs ?? Infinity]) ?? plain;
    if (readBody(record, this.#options.maxDecodedBytes, () => reader) !== undefined) unreadable();
  }

  /**
   * Evaluates up to a time, frees the samples that are no longer needed, and yields the time of each tick.
   *
   * @param knownFromMs the time from which the log has all samples. No rule runs before it.
   */
  *advance(toMs: number, knownFromMs: number): Generator<number, void, void> {
    for (const { leaves } of this.#runner.input.selections()) for (const { id } of leaves) this.#matched.add(id);
    if (this.#evaluatedMs === undefined) {
      const fromMs = Math.max(this.#rulesFromMs, knownFromMs);
      this.#resolutionMs = (this.#options.toMs - Math.max(this.#options.fromMs, knownFromMs)) / MAX_POINTS;
      this.#runner.begin({ fromMs: () => fromMs, stepsFromMs: fromMs, external: this.#options.external });
    }
    this.#evaluatedMs ??= -Infinity;
    const { toMs: lastMs } = this.#options;
    // At the end there are no more samples that a group with a query offset could wait for.
    for (const tick of this.#runner.advance(toMs < lastMs ? toMs : Infinity, lastMs)) {
      if (tick.timeMs >= this.#options.fromMs) this.#note(tick);
      this.#evaluatedMs = Math.max(this.#evaluatedMs, tick.timeMs);
      yield this.#evaluatedMs;
    }
  }

  #note({ group, timeMs, outcomes, steps, alerts }: Tick): void {
    for (const { of, outcome } of steps)
      if (outcome.problem !== undefined) this.#histories.get(of.rule)?.fail(timeMs, outcome.problem);
    const byKey = new Map(alerts?.snapshot.rules.map((rule) => [rule.key, rule.alerts]));
    for (const [index, outcome] of outcomes.entries()) {
      const { rule } = group.rules[index] ?? {};
      const own = rule?.alerting && (byKey.get(rule.alerting.key) ?? []);
      const shown = outcome.ok ? { ...outcome, elements: this.#about(outcome.elements) } : outcome;
      if (rule !== undefined) this.#histories.get(rule)?.add(timeMs, shown, own && this.#about(own));
    }
  }

  #about<Item extends { readonly labels: readonly Label[] }>(items: readonly Item[]): readonly Item[] {
    const { about } = this.#options;
    return about === undefined ? items : items.filter(({ labels }) => agreesWith(labels, about));
  }

  #resultOf(rule: RecordingRule, { file, name: group }: PlannedGroup['group']): readonly TestedRule[] {
    const results = this.#histories.get(rule)?.results;
    if (results === undefined) return [];
    const planned = this.#planned.get(rule);
    const leaves = planned === undefined ? [] : partsOf(planned).flatMap((part) => part.leaves ?? []);
    const recorded = new Set(planned?.historyLeaves?.map(({ program }) => program.metric));
    const unmatched = leaves.filter(
      ({ id, program, listsClusters, isSent }) =>
        listsClusters !== true && isSent !== true && !this.#matched.has(id) && !recorded.has(program.metric),
    );
    const { rulesMs, samplesMs } = this.#reachOf(rule);
    return [
      {
        name: ruleNameOf(rule),
        kind: rule.alerting ? 'alerting' : 'recording',
        file,
        group,
        line: rule.line,
        refusal: this.#refusals.get(rule)?.reason,
        unmatched: [...new Set(unmatched.map(({ program }) => selectorText(program.matchers)))],
        reachMs: rulesMs + samplesMs,
        ...results,
      },
    ];
  }

  /** Returns how long before an evaluation rules must have run, and how long before them there must be samples. */
  #reachOf(rule: RecordingRule): { readonly rulesMs: number; readonly samplesMs: number } {
    const all = [...new Set([rule, ...rulesReadBy(expressionsOf(rule), this.#options.groups)])];
    const parts = all.flatMap((each) => this.#planned.get(each) ?? []).flatMap(partsOf);
    // A window over recorded series adds to the windows of the rules that record them.
    const windowsMs = new Set(parts.map(({ historyLeaves = [] }) => reachOf(historyLeaves)));
    const heldMs = Math.max(...all.map(({ alerting }) => (alerting ? alerting.forMs + alerting.keepFiringForMs : 0)));
    return {
      rulesMs: [...windowsMs].reduce((sum, windowMs) => sum + windowMs, heldMs),
      samplesMs: reachOf(parts.flatMap(({ leaves = [] }) => leaves)),
    };
  }
}

function expressionsOf(rule: RecordingRule): readonly RecordingRule['expression'][] {
  return [rule, ...(rule.alerting?.queries ?? [])].map(({ expression }) => expression);
}

function partsOf(planned: PlannedRule): readonly PlannedRule[] {
  return [planned, ...(planned.subqueries ?? [])];
}
