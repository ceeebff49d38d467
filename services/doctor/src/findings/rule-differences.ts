import type { Instance } from '@tandem/admin/status/instances';
import { SILENT_AFTER_MS } from '@tandem/admin/status/rate-history';
import type { Finding } from '@tandem/api/common';
import { unpackRules } from '@tandem/rollup/setup';

import { listed, seriesOf } from './facts.ts';
import { failing, warning } from './finding.ts';

/** Finds instances of rollup that run other rules, or that have read other files than those which all run. */
export function ruleDifferenceFindings(instances: readonly Instance[]): readonly Finding[] {
  const running = twoThatDiffer(instances, 'tandem_rollup_rules_info');
  if (running !== undefined) {
    return [
      failing(
        'The instances of rollup run different rules. A group that differs between them can stop, with its alerts.',
        `Give all of them the same release and configuration, and access to the topic rule-sets. ${differenceOf(...running)}`,
      ),
    ];
  }
  const read = twoThatDiffer(instances, 'tandem_rollup_rule_files_info');
  if (read === undefined) return [];
  const [one, other] = read.map(({ report }) => report.url);
  return [
    warning(
      'The instances of rollup have different rule files. All run those of one of them, so the rules can change when that one stops.',
      `Give all of them the same files, and reload. Compare those of ${one} and ${other}.`,
    ),
  ];
}

function twoThatDiffer(
  instances: readonly Instance[],
  metric: Parameters<typeof seriesOf>[1],
): readonly [Instance, Instance] | undefined {
  // The others follow a reload at their next look at the log, and tell of it only in their next report.
  const settled = seriesOf(instances, metric).filter(({ quietMs }) => quietMs >= SILENT_AFTER_MS);
  const byHash = Map.groupBy(settled, ({ labels }) => labels['hash'] ?? '');
  // The threads of one process take over a reload one after the other.
  const [one, other] = new Set(Array.from(byHash.values(), ([first]) => first?.instance));
  return one === undefined || other === undefined ? undefined : [one, other];
}

function differenceOf(one: Instance, other: Instance): string {
  const onlyIn = (own: Instance, rest: Instance): readonly string[] => {
    const known = new Set(filesOf(rest));
    const files = filesOf(own).filter((file) => !known.has(file));
    return files.length === 0 ? [] : [`Only ${own.report.url} has ${listed(files)}.`];
  };
  const sentences = [...onlyIn(one, other), ...onlyIn(other, one)];
  return sentences.length > 0 ? sentences.join(' ') : `Compare those of ${one.report.url} and ${other.report.url}.`;
}

function filesOf({ report: { rules } }: Instance): readonly string[] {
  return (rules === null ? [] : (unpackRules(rules) ?? [])).map(({ file }) => file);
}
