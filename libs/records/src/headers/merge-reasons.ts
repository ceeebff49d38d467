/** The reasons for which dedup emits samples that did not pass on arrival. */
export const MERGE_REASONS = {
  elected: 'the elected replica has the next scrape of its target',
  stays: 'its target stays with the replica that had the last scrape',
  missed: 'the source of its target missed a scrape that this replica has',
  ended: 'no replica continues its target',
  hole: 'no replica has the scrapes of its target before it',
  earlier: 'this replica had its target before the elected one',
  'standby-only': 'only a standby has its target',
  lacking: 'the replica that supplies its target lacks the series',
  orphan: 'the elected replica lacks its target, and no standby may continue it',
} as const;

export type MergeReason = keyof typeof MERGE_REASONS;
