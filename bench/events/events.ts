import { delay } from '@tandem/testing';

import type { Clusters } from './clusters.ts';
import type { Program } from './program.ts';

const OUTAGE_MS = 90_000;
const ROLLOUT_MS = 60_000;
/** A restarting replica is away for longer than the failover timeout, and then scrapes twice before the other stops. */
const REPLICA_AWAY_MS = 40_000;
const BETWEEN_REPLICAS_MS = 30_000;

/** Resolves after the event's last step, such as starting a replica again. */
export type Happening = (clusters: Clusters, programs: readonly Program[]) => Promise<void> | void;

const killElected: Happening = (clusters) => clusters.control('kill', 0, Date.now());

/** They run in this order, so the first replica is still the elected one when it dies. */
export const EVENTS = {
  'replica-dies': killElected,
  'replica-returns': (clusters) => clusters.control('start', 0, Date.now()),
  restart: (_, programs) => restart(programs, 0),
  away: (_, programs) => restart(programs, OUTAGE_MS),
  'pods-fail': (clusters) => clusters.failThird(Date.now()),
  'pods-recover': (clusters) => clusters.recover(Date.now()),
  'rolling-restart': async (clusters) => {
    await restartReplica(clusters, 1);
    await delay(BETWEEN_REPLICAS_MS);
    await restartReplica(clusters, 0);
  },
  rollout: async (clusters) => {
    clusters.rollOut(Date.now(), ROLLOUT_MS);
    await delay(ROLLOUT_MS);
  },
  'store-outage': async (_, programs) => {
    for (const { store } of programs) store.isDown = true;
    await delay(OUTAGE_MS);
    for (const { store } of programs) store.isDown = false;
  },
  'many-die': killElected,
} as const satisfies Record<string, Happening>;

export type EventId = keyof typeof EVENTS;

export const EVENT_IDS = Object.keys(EVENTS) as EventId[];

const REPAIRS = [
  { damage: 'replica-dies', repair: 'replica-returns' },
  { damage: 'pods-fail', repair: 'pods-recover' },
] as const;

/** Lists the large pair's events. It adds the failure before each recovery, and the recovery before the next event. */
export function eventsOfPair(chosen: readonly EventId[]): readonly EventId[] {
  const wanted = new Set<EventId>(chosen.filter((id) => id !== 'many-die'));
  const last = EVENT_IDS.findLast((id) => wanted.has(id));
  for (const { damage, repair } of REPAIRS) {
    if (wanted.has(repair)) wanted.add(damage);
    if (wanted.has(damage) && damage !== last) wanted.add(repair);
  }
  return EVENT_IDS.filter((id) => wanted.has(id));
}

async function restart(programs: readonly Program[], pauseMs: number): Promise<void> {
  await Promise.all(programs.map(({ supervisor }) => supervisor.stop(pauseMs)));
  await delay(pauseMs);
}

async function restartReplica(clusters: Clusters, replica: number): Promise<void> {
  clusters.control('stop', replica, Date.now());
  await delay(REPLICA_AWAY_MS);
  clusters.control('start', replica, Date.now());
}
