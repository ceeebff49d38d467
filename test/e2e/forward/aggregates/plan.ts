export const CLUSTER = 'shop';
export const WITHOUT = ['pod', 'instance'];
export const WEB = '{job="web"}';
export const BATCH = '{job="batch"}';

/** Selects the series of a job that its entry takes. */
export function rawSeriesOf(job: string): string {
  return `{job="${job}",pod!~"|tandem-late-.+",quantile="",__name__!~"up|scrape_.+"}`;
}

export type PhaseName =
  | 'steady'
  | 'failover'
  | 'kill -9'
  | 'store outage'
  | "senders' backlog"
  | 'entry added'
  | 'entry removed'
  | 'calm';

/** The size and pace of a run. */
export interface Plan {
  /** Whether the log has the encoding `compact` instead of the default. */
  readonly isCompact?: boolean;
  readonly pods: number;
  /** Each route is 18 series of a pod. */
  readonly routes: number;
  readonly scrapeMs: number;
  readonly aggregateMs: number;
  /** Rivals aggregate at this multiple of it, so all stores have aggregates at these times. */
  readonly commonMs: number;
  /** The time between two restarts or replacements of pods. */
  readonly churnMs: number;
  /** The ranges of the queries. */
  readonly windowsMs: readonly number[];
  /** Each phase begins with its fault, which lasts `faultMs`. The traffic then goes on until `lastsMs` is over. */
  readonly phases: readonly { readonly name: PhaseName; readonly faultMs: number; readonly lastsMs: number }[];
  /** Tandem's section `dedup`. */
  readonly dedup: object;
  /** The senders' `queue_config`. */
  readonly queue: object;
  /** The senders' `metadata_config`. */
  readonly metadata: object;
}
