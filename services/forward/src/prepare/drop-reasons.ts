/** Why samples are left out of a request. */
export const SAMPLE_DROP_REASONS = ['native-histograms-disabled', 'other-tenant', 'relabeled', 'too-old'] as const;

/** Why something other than a sample, or the second copy of one, is left out. */
export const OMISSION_REASONS = [
  'start-timestamp-on-1.0',
  'histogram-in-both-forms',
  'exemplars-disabled',
  'exemplar-without-sample',
  'exemplars-not-in-format',
  'metadata-not-in-format',
] as const;

export type DropReason = (typeof SAMPLE_DROP_REASONS)[number] | (typeof OMISSION_REASONS)[number];

export type DropCounts = Partial<Record<DropReason | 'aggregated', number>>;
