// Nothing about single targets is stored. After a takeover or an election, the log shows which ones need a decision.
import { QUEUES_APART_MS } from '@tandem/prometheus/series';

import type { Moment } from '../moment.ts';
import type { OutputView } from '../output-view.ts';
import type { Listed } from '../sent/listed.ts';
import { heldFromMs, newReachMs } from '../situation.ts';

/** Returns the targets that a standby supplies, and those of which samples of the elected replica may wait. */
export async function unsettledTargets(
  moment: Moment,
): Promise<Readonly<Record<'supplied' | 'held', ReadonlySet<number>>>> {
  const { view, open, isElection, until } = moment;
  const { situation } = view;
  // The stale markers of a failed scrape wait for the standby's next scrape, which can be an interval away.
  const markedFromMs = situation.nowMs - longestIntervalMs(view) - 2 * QUEUES_APART_MS;
  await open.recent.cover(Math.min(newReachMs(situation), markedFromMs), until);
  const isOthers = (row: number): boolean => view.sourceOf(row) !== situation.elected && view.isRunning(row);
  const supplied = new Set([...view.targets.all.keys()].filter((key) => view.liveKinds(key).some(isOthers)));
  const fromMs = isElection ? newReachMs(situation) : heldFromMs(situation);
  const mayWait = (sent: Listed): boolean => sent.arrivedMs >= fromMs || sent.mayHaveEnds;
  const own = open.recent
    .since(Math.max(situation.electedFromMs, Math.min(fromMs, markedFromMs)))
    .filter((sent) => sent.replica === situation.elected && !sent.hasPassed && mayWait(sent));
  return { supplied, held: await open.decoded.keysWithNews(own) };
}

function longestIntervalMs(view: OutputView): number {
  let longestMs = 0;
  for (const target of view.targets.all.values()) {
    for (const row of view.targets.kindsOf(target).rows.filter(view.isRunning))
      longestMs = Math.max(longestMs, view.table.intervalMs(row) || 0);
  }
  return longestMs;
}
