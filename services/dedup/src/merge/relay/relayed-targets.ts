// Says which targets go to the relay. That follows from the log alone, and not from which of them are loaded.
import { inTurn } from '@tandem/runtime/time';

import type { Moment } from '../moment.ts';
import { type EvenTarget, evenTarget } from './cuts.ts';
import { relay, standInOf } from './relay.ts';

/** Returns a target if the replica that was elected before has left it even. */
function leftByElection(key: number, { view, elected }: Moment): EvenTarget | undefined {
  const target = view.recent(key)?.source === elected.replica ? undefined : evenTarget(key, view);
  return target !== undefined && target.source !== elected.replica && target.epoch < elected.epoch ? target : undefined;
}

/**
 * Leaves those targets unloaded until the next tick that the relay may then take. Returns the others.
 *
 * @param supplied those with series of another replica than the elected one
 * @param held those of which a sample of the elected replica waits
 */
export function withoutRelayed(moment: Moment, supplied: Iterable<number>, held: Iterable<number>): readonly number[] {
  const { view, open } = moment;
  const heldKeys = new Set(held);
  const others: number[] = [];
  for (const key of new Set([...supplied, ...heldKeys])) {
    const isHeld = heldKeys.has(key);
    const target = isHeld ? leftByElection(key, moment) : evenTarget(key, view);
    if (target === undefined || (open.all.get(key)?.standing.kind ?? 'relayed') !== 'relayed') others.push(key);
    else open.leaveToRelay(key, { samples: isHeld ? target.series : 0, isHeld });
  }
  return others;
}

/**
 * Relays what it can of the due targets, and takes those out of the set.
 *
 * @param isAway whether a standby stands in for the elected replica. Otherwise that takes over from the one before it.
 */
export async function relayDue(moment: Moment, keys: Set<number>, isAway: boolean, maxSamples: number): Promise<void> {
  const { view, open, elected } = moment;
  const replica = isAway ? standInOf(view.situation) : elected.replica;
  if (replica === undefined || !view.situation.fills) return;
  const leftByAbsence = (key: number): EvenTarget | undefined => {
    const target = open.all.get(key)?.mayHoldSamples(view) === true ? undefined : evenTarget(key, view);
    return target?.source === elected.replica || target?.source === replica ? target : undefined;
  };
  const targets: EvenTarget[] = [];
  for (const key of keys) {
    const target = await inTurn(
      () => (isAway ? leftByAbsence(key) : leftByElection(key, moment)),
      moment.options.clock,
    );
    if (target !== undefined) targets.push(target);
  }
  const waiting = await relay(moment, replica, targets, maxSamples);
  for (const [key, samples] of waiting) {
    const isOthers = view.describeTarget(key).source !== elected.replica;
    // The elected replica's later samples of a target that it has just got need the table.
    if (!isAway && !isOthers && samples > 0) continue;
    open.leaveToRelay(key, { samples, isHeld: !isAway }).isUnsettled = isOthers;
    keys.delete(key);
  }
}

/** Emits what a replica that has just been elected sent since the last tick, and returns the targets that this settles. */
export async function finishRelay(
  moment: Moment,
  keys: Iterable<number>,
  maxSamples: number,
): Promise<ReadonlySet<number>> {
  const { view, elected } = moment;
  const own = [...keys]
    .flatMap((key) => evenTarget(key, view) ?? [])
    .filter(
      ({ source, epoch, lastMs }) =>
        source === elected.replica && epoch === elected.epoch - 1 && lastMs > view.situation.electedFromMs,
    );
  const waiting = await relay(moment, elected.replica, own, maxSamples);
  return new Set([...waiting].flatMap(([key, samples]) => (samples === 0 ? key : [])));
}
