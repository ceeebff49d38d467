/** Counters of a service; every target has all of them. */
export const METRICS = [
  'http_requests_total',
  'http_response_size_bytes_total',
  'grpc_server_handled_total',
  'grpc_server_msg_received_total',
  'process_cpu_seconds_total',
  'cache_requests_total',
  'db_queries_total',
  'queue_messages_total',
  'container_network_receive_bytes_total',
  'container_network_transmit_bytes_total',
] as const;

/** Labels by which rules add up. */
const GROUPINGS: readonly (readonly string[])[] = [
  ['job'],
  ['namespace'],
  ['node'],
  ['cluster'],
  ['job', 'namespace'],
  ['cluster', 'job'],
  ['cluster', 'namespace'],
  ['cluster', 'node'],
  ['namespace', 'node'],
  ['cluster', 'job', 'namespace'],
];

/** The most rules there are. */
export const MOST_RULES = METRICS.length * GROUPINGS.length;

/** A rate by some labels, as all programs can compute it. */
export interface RateRule {
  readonly metric: string;
  /** In the order of the alphabet. */
  readonly by: readonly string[];
  /** What Prometheus and Tandem record it as. */
  readonly record: string;
  /** What vmagent calls it. */
  readonly output: string;
}

/** When rules are evaluated, and what they look back at, ms. */
export interface RuleTimes {
  readonly intervalMs: number;
  readonly rangeMs: number;
}

/** The first rules: each of the first ten selects a metric of its own; further ones look at the same by other labels. */
export function rulesOf(count: number, { intervalMs }: RuleTimes): readonly RateRule[] {
  return Array.from({ length: count }, (_, index) => {
    const metric = METRICS[index % METRICS.length] ?? METRICS[0];
    const by = GROUPINGS[Math.floor(index / METRICS.length)] ?? [];
    return {
      metric,
      by,
      record: `${by.join('_')}:${metric}:rate`,
      output: `${metric}:${intervalMs / 1000}s_by_${by.join('_')}_rate_sum`,
    };
  });
}

/** The rules as a Prometheus rule file, evaluated so much later than their time. JSON is YAML. */
export function ruleFile(rules: readonly RateRule[], { intervalMs, rangeMs }: RuleTimes, offsetMs = 0): string {
  const inWords = rules.map(({ metric, by, record }) => ({
    record,
    expr: `sum by (${by.join(', ')}) (rate(${metric}[${rangeMs}ms]))`,
  }));
  return JSON.stringify({
    groups: [{ name: 'bench', interval: `${intervalMs}ms`, query_offset: `${offsetMs}ms`, rules: inWords }],
  });
}

/** The same for vmagent; without rules one that selects nothing, so that samples are read, and go nowhere. */
export function streamAggregation(rules: readonly RateRule[], { intervalMs }: RuleTimes): string {
  const interval = `${intervalMs / 1000}s`;
  const inWords = rules.map(({ metric, by }) => ({ match: metric, interval, by, outputs: ['rate_sum'] }));
  return JSON.stringify(inWords.length > 0 ? inWords : [{ match: 'nothing', interval, outputs: ['rate_sum'] }]);
}
