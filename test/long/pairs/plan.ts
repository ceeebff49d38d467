export const FAULTS = ['kill', 'pause', 'partition', 'restart', 'replace', 'ahead', 'behind'] as const;

export type Fault = (typeof FAULTS)[number];

/** The clock error in the faults `ahead` and `behind`. */
export const CLOCK_OFFSET_MS = 20_000;

export const UPDATE_TIMEOUT_MS = 3000;

export const PAUSE_MS = 300_000;

/** The settings for all pairs with one scrape interval. */
interface Interval {
  readonly id: '1s' | '15s';
  readonly intervalMs: number;
  readonly series: number;
  /** `batch_send_deadline` of the senders. */
  readonly batchDeadline: string;
  readonly failoverTimeoutMs: number;
  readonly firstElected: 'packaged' | 'newer';
  /** Scrapes before the fault. At 15 s they suffice for dedup to learn the usual step. */
  readonly scrapesBefore: number;
  readonly partitionMs: number;
  /** The observation time after the fault. */
  readonly tailMs: number;
}

/** The interval of Prometheus' example configuration, and a fast one with shorter timeouts. */
export const INTERVALS: readonly Interval[] = [
  {
    id: '1s',
    intervalMs: 1000,
    series: 300,
    batchDeadline: '500ms',
    failoverTimeoutMs: 5000,
    firstElected: 'packaged',
    scrapesBefore: 20,
    partitionMs: 60_000,
    tailMs: 45_000,
  },
  {
    id: '15s',
    intervalMs: 15_000,
    series: 3000,
    batchDeadline: '5s',
    failoverTimeoutMs: 30_000,
    firstElected: 'newer',
    scrapesBefore: 12,
    partitionMs: 180_000,
    tailMs: 90_000,
  },
];

export interface Plan {
  /** An id such as `kill-15s`, which is also the cluster name. */
  readonly id: string;
  readonly fault: Fault;
  readonly interval: Interval;
  /** The clock error of the replica that is elected first. */
  readonly offsetMs: number;
}

export function plansOf(faults: readonly Fault[], intervals: readonly Interval[]): readonly Plan[] {
  return intervals.flatMap((interval) =>
    faults.map((fault) => ({ id: `${fault}-${interval.id}`, fault, interval, offsetMs: offsetOf(fault) })),
  );
}

function offsetOf(fault: Fault): number {
  if (fault === 'ahead') return CLOCK_OFFSET_MS;
  return fault === 'behind' ? -CLOCK_OFFSET_MS : 0;
}
