import { groupBy } from '@tandem/admin/group-by';
import type { Instance } from '@tandem/admin/status/instances';
import type { Finding } from '@tandem/api/common';
import { unpackRules } from '@tandem/rollup/setup';

import { listed, seriesOf } from './facts.ts';
import { failing } from './finding.ts';

/** Finds instances of rollup with other rules. The same configuration does not rule that out: its paths may be relative. */
export function ruleDifferenceFindings(instances: readonly Instance[]): readonly Finding[] {
  const byHash = groupBy(seriesOf(instances, 'tandem_rollup_rules_info'), ({ labels }) => labels['hash'] ?? '');
  // The threads of one process take over a reload one after the other.
  const [one, other] = new Set(Array.from(byHash.values(), ([first]) => first?.instance));
  if (one === undefined || other === undefined) return [];
  return [
    failing(
      'The instances of rollup have different rules. A group that differs between them can stop, with its alerts.',
      `Give all of them the same files at the same absolute paths, and reload. ${differenceOf(one, other)}`,
    ),
  ];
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
