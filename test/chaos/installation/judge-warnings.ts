// A healthy installation gets no warning. Each one of `doctor`, and each shipped alert, needs an event that explains it.
import { Excuses } from '@tandem/testing';

import { ELECTED_KILLED, type PastEvent, TANDEM_KILLED, TARGETS_BLOCKED } from './events.ts';
import { type Run, secondsOf } from './run.ts';
import type { Checkup } from './warnings.ts';

export interface WarningsOutcome {
  readonly findings: readonly string[];
  readonly excuses: Excuses;
}

interface Explanation {
  readonly warning: RegExp;
  readonly isCause: (event: PastEvent) => boolean;
  /** Whether it stays true after its event. */
  readonly isLasting?: true;
  readonly reason: string;
}

/** A warning may outlast its event by this many steps of the plan, in which a stopped process comes back and sends. */
const RECOVERY_STEPS = 2;
/**
 * Most shipped alerts wait for longer than a run lasts. One that has been pending for this long counts as if it fired.
 * A shorter time would count `TandemNoStandby` before the monitor has the two scrapes that its rate needs.
 */
const PENDING_MS = 60_000;

const EXPLANATIONS: readonly Explanation[] = [
  {
    warning: /an elected replica that is overdue|only one replica that sends/u,
    isCause: ({ name }) => name === ELECTED_KILLED || /restarts|returns/u.test(name),
    reason: 'a warning about a replica that is down',
  },
  {
    warning: /their counters jump at a failover: \{job="self", instance="self-0"\}\.$/u,
    isCause: ({ name }) => name === TARGETS_BLOCKED,
    isLasting: true,
    reason: 'a warning about the target that does differ by replica',
  },
  {
    warning: /is not running|is not ready|has stopped reporting|not been heard since Tandem stopped/u,
    isCause: ({ name }) => name === TANDEM_KILLED,
    reason: 'a warning about a Tandem that is down',
  },
];

/**
 * The reduced store asks for every job to be aggregated, also those whose metrics the plan has made unfit for it. Doctor
 * must not pass over them in silence. Each reason is true of the metrics beside it, and of no others.
 */
const UNFIT_METRICS: readonly (readonly [reason: string, metric: RegExp])[] = [
  [
    'neither metadata nor its name and values show',
    /^(?:\w+_clock_seconds|app:scraped:seconds|pod:queue_seconds:top3)$/u,
  ],
  ['its samples are over a minute older', /^cloud_clock_seconds$/u],
  // Tandem itself has the last two only while a request to the disk is under way, or while samples wait.
  [
    'it has samples less often than every two minutes',
    /^(?:rare_clock_seconds|nodejs_active_requests|tandem_dedup_cluster_waiting_samples)$/u,
  ],
  ['its samples come at intervals too uneven', /^container_cpu_usage_seconds_total$/u],
];

const LAG = /The consumer \S+ is up to .+ behind| is behind\.$/u;

/** @param isTimed whether the machine is idle, so that Tandem has no reason to fall behind */
export function judgeWarnings(
  run: Pick<Run, 'plan' | 'originMs' | 'events' | 'checkups'>,
  isTimed: boolean,
): WarningsOutcome {
  const { plan, originMs, events, checkups } = run;
  const excuses = new Excuses();
  const findings = checkups.length === 0 ? ['doctor has never run'] : [];
  for (const checkup of checkups) {
    const begun = events.filter(({ fromMs }) => fromMs <= checkup.toMs);
    const recent = begun.filter(({ toMs }) => checkup.fromMs <= toMs + RECOVERY_STEPS * plan.stepMs);
    const explanations = EXPLANATIONS.filter(({ isCause, isLasting }) => (isLasting ? begun : recent).some(isCause));
    for (const text of warningsIn(checkup, excuses)) {
      const explanation = explanations.find(({ warning }) => warning.test(text));
      if (explanation !== undefined) excuses.add(explanation.reason);
      else if (plan.hasReducedStore && namesUnfitMetrics(text))
        excuses.add('a warning about a metric that is unfit for aggregation');
      else if (!isTimed && LAG.test(text)) excuses.add('a warning about lag on a busy machine');
      else findings.push(`at ${secondsOf(checkup.fromMs, originMs)} s, ${text}`);
    }
  }
  return { findings, excuses };
}

function namesUnfitMetrics(text: string): boolean {
  const [, why = '', names = ''] =
    /^doctor says: Store reduced gets a metric raw if (.+?): (.+?)(?: and \d+ more)?\.$/u.exec(text) ?? [];
  return UNFIT_METRICS.some(
    ([reason, metric]) => why.startsWith(reason) && names.split(', ').every((name) => metric.test(name)),
  );
}

function warningsIn({ problems, alerts, toMs }: Checkup, excuses: Excuses): readonly string[] {
  const lasting = alerts.filter(
    ({ state, activeAt }) => state === 'firing' || toMs - Date.parse(activeAt) >= PENDING_MS,
  );
  excuses.add('a shipped alert that has been pending for under a minute', alerts.length - lasting.length);
  return [
    ...problems.map((problem) => `doctor says: ${problem}`),
    ...lasting.map(({ labels, state }) => `a shipped alert is ${state}: ${JSON.stringify(labels)}`),
  ];
}
