import { formatTime } from '@tandem/admin/text/times';
import type { RuleTrial } from '@tandem/api/rules';
import type { RecordReader } from '@tandem/log';
import type { GroupReport } from '@tandem/rollup/status';
import { aggregatedAs } from '@tandem/rule-sources';
import type { ClusterLabels } from '@tandem/rules/groups';
import type { RuleGroup } from '@tandem/rules/planning';

import { ruleGroupsOf } from '../check/reported-groups.ts';
import { type CheckedRule, checkTogether, type ParsedFile, parseRuleFile, type RuleCheck } from '../check/rules.ts';
import type { BacktestLimits, BacktestSettings } from './backtest.ts';
import { PASTED_EXPRESSION, type RuleRuns, runRules } from './rule-runs.ts';

/** It consists of plain data, so that it can be sent to another process. */
export interface TrialRequest extends Pick<RuleCheck, 'defaults' | 'maxWindowMs' | 'scrapeIntervalMs'> {
  readonly text: string;
  readonly running: readonly GroupReport[];
  /** The names that stream aggregations record. */
  readonly aggregated: readonly string[];
  readonly clusterLabels: ClusterLabels;
  /** Whether all pasted rules run for each cluster. Otherwise a group does if the one that it replaces does. */
  readonly isPerCluster: boolean;
  /** The samples on which the rules are evaluated, if any. Times are Unix ms. */
  readonly past?: {
    readonly settings: BacktestSettings;
    readonly tenant: string;
    readonly fromMs: number;
    readonly nowMs: number;
  };
}

const FILE = 'the pasted text';
/** A bare expression has no interval of its own, so it is evaluated about this often. */
const GRAPH_POINTS = 360;

/**
 * Checks pasted rules as if they were loaded with the running ones, and evaluates them on the past of the log. A group
 * replaces a running one with its name.
 */
export async function tryRules(log: RecordReader, request: TrialRequest, limits: BacktestLimits): Promise<RuleTrial> {
  const { text, aggregated, past, defaults, maxWindowMs, scrapeIntervalMs } = request;
  const pasted = parsePasted(text, request);
  if (pasted.problems.length > 0) return { problems: pasted.problems, warnings: [], rules: [], plannedWith: 0 };
  const groups = withRunning(pasted.groups, request);
  const check = { defaults, maxWindowMs, scrapeIntervalMs, isAggregated: aggregatedAs(aggregated) };
  const checked = checkTogether(groups.map(fileOf), check);
  const others = checked.filter(({ file }) => file !== FILE).flatMap(({ rules }) => rules);
  const broken = others.flatMap(({ name, refusal }) =>
    refusal === undefined ? [] : [`The running rule "${name}" would be refused: ${refusal.reason}`],
  );
  const rules = checked
    .filter(({ file }) => file === FILE)
    .flatMap((file) => file.rules)
    .toSorted((a, b) => a.line - b.line);
  const planned = { problems: [], warnings: [...pasted.warnings, ...broken], rules, plannedWith: others.length };
  if (past === undefined || rules.every(({ refusal }) => refusal !== undefined)) return planned;
  const running = groups.map((group) => inFinerSteps(group, past.nowMs - past.fromMs));
  const tried = running.filter(({ file }) => file === FILE);
  const backtest = { ...past, ...limits, toMs: past.nowMs, tried, running };
  const settled = await runRules(log, past.settings, backtest);
  // Someone who has only just begun to send should see a result too.
  const runs = settled.isTooEarly ? await runRules(log, { ...past.settings, settledAfterMs: 0 }, backtest) : settled;
  const unread = aggregated.length > 0 && runs.rules.some(({ unmatched }) => unmatched.length > 0);
  const warnings = [
    ...planned.warnings,
    ...runs.warnings,
    ...stopNote(runs),
    ...(settled.isTooEarly ? ['the samples are so new that some may still be on their way'] : []),
    ...(unread ? ['the results of stream aggregations are not read'] : []),
  ];
  const evaluated = runs.range && { tenant: past.tenant, samples: runs.samples };
  return { ...planned, warnings, rules: withRuns(rules, runs), ...(evaluated && { evaluated }) };
}

