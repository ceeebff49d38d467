import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** How often rules are evaluated, ms: as often as settings allow, so that whatever happens happens to an evaluation. */
export const EVALUATION_INTERVAL_MS = 1000;
/** The window of {@link RULES}, ms: whoever takes a partition over has to have it again, whole. */
export const WINDOW_MS = 30_000;

/** What is recorded, and of what: whole numbers, so that no order of additions makes a difference. */
export const RULES = {
  'cluster:chaos:sum': 'sum by (cluster) (chaos_total)',
  'cluster:chaos:samples': `sum by (cluster) (count_over_time(chaos_total[${WINDOW_MS}ms]))`,
  'cluster:chaos:share': 'cluster:chaos:sum / on () group_left () sum(cluster:chaos:sum)',
} as const;

/** Writes the rules into a directory, and returns the sections of the configuration that have them computed soon. */
export function rollupConfig(dir: string): string {
  const file = join(dir, 'rules.yml');
  const rules = Object.entries(RULES).map(([record, expr]) => ({ record, expr }));
  writeFileSync(file, JSON.stringify({ groups: [{ name: 'chaos', rules }] }));
  return `rollup: { rule_files: [${JSON.stringify(file)}], evaluation_interval: ${EVALUATION_INTERVAL_MS}ms }\n`;
}
