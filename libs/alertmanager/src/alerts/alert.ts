import { type LabelSet } from '../labels/label-set.ts';

/** A stored alert. Times are Unix ms. */
export interface Alert {
  /** The alert's identity. There is at least one label, and no value is empty. */
  readonly labels: LabelSet;
  /** Values may be empty. */
  readonly annotations: LabelSet;
  readonly startsAtMs: number;
  /** The alert resolves at this time unless it is posted again. */
  readonly endsAtMs: number;
  /** The time it was last received. */
  readonly updatedAtMs: number;
  /** True if no end was posted, so that `endsAtMs` is the receive time plus `resolve_timeout`. */
  readonly timeout: boolean;
  /** The link to the alert's source as posted, or "". */
  readonly generatorUrl: string;
}

/** An alert resolves only by reaching its end time. */
export function isResolved({ endsAtMs }: Pick<Alert, 'endsAtMs'>, nowMs: number): boolean {
  return endsAtMs <= nowMs;
}
