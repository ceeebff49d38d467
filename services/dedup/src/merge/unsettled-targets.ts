// Nothing about single targets is stored. After a takeover or an election, the log shows which ones need a decision.
import { inTurn } from '@tandem/runtime/time';

import type { Listed } from './listed.ts';
import type { Moment } from './moment.ts';
import type { OutputView } from './output-view.ts';
import { GRACE_MS, heldFromMs, newReachMs } from './situation.ts';

/** Returns the targets that a standby supplies, and those of which samples of the elected replica may wait. */
export async function unsettledTargets(moment: Moment): Promise<ReadonlySet<number>> {
  const { view, open, reader, stream, options, isElection, until } = moment;
  const { table, situation } = view;
  // The stale markers of a failed scrape wait for the standby's next scrape, which can be an interval away.
  const markedFromMs = situation.nowMs - longestIntervalMs(view) - 2 * GRACE_MS;
  await open.recent.cover(Math.min(newReachMs(situation), markedFromMs), until);
  const isOthers = (row: number): boolean => view.sourceOf(row) !== situation.elected && view.isRunning(row);
  const keys = new Set([...view.targets.all.keys()].filter((key) => view.targets.someRow(view.recent(key), isOthers)));
  const fromMs = isElection ? newReachMs(situation) : heldFromMs(situation);
  const mayWait = ({ arrivedMs, scrapes }: Listed): boolean =>
    arrivedMs >= fromMs || scrapes.some((scrape) => scrape === undefined || scrape.content === 'markers');
  const own = open.recent
    .since(Math.max(situation.electedFromMs, Math.min(fromMs, markedFromMs)))
    .filter((sent) => sent.replica === situation.elected && mayWait(sent));
  const unknown = own.filter(({ runs }) => runs.keys.some((key) => !keys.has(key)));
  let next = 0;
  for await (const entry of reader.fetch(
    stream,
    unknown.map(({ offset }) => offset),
  )) {
    const { keys: all = [], counts = [] } = unknown[next++]?.runs ?? {};
    await inTurn(() => {
      const samples = entry && reader.decode(entry);
      for (let run = 0, at = 0; samples !== undefined && run < all.length; run++) {
        for (const end = at + (counts[run] ?? 0); at < end; at++) {
          const row = table.find(samples.high(at), samples.low(at));
          if (row < 0 || samples.timestampMs(at) > table.lastMs(row)) keys.add(all[run] ?? 0);
        }
      }
    }, options.clock);
  }
  return keys;
}

function longestIntervalMs(view: OutputView): number {
  let longestMs = 0;
  for (const target of view.targets.all.values()) {
    for (const row of view.targets.rowsOf(target, view.isRunning))
      longestMs = Math.max(longestMs, view.table.intervalMs(row) || 0);
  }
  return longestMs;
}
