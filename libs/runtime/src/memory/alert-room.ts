// An alert cannot give way, because it would resolve. So the budget decides whether new ones may begin.

/** What a firing alert takes in rollup, the notifier and the alerts service together. */
const BYTES = { alert: 5000, pair: 350, character: 6 };
/** One rule leaves a quarter of the room to those that fire after it. */
const RULE_SHARE = 0.75;

/** A rule may always have this much in each cluster, which is about 25 alerts. */
export const FEW_ALERTS_BYTES = 262_144;

/** Estimates an alert's memory from the number of its labels and annotations, and from their length. */
export function alertBytes(pairs: number, characters: number): number {
  return BYTES.alert + pairs * BYTES.pair + characters * BYTES.character;
}

/** Returns what the alerts of one rule may take, given the limit of all alerts and what the others hold. */
export function roomForAlerts(limitBytes: number, othersBytes: number): number {
  return Math.max(FEW_ALERTS_BYTES, (limitBytes - othersBytes) * RULE_SHARE);
}
