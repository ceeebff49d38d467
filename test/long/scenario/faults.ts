import { delay, until } from '@tandem/testing';

import { type Stage } from '../stage/stage.ts';
import { type Pair, untilElected } from './pair.ts';
import { type Fault, PAUSE_MS } from './plan.ts';

/** Applies the plan's fault to the elected replica and resolves when it is over. */
export function strike(stage: Stage, pair: Pair): Promise<void> {
  return FAULTS[pair.plan.fault](stage, pair);
}

/** A replica is killed this long before the scrape that it should miss. */
const BEFORE_SCRAPE_MS = 200;

const FAULTS: Readonly<Record<Fault, (stage: Stage, pair: Pair) => Promise<void>>> = {
  kill: killElected,
  ahead: killElected,
  behind: killElected,
  pause: pauseElected,
  partition: partitionElected,
  restart: restartElected,
  replace: replaceElected,
};

async function killElected(stage: Stage, { plan, elected, standby }: Pair): Promise<void> {
  await elected.kill();
  await untilElected(stage, plan, standby);
}

async function pauseElected(stage: Stage, pair: Pair): Promise<void> {
  const { plan, elected, standby } = pair;
  const fromMs = Date.now();
  elected.pause();
  try {
    await untilElected(stage, plan, standby);
    await delay(PAUSE_MS - (Date.now() - fromMs));
  } finally {
    elected.resume();
  }
  await untilHeardAgain(pair, Date.now());
}

/** The replica keeps scraping during the network partition and sends its backlog afterwards. */
async function partitionElected(stage: Stage, pair: Pair): Promise<void> {
  const { plan, elected, standby } = pair;
  const fromMs = Date.now();
  elected.way.link.silence();
  try {
    await untilElected(stage, plan, standby);
    await delay(plan.interval.partitionMs - (Date.now() - fromMs));
  } finally {
    elected.way.link.heal();
  }
  await untilHeardAgain(pair, Date.now());
}

/** Kills the replica just before a scrape and restarts it at once with an empty disk. */
async function restartElected(_stage: Stage, pair: Pair): Promise<void> {
  const { recording, elected, plan } = pair;
  const { intervalMs } = plan.interval;
  // The next scrape is a whole number of intervals after the last one that arrived.
  await delay(modulo(recording.newestMs(elected.name) - BEFORE_SCRAPE_MS - Date.now(), intervalMs));
  await elected.kill();
  await elected.startEmpty();
  await untilHeardAgain(pair, Date.now());
}

/** Kills the replica and restarts it with an empty disk after the failover. */
async function replaceElected(stage: Stage, pair: Pair): Promise<void> {
  await pair.elected.kill();
  await untilElected(stage, pair.plan, pair.standby);
  await pair.elected.startEmpty();
  await untilHeardAgain(pair, Date.now());
}

/** Waits until the faulty replica has sent a newer sample, and therefore its whole backlog. */
async function untilHeardAgain({ plan, recording, elected }: Pair, sinceMs: number): Promise<void> {
  await until(() => recording.newestMs(elected.name) > sinceMs, {
    what: `replica ${elected.name} of ${plan.id} heard again`,
    timeoutMs: 180_000 + 4 * plan.interval.intervalMs,
    intervalMs: 100,
  });
}

function modulo(value: number, by: number): number {
  return ((value % by) + by) % by;
}
