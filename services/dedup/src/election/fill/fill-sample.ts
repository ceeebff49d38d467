import { type SeamSample } from '../seam-table.ts';

/** The fields of a sample that a fill needs besides its timestamp. */
export interface FillSample extends SeamSample {
  /** Halves of the hash of its job and instance. */
  readonly targetHigh: number;
  readonly targetLow: number;
  /** This is set for a scrape's own series, which are `up` and the `scrape_*` series. */
  readonly report: 'up' | 'scrape' | undefined;
}

/** Decides whether a sample is emitted. */
export interface FillJudge {
  admits(high: number, low: number, timestampMs: number, sample: FillSample): boolean;
}

export type FillVisitor = (high: number, low: number, timestampMs: number, sample: FillSample) => void;

/** The replica that an emitted sample came from. `other` is neither the elected replica nor the current standby. */
export type FillSource = 'elected' | 'standby' | 'other';

/** Checks whether a sample says that its replica has lost the series. */
export function isAway({ stale, report, value }: FillSample): boolean {
  return stale || (report === 'up' && value === 0);
}
