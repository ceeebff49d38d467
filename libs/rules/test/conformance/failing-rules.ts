/** A rule whose evaluation ends with an error. */
export interface FailingRule {
  readonly expr: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The group's series limit. */
  readonly limit?: number;
  /** The start of the error message. */
  readonly problem: string;
}

/** The input series, which always have the value 1. */
export const SERIES = [
  'up{job="a", zone="1"}',
  'up{job="a", zone="2"}',
  'up{job="b", zone="1"}',
  'a_bucket{le="+Inf"}',
  'b_bucket{le="+Inf"}',
];

export const FAILING_RULES: readonly FailingRule[] = [
  { expr: 'up', limit: 2, problem: 'exceeded limit of 2 with 3 series' },
  { expr: 'sum by (job) (up)', limit: 1, problem: 'exceeded limit of 1 with 2 series' },
  {
    expr: 'up',
    labels: { zone: '' },
    problem: 'vector contains metrics with the same labelset after applying rule labels',
  },
  {
    expr: 'sum by (job) (up)',
    labels: { job: 'all' },
    problem: 'vector contains metrics with the same labelset after applying rule labels',
  },
  {
    expr: 'label_replace(up, "zone", "", "zone", ".*")',
    problem: 'vector cannot contain metrics with the same labelset',
  },
  { expr: 'sum by (job) (up) / on (job) up', problem: 'found duplicate series for the match group' },
  { expr: 'up + on () group_left () up', problem: 'found duplicate series for the match group' },
  {
    expr: 'up / on (job) sum by (job) (up)',
    problem: 'multiple matches for labels: many-to-one matching must be explicit (group_left/group_right)',
  },
  {
    expr: 'up * on (job) group_left (zone) count by (job) (up)',
    problem: 'multiple matches for labels: grouping labels must ensure unique matches',
  },
  { expr: 'up > on (job) sum by (job) (up)', problem: 'many-to-one matching must be explicit' },
  { expr: 'up > on (job) group_left (zone) count by (job) (up)', problem: 'grouping labels must ensure unique' },
  { expr: 'histogram_quantile(0.5, {le="+Inf"})', problem: 'cannot contain metrics with the same labelset' },
  { expr: 'sum(abs(topk(2, {le="+Inf"})))', problem: 'cannot contain metrics with the same labelset' },
  { expr: 'topk(NaN, nothing)', problem: 'Parameter value is NaN' },
  { expr: 'bottomk(scalar(up), up)', problem: 'Parameter value is NaN' },
  { expr: 'topk(Inf, up)', problem: 'Scalar value +Inf overflows int64' },
];

/** Puts each rule in its own group, so that one failure does not stop the others. */
export function failingRuleFile(): string {
  const groups = FAILING_RULES.map(({ expr, labels, limit }, index) => ({
    name: `group ${index}`,
    limit,
    rules: [{ record: `failing:${index}`, expr, labels }],
  }));
  return JSON.stringify({ groups });
}
