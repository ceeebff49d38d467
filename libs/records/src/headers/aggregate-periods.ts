import type { HeaderType } from './types.ts';

interface Entry {
  readonly match: readonly string[];
  readonly without: readonly string[];
  readonly type?: 'counter' | 'gauge' | undefined;
  readonly gauges: 'sum' | 'avg' | 'min' | 'max';
}

/** A time for which rollup has computed a target's aggregates, as it did in `7b0213ac`. Times are Unix ms. */
export interface AggregatePeriod {
  readonly target: string;
  readonly entries: readonly Entry[];
  readonly intervalMs: number;
  /** The names of the cluster label. */
  readonly clusters: {
    readonly general: string;
    readonly ofTenants: readonly { readonly tenant: string; readonly label: string }[];
  };
  /** The id of rollup's group. */
  readonly id: string;
  /** The samples are newer than this. */
  readonly fromMs: number;
  /** Earlier beginnings for the clusters that were behind then, by tenant, a line break and cluster. */
  readonly starts: Readonly<Record<string, number>>;
  /** The last evaluation so far, or `fromMs`. */
  readonly lastMs: number;
  /** Whether further evaluations follow. */
  readonly isOpen: boolean;
}

/** Oldest first. */
export const AGGREGATE_PERIODS: HeaderType<readonly AggregatePeriod[]> = {
  name: 'JSON',
  parse(text) {
    try {
      const periods: unknown = JSON.parse(text);
      return Array.isArray(periods) ? (periods as AggregatePeriod[]).filter((each) => 'starts' in each) : undefined;
    } catch {
      return undefined;
    }
  },
  format: (periods) => (periods.length === 0 ? '' : JSON.stringify(periods)),
};
