/** The answer covers as long as the audit's results are kept. */
export const DAY_MS = 86_400_000;

/** The reasons for which dedup drops a sample that no other replaces. Those of a `reject` are among the rejects. */
export const LOSING_DROPS: readonly string[] = ['series-limit', 'too-many-clusters', 'out-of-order'];

export interface Loss {
  /** A sentence without its full stop. */
  readonly what: string;
  /** The time since it last happened, if that is known. */
  readonly agoMs?: number;
  /** Whether the samples may have arrived after all. */
  readonly isUnsure?: boolean;
  readonly remedy: string;
  readonly link?: string;
}

export function sumOf<Item>(items: readonly Item[], valueOf: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + valueOf(item), 0);
}
