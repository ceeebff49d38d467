/** The records that count for the decisions on a target. Times are Unix ms. */
export interface Reach {
  /** They arrived from this log time on. */
  readonly fromMs: number;
  /** They have a timestamp from this time on. Hours of a backlog can arrive within minutes. */
  readonly oldestMs: number;
}

export function isWithin(reach: Reach, sent: { readonly arrivedMs: number; readonly newestMs: number }): boolean {
  return sent.arrivedMs >= reach.fromMs && sent.newestMs >= reach.oldestMs;
}

export function widestOf(reaches: readonly Reach[]): Reach {
  return {
    fromMs: reaches.reduce((least, { fromMs }) => Math.min(least, fromMs), Infinity),
    oldestMs: reaches.reduce((least, { oldestMs }) => Math.min(least, oldestMs), Infinity),
  };
}
