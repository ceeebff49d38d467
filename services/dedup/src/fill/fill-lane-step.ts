import { type FillStep } from '../election/fill/fill-plan.ts';

import { type ReplicaRecord } from '../seam/seam-reader.ts';

/** A term begins, or more targets join it; what went on from a time on, Unix ms, is looked at. */
export interface Begin {
  readonly kind: 'begin';
  readonly step: FillStep;
  readonly sinceMs: number;
}

/** A step of catching up. */
export type FillLaneStep =
  | Begin
  /** What the standby had sent before that. */
  | { readonly kind: 'before'; readonly records: readonly ReplicaRecord[] }
  /** Records of both replicas from there on. */
  | { readonly kind: 'records'; readonly records: readonly ReplicaRecord[] }
  /** Everything below `#reached` of the lane was given. */
  | { readonly kind: 'reached' };
