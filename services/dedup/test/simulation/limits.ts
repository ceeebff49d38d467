// The limits of the promises (docs/samples/elections.md), as they apply to a world.
import { FAR_AHEAD_MS } from '@tandem/prometheus/series';

import type { Violation } from './invariants.ts';
import { IDLE_MS } from './world/stories.ts';
import { type Fault, idOf, type World } from './world/world.ts';

/** The longest that a hole waits for another replica. */
const WAIT_MS = 150_000;
/** A move waits this long for the rest of a scrape. */
const GRACE_MS = 30_000;
/** These stories happen without anything going wrong. */
const NO_FAULTS = new Set(['churn', 'strays']);
const MAY_LAPSE = new Set(['gap', 'stop', 'false-end', 'no-end', 'query', 'live-query', 'replay']);

const LIMITS: Readonly<Record<string, (world: World, finding: Violation) => boolean>> = {
  "Tandem's clock leaps ahead": isDueToLeap,
  "a sender's clock has just jumped": followsClockJump,
  'each replica lacks another target, as in a rename': mayBeRenamed,
  'strays hide a restart around an outage': isHiddenByStrays,
  'a counter that differs by replica falls at a change of replica': isOwnCounter,
};

/** Returns the reason why something is outside the promises, if it is. */
export function excuseFor(world: World, finding: Violation): string | undefined {
  return Object.entries(LIMITS).find(([, applies]) => applies(world, finding))?.[0];
}

/** Checks whether something may happen because two faults come within a minute of each other. */
export function isLapse({ stories, jump }: World, { rule, detail }: Violation): boolean {
  if (stories.filter((story) => !NO_FAULTS.has(story)).length + Number(jump !== undefined) < 2) return false;
  if (rule === 'ledger') return detail.startsWith('smooth');
  if (Math.abs(jump?.byMs ?? 0) > FAR_AHEAD_MS) return rule !== 'invented' && rule !== 'error';
  return MAY_LAPSE.has(rule) || (rule === 'double' && detail.includes('too close'));
}

/** The counter of a target that differs by replica has to jump at an election. `askIncrease` counts those jumps. */
function isOwnCounter({ clusters }: World, { rule, series }: Violation): boolean {
  const own = clusters.flatMap(({ jobs }) => jobs.filter(({ isOwn }) => isOwn === true));
  return rule === 'false-reset' && own.some((job) => job.series.some((each) => idOf(each) === series));
}

/** A leap ahead looks like a pause: it ends the waits for other replicas, and may leave the cluster vacant. */
function isDueToLeap({ jump, stories }: World, { rule, detail, timestampMs = NaN }: Violation): boolean {
  if (
    jump === undefined ||
    jump.byMs < 0 ||
    timestampMs < jump.fromMs - WAIT_MS ||
    timestampMs > jump.untilMs + GRACE_MS
  )
    return false;
  const electsAnew = jump.byMs >= IDLE_MS;
  if (rule === 'double') return electsAnew && detail.includes('too close');
  return (stories.length > 0 || electsAnew) && ['gap', 'query', 'live-query', 'false-end'].includes(rule);
}

/**
 * A sender's clock that jumps breaks the beat of its series, which then show a hole again only after four intervals.
 * Its own counters seem to fall when it is set back, which can hide a fall at a move that a second fault causes.
 */
function followsClockJump({ clusters, stories }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const slowestMs = Math.max(...clusters.flatMap(({ jobs }) => jobs.map(({ intervalMs }) => intervalMs)));
  const faults = clusters.flatMap(({ replicas }) => replicas.flatMap((replica) => replica.faults));
  const isNear = ({ kind, fromMs, untilMs, byMs = 0 }: Fault): boolean =>
    kind === 'clock' &&
    untilMs !== Infinity &&
    Math.abs(byMs) <= FAR_AHEAD_MS &&
    timestampMs > fromMs - Math.abs(byMs) &&
    timestampMs < untilMs + Math.abs(byMs) + 4 * slowestMs;
  const hasSecondFault = stories.filter((story) => story !== 'strays').length > 1;
  return (rule === 'gap' || (rule === 'false-reset' && hasSecondFault)) && faults.some(isNear);
}

/** Two replicas that each lack another target look just like a pair in the middle of a rename, so nothing is added. */
function mayBeRenamed({ clusters }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const lacking = clusters.flatMap(({ replicas, jobs }) => {
    const slackMs = WAIT_MS + 3 * Math.max(...jobs.map(({ intervalMs }) => intervalMs));
    const isNear = ({ kind, fromMs, untilMs }: Fault): boolean =>
      kind === 'skipped' && timestampMs > fromMs - slackMs && timestampMs < untilMs;
    return replicas.flatMap(({ name, faults }) => faults.filter(isNear).map(({ job }) => ({ name, job })));
  });
  const isCrossed = lacking.some((one) => lacking.some(({ name, job }) => name !== one.name && job !== one.job));
  return isCrossed && ['gap', 'stop', 'false-end'].includes(rule);
}

/** After an outage, strays can make a replica seem to be back. A cohort that it supplied is then ended too early. */
function isHiddenByStrays({ stories, outages }: World, { rule, timestampMs = NaN }: Violation): boolean {
  const isNear = outages.some(({ fromMs, untilMs }) => timestampMs > fromMs - WAIT_MS && timestampMs < untilMs);
  const hasRestart = stories.some((story) => story.includes('restart') || story === 'roll');
  return stories.includes('strays') && hasRestart && isNear && ['gap', 'false-end'].includes(rule);
}