function withRunning(
  pasted: readonly RuleGroup[],
  { running, clusterLabels, isPerCluster }: TrialRequest,
): readonly RuleGroup[] {
  const remaining = new Map(
    pasted.map((group) => [group.name, { ...group, ...(isPerCluster && { perCluster: clusterLabels }) }]),
  );
  const inPlace = ruleGroupsOf(running, clusterLabels).map((group) => {
    const replacement = remaining.get(group.name);
    remaining.delete(group.name);
    return replacement === undefined
      ? group
      : { ...replacement, ...(group.perCluster && { perCluster: group.perCluster }) };
  });
  return [...inPlace, ...remaining.values()];
}

function inFinerSteps(group: RuleGroup, rangeMs: number): RuleGroup {
  if (group.rules[0]?.record !== PASTED_EXPRESSION) return group;
  return { ...group, intervalMs: Math.min(group.intervalMs, Math.ceil(rangeMs / GRAPH_POINTS / 1000) * 1000) };
}

function stopNote({ isFinished, range }: RuleRuns): readonly string[] {
  const where = range === undefined ? 'before its first evaluation' : `at ${formatTime(range.toMs)}`;
  return isFinished
    ? []
    : [`the trial ran out of time or memory ${where}: choose a shorter range, or use "tandem rules backtest"`];
}

function withRuns(rules: readonly CheckedRule[], runs: RuleRuns): RuleTrial['rules'] {
  const remaining = [...runs.rules];
  return rules.map((rule) => {
    const index = remaining.findIndex(
      ({ group, name, line }) => group === rule.group && name === rule.name && line === rule.line,
    );
    const [ran] = index < 0 ? [] : remaining.splice(index, 1);
    if (ran?.run === undefined || rule.refusal !== undefined) return rule;
    return { ...rule, warnings: [...ran.warnings, ...rule.warnings], run: ran.run };
  });
}

function fileOf(group: RuleGroup): ParsedFile {
  return { file: group.file, problems: [], warnings: [], groups: [group] };
}

/** Parses a rule file, or a part of one. Positions refer to the text as it was pasted. */
function parsePasted(text: string, { defaults }: Pick<RuleCheck, 'defaults'>): ParsedFile {
  const head = missingHead(text);
  if (head.length === 0) return parseRuleFile(text, FILE, defaults);
  const indent = ' '.repeat(8);
  const parsed = parseRuleFile([...head, ...text.split('\n').map((line) => indent + line)].join('\n'), FILE, defaults);
  const lineOf = (line: number): number => Math.max(1, line - head.length);
  const moved = <Item extends { readonly line: number }>(item: Item): Item => ({ ...item, line: lineOf(item.line) });
  const movedText = (message: string): string =>
    message.replace(/^(\d+):(\d+)/u, (_, line: string, column: string) => {
      return `${lineOf(Number(line))}:${Math.max(1, Number(column) - indent.length)}`;
    });
  return {
    file: FILE,
    problems: parsed.problems.map(movedText),
    warnings: parsed.warnings.map(movedText),
    groups: parsed.groups.map((group) => ({ ...group, rules: group.rules.map(moved) })),
  };
}

/** Returns the lines that make a rule file of a list of groups, a list of rules, one rule or an expression. */
function missingHead(text: string): readonly string[] {
  const first = text.split('\n').find((line) => !/^\s*(?:#.*)?\s*$/u.test(line)) ?? '';
  if (/(?:^|[\s{,])"?groups"?\s*:(?!\w)/u.test(text) || first.startsWith('---')) return [];
  if (/^[\s-]*rules:/mu.test(text)) return first.trim().startsWith('-') ? ['groups:'] : ['groups:', '-'];
  const group = ['groups:', '- name: pasted', '  rules:'];
  if (/^\s*-\s+\w+:\s/u.test(`${first} `)) return group;
  return /^\s*\w+:\s/u.test(`${first} `)
    ? [...group, '  -']
    : [...group, `  - record: ${PASTED_EXPRESSION}`, '    expr: |4-'];
}
