import { type Expression, METRIC_NAME } from '@tandem/prometheus/promql';
import { fingerprintOf, toHex } from '@tandem/prometheus/series';

import { except, intersect, WITHOUT_NAME } from '../labels/grouping.ts';
import { compileVector } from './compile-vector.ts';
import { type Leaf, type RecordedWindow, type VectorProgram, windowReachOf } from './program.ts';
import type { GroupSettings, RecordedAs, RecordingRule, Refusal, RuleGroup } from './rule.ts';
import { type Dependencies, type EarlierRule, PlanRefusal, type RulesByMetric, type Scope } from './scope.ts';

/** A rule that can be computed. */
export interface PlannedRule {
  /** The output of a stream aggregation has no expression. */
  readonly rule: RecordedAs & { readonly text: string; readonly expression?: Expression };
  readonly program: VectorProgram;
}

/** A group of rules that can be computed. */
export interface PlannedGroup {
  /** The id is the same on every instance and changes whenever a rule does. */
  readonly id: string;
  readonly group: GroupSettings;
  readonly rules: readonly PlannedRule[];
  /** The subexpressions that the source stage computes. */
  readonly leaves: readonly Leaf[];
  /** The recorded metrics whose history the rules read, in dependency order. */
  readonly windows: readonly RecordedWindow[];
  /** The length of history that an evaluation needs. */
  readonly historyMs: number;
  /** Whether rules add to their previous output, which a partition's next owner must then read back. */
  readonly isCumulative: boolean;
}

/** A rule that cannot be computed on the stream, and why. */
export interface RefusedRule {
  readonly group: RuleGroup;
  readonly rule: RecordingRule;
  readonly refusal: Refusal;
}

interface Plan {
  readonly groups: readonly PlannedGroup[];
  readonly refused: readonly RefusedRule[];
}

interface PlanOptions {
  /** The maximum range plus offset. */
  readonly maxWindowMs: number;
  /** Whether a stream aggregation records a metric. */
  readonly isAggregated?: (metric: string) => boolean;
}

/**
 * Plans rule groups. A rule may read the output of earlier rules in its own group, and in earlier groups with the same
 * interval and offset, because those are evaluated at the same time.
 */
export function planGroups(groups: readonly RuleGroup[], options: PlanOptions): Plan {
  const { maxWindowMs, isAggregated = () => false } = options;
  const refused: RefusedRule[] = [];
  const groupOf = new Map(groups.flatMap((group) => group.rules.map((rule) => [rule, group])));
  const recordedAt = new Map<string, RulesByMetric>();
  const allLeaves = new Map<string, Leaf>();
  const planned = groups.map((group): PlannedGroup => {
    const dependencies = emptyDependencies();
    const scheduleKey = `${group.intervalMs} ${group.evaluationOffsetMs}`;
    const rules: PlannedRule[] = [];
    for (const rule of group.rules) {
      const recorded = recordedAt.get(scheduleKey) ?? new Map<string, readonly EarlierRule[]>();
      const ruleLabelNames = [METRIC_NAME, ...rule.labels.map(({ name }) => name)];
      // A limit applies to a rule's whole output, so all of it must go to one merge partition.
      const partitionBy =
        group.limit > 0 ? ({ mode: 'by', labels: [] } as const) : except(WITHOUT_NAME, ruleLabelNames);
      const scope = {
        text: rule.text,
        partitionBy,
        recorded,
        rule,
        groupOf,
        isAggregated,
        maxWindowMs,
        reads: new Set<RecordedWindow>(),
        dependencies,
        allLeaves,
      };
      const refusal = catchRefusal(() => rules.push({ rule, program: compileRule(rule, scope) }));
      if (refusal !== undefined) refused.push({ group, rule, refusal });
      if (isNamed(rule)) recordedAt.set(scheduleKey, withRule(recorded, rule));
    }
    const windows = [...dependencies.windows.values()];
    return {
      id: computeGroupId(group, rules, dependencies),
      group,
      rules,
      leaves: [...dependencies.leaves.values()],
      windows,
      historyMs: Math.max(0, ...windows.map(windowReachOf)),
      isCumulative: false,
    };
  });
  return { groups: planned, refused };
}

/**
 * Compiles a rule so that all its leaves are partitioned by the labels that every one of them allows. A leaf could
 * often be spread wider, but its results would then not be in the same partition as the others'.
 */
function compileRule({ expression }: RecordingRule, scope: Scope): VectorProgram {
  const trial = emptyDependencies();
  compileVector(expression, { ...scope, dependencies: trial, allLeaves: new Map() });
  const partitionBy = [...trial.leaves.values()].reduce(
    (common, leaf) => intersect(common, leaf.partitionBy),
    scope.partitionBy,
  );
  return compileVector(expression, { ...scope, partitionBy });
}

/** Whether the rule has a metric name that other rules can read. */
function isNamed({ record }: RecordingRule): boolean {
  return record !== '';
}

/** The id also covers the rules that this group reads, because they are inlined into it. */
function computeGroupId(
  { file, name, intervalMs, evaluationOffsetMs, limit }: RuleGroup,
  rules: readonly PlannedRule[],
  { read }: Dependencies,
): string {
  const texts = [rules.map(({ rule }) => rule), [...read]].map((all) =>
    all.map(({ record, text, labels }) => [record, text, labels]),
  );
  const hash = fingerprintOf([
    { name: 'rules', value: JSON.stringify([intervalMs, evaluationOffsetMs, limit, ...texts]) },
  ]);
  return `${file};${name};${toHex(hash)}`;
}

/** Returns the `file;name` prefix of a group id, which stays the same when the rules change. */
export function groupNameOf(id: string): string {
  return id.slice(0, id.lastIndexOf(';'));
}

function catchRefusal(compile: () => void): Refusal | undefined {
  try {
    compile();
    return undefined;
  } catch (error) {
    if (error instanceof PlanRefusal) return { reason: error.message, span: error.span };
    throw error;
  }
}

function withRule(recorded: RulesByMetric, rule: RecordingRule): RulesByMetric {
  return new Map([...recorded, [rule.record, [...(recorded.get(rule.record) ?? []), { rule, before: recorded }]]]);
}

function emptyDependencies(): Dependencies {
  return { leaves: new Map(), windows: new Map(), read: new Set() };
}
