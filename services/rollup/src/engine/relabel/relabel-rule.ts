import { type Label } from '@tandem/prometheus/series';

/** The supported actions of Prometheus and VictoriaMetrics. */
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

export type RelabelAction = (typeof RELABEL_ACTIONS)[number];

export interface RelabelRule {
  readonly action: RelabelAction;
  /** Restricts the rule to matching series. With `keep`, other series are dropped. */
  readonly condition?: (labels: readonly Label[]) => boolean;
  readonly sourceLabels: readonly string[];
  /** Joins the values of the source labels. */
  readonly separator: string;
  readonly targetLabel: string;
  /** An RE2 regex, anchored except for `replace_all` and `labelmap_all`. The default matches everything. */
  readonly regex?: string;
  readonly replacement: string;
}
