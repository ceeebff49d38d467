export const MINUTE_MS = 60_000;
/** kube-prometheus scrapes and evaluates at this interval. */
export const INTERVAL_MS = 30_000;
export const WHOLE_SERIES = 3_000_000;

export const CALM_MS = 3 * MINUTE_MS;
export const GROWTH_MS = 2 * MINUTE_MS;
/** This includes the growth. */
export const FLOOD_MS = 5 * MINUTE_MS;
export const MAX_RECOVERY_MS = 15 * MINUTE_MS;
/** A neighbour's samples and pages may come this much later than the latest did before the flood. */
export const MAX_EXTRA_DELAY_MS = 15_000;

export const LOUD = 'loud';
/** The first of these tenants shares its partition with the loud one, and the second does not. */
export const NEIGHBOURS = ['near', 'far'] as const;
export const GROWN_LABEL = 'order_id';

export interface ExplosionPlan {
  readonly log: 'embedded' | 'kafka';
  readonly series: number;
  /** The folder with kube-prometheus' rules. */
  readonly rules: string;
}
