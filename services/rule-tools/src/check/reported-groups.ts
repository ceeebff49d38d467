import type { Label } from '@tandem/prometheus/series';
import { parseExpression } from '@tandem/promql/syntax';
import type { GroupReport, RuleReport } from '@tandem/rollup/status';
import { alertingRuleOf } from '@tandem/rules/alerts';
import type { ClusterLabels } from '@tandem/rules/groups';
import type { RecordingRule, RuleGroup } from '@tandem/rules/planning';

/** Rebuilds the running groups of rule files from their reports, because the files may be on another machine. */
export function ruleGroupsOf(reports: readonly GroupReport[], clusterLabels: ClusterLabels): readonly RuleGroup[] {
  return reports
    .filter(({ source }) => source === 'rules')
    .map(({ name, file, interval, evaluationOffset = 0, queryOffset, limit, perCluster, rules }) => {
      const keys = new Set<string>();
      return {
        name,
        file,
        limit,
        intervalMs: msOf(interval),
        evaluationOffsetMs: msOf(evaluationOffset),
        queryOffsetMs: msOf(queryOffset),
        ...(perCluster && { perCluster: clusterLabels }),
        rules: rules.flatMap((rule) => ruleOf(rule, keys) ?? []),
      };
    });
}

function ruleOf(report: RuleReport, keys: Set<string>): RecordingRule | undefined {
  const { name, query: text, labels, skipped, line = 1 } = report;
  const parsed = parseExpression(text);
  if (!parsed.ok || skipped === true) return undefined;
  const rule = { text, expression: parsed.value, labels: labelsOf(labels), line };
  if (report.type === 'recording') return { record: name, ...rule };
  const durations = { forMs: msOf(report.duration), keepFiringForMs: msOf(report.keepFiringFor) };
  return alertingRuleOf({ ...rule, ...durations, alert: name, annotations: labelsOf(report.annotations) }, keys);
}

function labelsOf(record: Readonly<Record<string, string>>): readonly Label[] {
  return Object.entries(record).map(([name, value]) => ({ name, value }));
}

function msOf(seconds: number): number {
  return Math.round(seconds * 1000);
}
