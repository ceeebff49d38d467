import { isUpKey } from '@tandem/remote-write';
import { inTurn } from '@tandem/runtime/time';

import { type Held, NOTHING_HELD } from '../../output/watermark.ts';
import { keyText } from '../../replica-record.ts';
import { Evidence } from '../evidence/evidence.ts';
import { Neighbours } from '../evidence/neighbours.ts';
import type { Moment } from '../moment.ts';
import type { Cohort } from '../sent/cohorts.ts';
import type { OpenTarget } from '../sent/open-target.ts';
import { dueMs } from '../situation.ts';
import type { Session } from '../write/cohort-writer.ts';
import { Emission } from '../write/emission.ts';
import { CohortDecision, type Outcome } from './cohort-decision.ts';
import { mayBeOrphan } from './next-scrape.ts';

/** The watermark waits for cohorts up to this interval and delay. Slower ones would stall it for minutes. */
const WAITED_FOR_MS = 66_000;
/** A tick may emit this many samples for each that has just arrived. */
const CATCH_UP_FACTOR = 1.25;

/** How the decisions of one moment leave a stream. */
export interface Decided {
  /** Whether a cohort waits for time to pass. */
  readonly isWaiting: boolean;
  /** The number of the elected replica's samples that still wait. */
  readonly heldSamples: number;
  /** The oldest last sample among the waiting cohorts that the watermark waits for (Unix ms), or ∞. */
  readonly waitingFromMs: number;
  /** What waits although the pace of its series may not announce it. */
  readonly held: Held;
  /** The number of series that each standby supplies. */
  readonly filled: ReadonlyMap<string, number>;
}

export const NOTHING_WAITS: Decided = {
  isWaiting: false,
  heldSamples: 0,
  waitingFromMs: Infinity,
  held: NOTHING_HELD,
  filled: new Map(),
};

/**
 * Chooses which replica supplies the next scrapes of each given target, and writes those scrapes to `deduped`.
 *
 * @param maxSamples once it has emitted this many, the other targets wait for the next tick
 */
export async function decideOn(targets: readonly OpenTarget[], moment: Moment, maxSamples: number): Promise<Decided> {
  const { view, options, stream } = moment;
  const evidence = new Evidence(moment);
  const emission = new Emission(moment);
  const session: Session = { moment, evidence, emission };
  const filled = new Map<string, number>();
  let { isWaiting, heldSamples, waitingFromMs, held } = NOTHING_WAITS;
  let isPutOff = false;
  const note = (outcome: Outcome): void => {
    const { source, series } = outcome.emitted;
    if (isFilled(outcome, moment)) filled.set(source, (filled.get(source) ?? 0) + series);
    waitingFromMs = Math.min(waitingFromMs, watermarkLimitOf(outcome, moment));
    isWaiting ||= outcome.isWaiting;
  };
  // What becomes of an `up` is evidence for the other series of its scrape. Of those, the stalest go first.
  const lastMs = ({ key }: OpenTarget): number => view.recent(key)?.lastMs ?? view.situation.nowMs;
  const ordered = targets
    .map((target) => ({ target, rank: isUpKey(target.key) ? 0 : lastMs(target) }))
    .sort((a, b) => a.rank - b.rank || a.target.key - b.target.key);
  for (const { target } of ordered) {
    const { key, standing } = target;
    if (standing.kind === 'relayed') {
      note({
        emitted: view.describeTarget(key),
        isWaiting: target.isUnsettled || standing.samples > 0,
        waitingFromMs: Infinity,
      });
      if (standing.isHeld) heldSamples += standing.samples;
      continue;
    }
    if (!target.isLoaded || emission.samples >= maxSamples) {
      isPutOff = true;
      waitingFromMs = Math.min(waitingFromMs, putOffFromMs(key, moment));
      continue;
    }
    target.trim(view);
    const cohorts = await inTurn(() => target.cohorts(view), options.clock);
    const neighbours = new Neighbours(key, cohorts, view);
    let isUndecided = false;
    for (const cohort of cohorts) {
      const outcome = await inTurn(() => new CohortDecision(session, key, cohort, neighbours).run(), options.clock);
      note(outcome);
      held = withUnannounced(held, cohort, outcome);
      // A new owner would look at a possible orphan however old it is, and must not decide anything else than this one.
      isUndecided ||= outcome.isWaiting || mayBeOrphan(outcome.emitted, view.situation);
    }
    const heldOfTarget = target.heldSamples(view);
    target.isUnsettled = heldOfTarget > 0 || view.isSupplied(key) || (isUndecided && target.isUnsettled);
    heldSamples += heldOfTarget;
  }
  options.state.watermark.noteHeld(keyText(stream.key), held.sampleMs, held.markerMs);
  await emission.write();
  if (isPutOff) held = options.state.watermark.heldBy(keyText(stream.key));
  return { isWaiting: isWaiting || isPutOff, heldSamples, waitingFromMs, held, filled };
}

