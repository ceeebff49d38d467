import { type Expression, METRIC_NAME } from '@tandem/prometheus/promql';
import { fingerprintOf, toHex } from '@tandem/prometheus/series';

import { except, NAMELESS, narrow } from '../labels/grouping.ts';
import { compileVector, type VectorProgram } from './compile-vector.ts';
import { type Leaf } from './leaf.ts';
import { windowReachOf, type RecordedWindow } from './recorded-window.ts';
import { type GroupSettings, type RecordedAs, type RecordingRule, type Refusal, type RuleGroup } from './rule.ts';
import { type Gathered, gatherAnew, PlanRefusal, type Recorded, type RecordedBefore, type Scope } from './scope.ts';

/** A rule that can be computed. */
export interface PlannedRule {
  /** Without an expression: an output of a stream aggregation. */
  readonly rule: RecordedAs & { readonly text: string; readonly expression?: Expression };
  readonly program: VectorProgram;
}

/** A group of rules that can be computed. */
export interface PlannedGroup {
  /** The same for the same rules, wherever they are computed; another one where a rule changes. */
  readonly id: string;
  readonly group: GroupSettings;
  readonly rules: readonly PlannedRule[];
  /** What is computed where the series are. */
  readonly leaves: readonly Leaf[];
  /** What rules look back at of what rules record; each behind those it is computed from. */
  readonly windows: readonly RecordedWindow[];
  /** How far back those have to be known for an evaluation, ms. */
  readonly pastMs: number;
  /** Whether rules add to what they recorded last: whoever takes them over has to know it. */
  readonly addsUp: boolean;
}

/** A rule that cannot be computed on the stream, and why. */
export interface RefusedRule {
  readonly group: RuleGroup;
  readonly rule: RecordingRule;
  readonly refusal: Refusal;
}

/** What groups of rules come to. */
export interface Plan {
  readonly groups: readonly PlannedGroup[];
  readonly refused: readonly RefusedRule[];
}

/** What rules are planned by. */
export interface PlanOptions {
  /** The longest window there is, with its offset, ms. */
  readonly maxWindowMs: number;
  /** Whether a stream aggregation records a metric. */
  readonly isAggregated?: (metric: string) => boolean;
}

/**
 * Plans groups of rules. A rule may read what the rules before it record, in its group and in groups before it of the same
 * interval: they are evaluated at the same time, where they have the same offset.
 */
export function planGroups(groups: readonly RuleGroup[], options: PlanOptions): Plan {
  const { maxWindowMs, isAggregated = () => false } = options;
  const refused: RefusedRule[] = [];
  const groupOf = new Map(groups.flatMap((group) => group.rules.map((rule) => [rule, group])));
  const recordedAt = new Map<string, Recorded>();
  const allLeaves = new Map<string, Leaf>();
  const planned = groups.map((group): PlannedGroup => {
    const gathered = gatherAnew();
    const times = `${group.intervalMs} ${group.evaluationOffsetMs}`;
    const rules: PlannedRule[] = [];
    for (const rule of group.rules) {
      const recorded = recordedAt.get(times) ?? new Map<string, readonly RecordedBefore[]>();
      const given = [METRIC_NAME, ...rule.labels.map(({ name }) => name)];
      // A limit counts all that a rule records: it has to come to one place.
      const placement = group.limit > 0 ? ({ mode: 'by', labels: [] } as const) : except(NAMELESS, given);
      const scope = {
        text: rule.text,
        placement,
        recorded,
        rule,
        groupOf,
        isAggregated,
        maxWindowMs,
        reads: new Set<RecordedWindow>(),
        gathered,
        allLeaves,
      };
      const refusal = attempt(() => rules.push({ rule, program: compileRule(rule, scope) }));
      if (refusal !== undefined) refused.push({ group, rule, refusal });
      if (isNamed(rule)) recordedAt.set(times, withRule(recorded, rule));
    }
    const windows = [...gathered.windows.values()];
    return {
      id: identityOf(group, rules, gathered),
      group,
      rules,
      leaves: [...gathered.leaves.values()],
      windows,
      pastMs: Math.max(0, ...windows.map(windowReachOf)),
      addsUp: false,
    };
  });
  return { groups: planned, refused };
}

/**
 * All that a rule reads comes together by the same labels: those that every part of it allows. Each part by itself could be
 * spread over more places, but would not meet the others there.
 */
function compileRule({ expression }: RecordingRule, scope: Scope): VectorProgram {
  const apart = gatherAnew();
  compileVector(expression, { ...scope, gathered: apart, allLeaves: new Map() });
  const placement = [...apart.leaves.values()].reduce(
    (common, leaf) => narrow(common, leaf.placement),
    scope.placement,
  );
  return compileVector(expression, { ...scope, placement });
}

/** Whether others can read what it records by a name of its own. */
function isNamed({ record }: RecordingRule): boolean {
  return record !== '';
}

/** Of the rules that are read, too: what is recorded of them by others is computed here as well. */
function identityOf(
  { file, name, intervalMs, evaluationOffsetMs, limit }: RuleGroup,
  rules: readonly PlannedRule[],
  { read }: Gathered,
): string {
  const texts = [rules.map(({ rule }) => rule), [...read]].map((all) =>
    all.map(({ record, text, labels }) => [record, text, labels]),
  );
  const hash = fingerprintOf([
    { name: 'rules', value: JSON.stringify([intervalMs, evaluationOffsetMs, limit, ...texts]) },
  ]);
  return `${file};${name};${toHex(hash)}`;
}

/** What a group of rules is called: the same for all that its rules ever were. */
export function groupNameOf(id: string): string {
  return id.slice(0, id.lastIndexOf(';'));
}

function attempt(compile: () => void): Refusal | undefined {
  try {
    compile();
    return undefined;
  } catch (error) {
    if (error instanceof PlanRefusal) return { reason: error.message, span: error.span };
    throw error;
  }
}

function withRule(recorded: Recorded, rule: RecordingRule): Recorded {
  return new Map([...recorded, [rule.record, [...(recorded.get(rule.record) ?? []), { rule, before: recorded }]]]);
}
