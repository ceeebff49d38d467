import type { HeaderType } from './types.ts';

/** The time in which rollup applied one version of a target's `aggregate` setting. Times are Unix ms. */
export interface AggregatePeriod {
  readonly target: string;
  /** The id of rollup's group. */
  readonly id: string;
  readonly entries: readonly { readonly match: readonly string[]; readonly without: readonly string[] }[];
  /** The samples are newer than this. If the period before ends then, each cluster goes on where it ended there. */
  readonly fromMs: number;
  /** The last evaluation so far. */
  readonly lastMs: number;
  /** The last evaluations of the clusters that are behind, by tenant, a line break and cluster. */
  readonly behind: Readonly<Record<string, number>>;
  /** Whether further evaluations follow. */
  readonly isOpen: boolean;
}

/** Oldest first. */
export const AGGREGATE_PERIODS: HeaderType<readonly AggregatePeriod[]> = {
  name: 'JSON',
  parse(text) {
    try {
      const periods: unknown = JSON.parse(text);
      return Array.isArray(periods) ? (periods as AggregatePeriod[]) : undefined;
    } catch {
      return undefined;
    }
  },
  format: (periods) => (periods.length === 0 ? '' : JSON.stringify(periods)),
};
