import { type Label } from '@tandem/prometheus/series';

/** What a rule does; those of Prometheus, and of VictoriaMetrics beside them. */
export const RELABEL_ACTIONS = [
  'replace',
  'replace_all',
  'keep',
  'drop',
  'keepequal',
  'dropequal',
  'keep_if_equal',
  'drop_if_equal',
  'keep_if_contains',
  'drop_if_contains',
  'labelmap',
  'labelmap_all',
  'labeldrop',
  'labelkeep',
  'lowercase',
  'uppercase',
] as const;

/** See {@link RELABEL_ACTIONS}. */
export type RelabelAction = (typeof RELABEL_ACTIONS)[number];

/** One rule of a relabeling. */
export interface RelabelRule {
  readonly action: RelabelAction;
  /** The labels it is for; absent: all. What `keep` is not for is dropped. */
  readonly condition?: (labels: readonly Label[]) => boolean;
  readonly sourceLabels: readonly string[];
  /** Between the values of the source labels. */
  readonly separator: string;
  readonly targetLabel: string;
  /** RE2; it must match the whole text, but for `replace_all` and `labelmap_all`. Absent: everything. */
  readonly regex?: string;
  readonly replacement: string;
}
