import { Refused } from '@tandem/admin/refused';
import { formatMatchers } from '@tandem/alertmanager';
import {
  RULE_HEALTH,
  type RuleAlerting,
  type RuleList,
  type RuleRow,
  RULES_PER_PAGE,
  type RuleState,
} from '@tandem/api/rules';
import { MAX_PAUSE_MS, type RollupConfig } from '@tandem/rollup/setup';
import type { GroupReport, RuleReport } from '@tandem/rollup/status';

import type { Running } from '../trials/running-rules.ts';

type Watermarks = Pick<RollupConfig['dedup'], 'watermark_delay' | 'watermark_patience'>;

/** The rest keep the order of their files, so that rows do not jump about. */
const FIRST: readonly RuleState[] = ['failing', 'skipped', 'late', 'firing', 'pending'];
/** More would show the rounding of rates. */
const VALUE_DIGITS = 12;

/** Returns the page of rules that a query asks for. */
export function listRules(
  { groups, problem }: Pick<Running, 'groups' | 'problem'>,
  query: URLSearchParams,
  watermarks: Watermarks,
  nowMs: number,
): RuleList {
  const state = query.get('state');
  const filter = (query.get('filter') ?? '').trim().toLowerCase();
  if (state !== null && !Object.hasOwn(RULE_HEALTH, state)) {
    throw new Refused(400, `the state must be one of ${Object.keys(RULE_HEALTH).join(', ')}`);
  }
  const all = groups.flatMap((group, index) => rowsOf(group, index, isLate(group, watermarks, nowMs)));
  const counts = { failing: 0, skipped: 0, late: 0, waiting: 0, empty: 0, ok: 0, firing: 0, pending: 0, inactive: 0 };
  for (const row of all) counts[row.state]++;
  const rank = (row: RuleRow): number => (FIRST.includes(row.state) ? FIRST.indexOf(row.state) : FIRST.length);
  const matching = all
    .filter((row) => (state ?? row.state) === row.state && (filter === '' || contains(row, filter)))
    .toSorted((a, b) => rank(a) - rank(b));
  const wanted = Math.floor(Number(query.get('page'))) || 1;
  const page = Math.max(1, Math.min(wanted, Math.ceil(matching.length / RULES_PER_PAGE)));
  const rules = matching.slice((page - 1) * RULES_PER_PAGE, page * RULES_PER_PAGE);
  return { problem, counts, matching: matching.length, rules };
}

function contains({ name, expression, group, file, labels }: RuleRow, text: string): boolean {
  return [name, expression, group, file, ...labels.flat()].some((field) => field.toLowerCase().includes(text));
}

/** Whether the next result is overdue even if it has waited for a silent cluster. */
function isLate({ lastEvaluation, interval, queryOffset }: GroupReport, dedup: Watermarks, nowMs: number): boolean {
  if (lastEvaluation === undefined) return false;
  const waitMs = (interval + queryOffset) * 1000 + dedup.watermark_delay + dedup.watermark_patience;
  return nowMs - Date.parse(lastEvaluation) > waitMs + MAX_PAUSE_MS;
}

function rowsOf(group: GroupReport, position: number, isOverdue: boolean): readonly RuleRow[] {
  const { lastEvaluation, delay = null } = group;
  const lastEvaluationMs = lastEvaluation === undefined ? null : Date.parse(lastEvaluation);
  return group.rules.map((rule, index) => ({
    id: `${position}/${index}`,
    name: rule.name,
    expression: rule.query,
    labels: Object.entries(rule.labels),
    group: group.name,
    file: group.file,
    intervalSeconds: group.interval,
    state: stateOf(rule, isOverdue),
    error: rule.lastError ?? null,
    lastEvaluationMs: rule.skipped === true ? null : lastEvaluationMs,
    delaySeconds: rule.skipped === true ? null : delay,
    seriesIn: rule.seriesIn,
    seriesOut: rule.seriesOut,
    ...(rule.incompleteUntil !== undefined && { incompleteUntilMs: Date.parse(rule.incompleteUntil) }),
    ...(rule.pendingUntil !== undefined && { pendingUntilMs: Date.parse(rule.pendingUntil) }),
    ...(rule.type === 'alerting' && { alerting: alertingOf(rule) }),
  }));
}

function alertingOf({ duration, firing, pending, ...rule }: Extract<RuleReport, { type: 'alerting' }>): RuleAlerting {
  const alerts = rule.alerts.map(({ labels, annotations, state, activeAt, value }) => ({
    // The row above shows the labels that all alerts of the rule share.
    labels: Object.entries(labels).filter(([name, text]) => name !== 'alertname' && rule.labels[name] !== text),
    filter: formatMatchers(Object.entries(labels).map(([name, text]) => ({ name, type: '=', value: text }))),
    summary: annotations['summary'] ?? annotations['description'] ?? '',
    state,
    activeAtMs: Date.parse(activeAt),
    value: value.endsWith('Inf') ? value : String(Number(Number(value).toPrecision(VALUE_DIGITS))),
  }));
  return { forSeconds: duration, firing, pending, alerts };
}

function stateOf(rule: RuleReport, isOverdue: boolean): RuleState {
  const { health, skipped, seriesOut } = rule;
  if (skipped === true) return 'skipped';
  if (health === 'err') return 'failing';
  if (health === 'unknown') return 'waiting';
  if (isOverdue) return 'late';
  if (rule.type === 'alerting') return rule.state === 'unknown' ? 'waiting' : rule.state;
  return seriesOut === 0 ? 'empty' : 'ok';
}
