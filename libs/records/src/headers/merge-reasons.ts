/** The reasons for which dedup emits samples that did not pass on arrival. */
export const MERGE_REASONS = {
  silence: 'the elected replica had fallen silent',
  failure: 'the elected replica could not scrape its target',
  election: 'its replica had sent it as a standby, and was then elected',
  end: 'a standby saw the series end while its target was being filled',
  orphan: 'its source is no longer elected, and the elected replica does not continue the series',
  order: 'it waited for older samples while its sender was catching up',
} as const;

export type MergeReason = keyof typeof MERGE_REASONS;
