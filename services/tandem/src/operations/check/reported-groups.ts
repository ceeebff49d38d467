import { parseExpression } from '@tandem/prometheus/promql';
import type { GroupReport } from '@tandem/rollup';
import type { RecordingRule, RuleGroup } from '@tandem/rollup/engine';

/** Rebuilds the running groups of rule files from their reports, because the files may be on another machine. */
export function ruleGroupsOf(reports: readonly GroupReport[]): readonly RuleGroup[] {
  return reports
    .filter(({ source }) => source === 'rules')
    .map(({ name, file, interval, queryOffset, limit, rules }) => ({
      ...{ name, file, limit, intervalMs: interval * 1000, evaluationOffsetMs: 0, queryOffsetMs: queryOffset * 1000 },
      rules: rules.flatMap(
        ({ type, name: record, query: text, labels, skipped, line = 1 }): readonly RecordingRule[] => {
          const parsed = parseExpression(text);
          if (!parsed.ok || skipped === true || type === 'alerting') return [];
          const pairs = Object.entries(labels).map(([label, value]) => ({ name: label, value }));
          return [{ record, text, expression: parsed.value, labels: pairs, line }];
        },
      ),
    }));
}