/**
 * Returns how many samples a tick may emit: more than the stream's replicas have just sent, so that it catches up, but
 * not all that a failover owes. The partition's other clusters would wait for that, and one commit would have to hold it.
 */
export function tickSamples({ options, open, view }: Moment): number {
  return options.budget.limits.tickSamples + CATCH_UP_FACTOR * open.recent.samplesSince(view.situation.nowMs - 1000);
}

/** Returns the time that the watermark must not pass because a target has yet to be decided (Unix ms), or ∞. */
function putOffFromMs(key: number, { view }: Moment): number {
  const target = view.recent(key);
  return target?.hasData === true && target.lastMs >= view.situation.slowestMs - 2 * WAITED_FOR_MS
    ? target.lastMs
    : Infinity;
}

/**
 * Whether a standby supplies a cohort. With scrapes every 15 s, one last seen at 12:00:00 counts until about 12:00:30.
 */
function isFilled({ emitted, isWaiting }: Outcome, { view: { situation }, elected }: Moment): boolean {
  const { seenMs, intervalMs, isRunning, source, epoch } = emitted;
  if (!isRunning || source === elected.replica || epoch !== elected.epoch) return false;
  return situation.clockMs <= dueMs(seenMs, 2 * intervalMs) || isWaiting || mayBeOrphan(emitted, situation);
}

/** Returns the time that the watermark must not pass because of a cohort (Unix ms), or ∞. */
function watermarkLimitOf({ emitted, isWaiting, waitingFromMs, isDropped }: Outcome, { view }: Moment): number {
  // Dedup may never fill a dropped cohort. Rollup waits for the watermark, so holding it back would only delay pages.
  if (isDropped === true) return Infinity;
  const { lastMs, seenMs, intervalMs, isRunning } = emitted;
  const isWaitedFor = isRunning && intervalMs <= WAITED_FOR_MS && seenMs - lastMs <= WAITED_FOR_MS;
  if (!isWaitedFor || !(isWaiting || mayBeOrphan(emitted, view.situation))) return Infinity;
  return Math.max(lastMs - 2 * WAITED_FOR_MS, Math.min(lastMs, waitingFromMs));
}

/**
 * Adds the waiting scrapes of a cohort that rules would not expect. After a sample at 12:00:00 with an interval of 15
 * s, they expect one at 12:00:15, but neither one at 12:00:04 nor the first of a series that had ended.
 */
function withUnannounced(held: Held, { copies }: Cohort, { emitted, isWaiting }: Outcome): Held {
  if (!isWaiting) return held;
  const { lastMs, intervalMs, isRunning } = emitted;
  let { sampleMs, markerMs } = held;
  for (const scrapes of copies.values()) {
    const first = scrapes.find(({ timeMs, kind }) => timeMs > lastMs && (isRunning || kind !== 'end'));
    if (first === undefined || (isRunning && !(first.timeMs < lastMs + intervalMs / 2))) continue;
    if (first.kind === 'end') markerMs = Math.min(markerMs, first.timeMs);
    else sampleMs = Math.min(sampleMs, first.timeMs);
  }
  return { sampleMs, markerMs };
}
