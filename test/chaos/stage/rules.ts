import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** This is the shortest allowed interval, so that every fault hits an evaluation. */
export const EVALUATION_INTERVAL_MS = 1000;
/** A partition's new owner must rebuild this whole window. */
export const WINDOW_MS = 30_000;

/** The inputs are integers, so the order of additions does not matter. */
export const RULES = {
  'cluster:chaos:sum': 'sum by (cluster) (chaos_total)',
  'cluster:chaos:samples': `sum by (cluster) (count_over_time(chaos_total[${WINDOW_MS}ms]))`,
  'cluster:chaos:share': 'cluster:chaos:sum / on () group_left () sum(cluster:chaos:sum)',
} as const;

/** Writes the rule file and returns the `rollup` section that uses it. */
export function rollupConfig(dir: string): string {
  const file = join(dir, 'rules.yml');
  const rules = Object.entries(RULES).map(([record, expr]) => ({ record, expr }));
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'chaos', rules }] }));
  return `rollup: { rule_files: [${JSON.stringify(file)}], evaluation_interval: ${EVALUATION_INTERVAL_MS}ms }\n`;
}
