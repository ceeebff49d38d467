// Nothing about single targets is stored. After a takeover or an election, the log shows which ones need a decision.
import { inTurn } from '@tandem/runtime/time';

import type { Moment } from './moment.ts';
import { heldFromMs, newReachMs } from './situation.ts';

/** Returns the targets that a standby supplies, and those of which samples of the elected replica may wait. */
export async function unsettledTargets(moment: Moment): Promise<ReadonlySet<number>> {
  const { view, open, reader, stream, options, isElection, until } = moment;
  const { table, situation } = view;
  await open.recent.cover(newReachMs(situation), until);
  const isOthers = (row: number): boolean => view.sourceOf(row) !== situation.elected && view.isRunning(row);
  const keys = new Set([...view.targets.all.keys()].filter((key) => view.targets.someRow(view.recent(key), isOthers)));
  const fromMs = Math.max(situation.electedFromMs, isElection ? newReachMs(situation) : heldFromMs(situation));
  const own = open.recent.since(fromMs).filter(({ replica }) => replica === situation.elected);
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
