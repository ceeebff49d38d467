import { metricOf, type Selector } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { withStepsOfBorrowed } from './borrowed-rules.ts';
import {
  collectSelectors,
  isAlerting,
  isSubqueryMetric,
  mayRecord,
  metricsOf,
  type RecordingRule,
  type RuleGroup,
} from './rule.ts';
import { expandSubqueries, shortestOffsetsOf, type StepOptions, type SubqueryRule } from './subqueries.ts';

/** A recording rule or the hidden rule of a subquery. */
export interface RuleNode {
  /** The rule without subqueries. */
  readonly rule: RecordingRule | SubqueryRule;
  /** The rule as it was written. For a subquery it is the enclosing rule. */
  readonly written: RecordingRule;
  readonly group: RuleGroup;
  /** Rules that run at the same time run in this order. */
  readonly order: number;
  readonly intervalMs: number;
  readonly offsetMs: number;
}

/** Where the series of a selector come from. */
export interface Reading {
  /** The rules whose output it may select. */
  readonly sources: readonly RuleNode[];
  /** Whether it reads them from the history. Otherwise they are inlined, or left out if it reads the stream. */
  readonly fromHistory: boolean;
  /** Whether it selects series of the stream that none of those rules could record, by their name or `alertname`. */
  readonly fromStream: boolean;
}

/** Inlining grows exponentially along rules that each read the one before several times. */
const MAX_INLINED = 10_000;

const ONLY_STREAM: Reading = { sources: [], fromHistory: false, fromStream: true };

/** Knows which rules read which, judging by metric names and by the labels whose values are fixed. */
export class RuleGraph {
  readonly nodes: readonly RuleNode[];
  readonly #byMetric = new Map<string, RuleNode[]>();
  readonly #readings = new Map<Selector, Reading>();
  readonly #isInCycle = new Map<RuleNode, boolean>();
  readonly #readsHistory = new Set<RuleNode>();
  readonly #inHistory = new Set<RuleNode>();
  /** How many expressions are inlined into each rule, directly or not. */
  readonly #inlined = new Map<RuleNode, number>();

  /** @param defaultStepMs the step of subqueries that have none */
  constructor(groups: readonly RuleGroup[], defaultStepMs: number) {
    const borrowed = groups.filter(({ isBorrowed }) => isBorrowed);
    const rules = groups.flatMap((group) => group.rules.flatMap(withQueries).map((written) => ({ written, group })));
    const steps = { defaultStepMs, shortestOffsets: shortestOffsetsOf(rules, defaultStepMs) };
    this.nodes = rules
      .flatMap(({ written, group }) => nodesOf(written, group, steps, borrowed))
      .map((node, order) => ({ ...node, order }));
    for (const node of this.nodes) {
      for (const metric of metricsOf(node.rule)) entryOf(this.#byMetric, metric, () => []).push(node);
    }
    for (const node of this.nodes) {
      for (const selector of collectSelectors(node.rule.expression)) this.#connect(node, selector);
    }
  }

  readingOf(selector: Selector): Reading {
    return this.#readings.get(selector) ?? ONLY_STREAM;
  }

  /** Whether rules read a rule's output from the history. */
  isInHistory(node: RuleNode): boolean {
    return this.#inHistory.has(node);
  }

  /** Whether a rule writes or reads the history. */
  usesHistory(node: RuleNode): boolean {
    return this.#inHistory.has(node) || this.#readsHistory.has(node);
  }

  /**
   * Whether the primary of a rule's group evaluates all of the rule. The primary keeps the history and the alerts, and
   * applies a tenant's limits.
   */
  isOnPrimary(node: RuleNode): boolean {
    return isAlerting(node.written) || this.usesHistory(node) || node.group.tenant !== undefined;
  }

  /** Returns the rules whose output a rule reads from the history. */
  readFromHistoryBy({ rule }: RuleNode): readonly RuleNode[] {
    const readings = collectSelectors(rule.expression).map((selector) => this.readingOf(selector));
    return readings.flatMap(({ fromHistory, sources }) => (fromHistory ? sources : []));
  }

  /** Whether a rule reads its own output, directly or through other rules. */
  isInCycle(node: RuleNode): boolean {
    return entryOf(this.#isInCycle, node, () => {
      const read = new Set(this.#readBy(node));
      for (const source of read) for (const next of this.#readBy(source)) read.add(next);
      return read.has(node);
    });
  }

  #readBy({ rule }: RuleNode): readonly RuleNode[] {
    return collectSelectors(rule.expression).flatMap((selector) => this.readingOf(selector).sources);
  }

  #sourcesOf(selector: Selector, reader: RuleNode): readonly RuleNode[] {
    const metric = metricOf(selector);
    if (metric !== undefined && isSubqueryMetric(metric)) {
      return (this.#byMetric.get(metric) ?? []).filter(({ written }) => written === reader.written);
    }
    const named =
      metric === undefined
        ? [...new Set([...this.#byMetric.values()].flat())].filter(({ group }) => group.isBorrowed !== true)
        : (this.#byMetric.get(metric) ?? []);
    return named.filter(({ rule }) => !isSubqueryMetric(rule.record) && mayRecord(rule, selector.matchers));
  }

  #connect(reader: RuleNode, selector: Selector): void {
    const sources = this.#sourcesOf(selector, reader);
    if (sources.length === 0) return;
    const metric = metricOf(selector);
    // A rule that records nothing finds results only by their name, so that one such selector does not move all rules.
    if (metric === undefined && reader.rule.record === '') return;
    // The replicas may have alerting rules of their own. A selector of alerts is therefore never inlined.
    const readsAlerts = sources.some(({ rule }) => rule.alerting !== undefined);
    const fromStream = metric === undefined || readsAlerts;
    const isInstant = selector.rangeMs === undefined && (selector.offsetMs ?? 0) === 0;
    const fromHistory = fromStream || !isInstant || !sources.every((source) => this.#canInline(source, reader));
    this.#readings.set(selector, { sources, fromHistory, fromStream });
    if (!fromHistory) {
      const added = sources.reduce((sum, source) => sum + 1 + this.#inlinedInto(source), 0);
      this.#inlined.set(reader, this.#inlinedInto(reader) + added);
      return;
    }
    this.#readsHistory.add(reader);
    for (const source of sources) this.#inHistory.add(source);
  }

  /** A rule can be inlined if it runs just before its reader, depends only on the stream and is not too large. */
  #canInline(source: RuleNode, reader: RuleNode): boolean {
    const isSameTime = source.intervalMs === reader.intervalMs && source.offsetMs === reader.offsetMs;
    const isSmall = this.#inlinedInto(source) <= MAX_INLINED;
    // A cluster's rule sees only its share of the partials, and a rule for all clusters has another partitioning.
    const isSameReach = (source.group.perCluster === undefined) === (reader.group.perCluster === undefined);
    // A group that waits longer has not come to the reader's time yet.
    const hasRun = isSameTime && source.group.queryOffsetMs <= reader.group.queryOffsetMs;
    const isInTime = hasRun || source.group.isBorrowed === true;
    return isInTime && isSameReach && isSmall && source.order < reader.order && !this.#readsHistory.has(source);
  }

  #inlinedInto(node: RuleNode): number {
    return this.#inlined.get(node) ?? 0;
  }
}

function withQueries(rule: RecordingRule): readonly RecordingRule[] {
  return [...(rule.alerting?.queries ?? []), rule];
}

function nodesOf(
  written: RecordingRule,
  group: RuleGroup,
  steps: StepOptions,
  borrowed: readonly RuleGroup[],
): readonly Omit<RuleNode, 'order'>[] {
  const { rule, subqueries } = expandSubqueries(withStepsOfBorrowed(written, borrowed), steps, group);
  return [
    ...subqueries.map((subquery) => ({ rule: subquery, written, group, intervalMs: subquery.stepMs, offsetMs: 0 })),
    { rule, written, group, intervalMs: group.intervalMs, offsetMs: group.evaluationOffsetMs },
  ];
}
