// What happens to the installation after its healthy phase. Each event hits all pairs at once.
import { delay, until } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import type { Page } from './exporters.ts';
import { isPair, type Rollout } from './plan.ts';
import type { Sender } from './senders.ts';
import type { Stage } from './stage.ts';

/** The roles are those of the plain way, at the start of an event. */
interface Pair {
  readonly cluster: string;
  readonly elected: Sender;
  readonly standby: Sender;
}

interface Event {
  readonly name: string;
  readonly act: (stage: Stage) => Promise<unknown>;
  /** The pause that follows, in the plan's steps. It begins when the event ends, so a slow machine piles none up. */
  readonly steps: number;
}

export interface PastEvent extends Span {
  readonly name: string;
}

export const TARGETS_BLOCKED = 'the elected replica cannot reach some targets, and an exporter moves';
export const ELECTED_KILLED = 'the elected replica is killed, until the plain way has failed over';
export const TANDEM_KILLED = 'Tandem is killed and started again';

/** The most time that a killed Tandem gets to come back. */
const RESTART_MS = 10_000;

const UNREACHABLE: readonly Page[] = ['app', 'cadvisor', 'cloud', 'clocks', 'self', 'database'];
const RELOADED: readonly Rollout[] = ['reload-standby-first', 'reload-elected-first'];
const ALL_RESTARTED: readonly Rollout[] = [...RELOADED, 'restart-standby-first', 'restart-elected-first'];

const EVENTS: readonly Event[] = [
  { name: TARGETS_BLOCKED, act: blockAndEvict, steps: 0.7 },
  {
    name: 'each replica reloads with renames of its own',
    act: ofPairs(({ elected, standby }) =>
      settleAll([
        reload(elected, ['reload-elected-first']),
        reload(standby, ['reload-standby-first', 'reload-taken-back']),
      ]),
    ),
    steps: 1.5,
  },
  {
    name: "each replica reloads with the other's renames, and one is taken back",
    act: ofPairs(({ elected, standby }) => settleAll([reload(elected, RELOADED), reload(standby, RELOADED)])),
    steps: 1.2,
  },
  { name: ELECTED_KILLED, act: ofPairs(killElected), steps: 0.4 },
  { name: 'the killed replica returns', act: ofPairs(({ standby }) => standby.peer.process.start()), steps: 0.7 },
  {
    name: 'the standby restarts with renames',
    act: ofPairs(({ standby }) => restart(standby, [...RELOADED, 'restart-standby-first'])),
    steps: 1.3,
  },
  {
    name: 'the elected replica restarts between two scrapes, with those renames and more',
    act: ofPairs(restartBetweenScrapes),
    steps: 1.2,
  },
  {
    name: 'the standby restarts with all renames',
    act: ofPairs(({ standby }) => restart(standby, ALL_RESTARTED)),
    steps: 0.7,
  },
];
const LAST_EVENT: Event = { name: TANDEM_KILLED, act: killTandem, steps: 0.6 };

/** Plays all events, and resolves at the end of the run. */
export async function playEvents(stage: Stage, report: (name: string) => void): Promise<PastEvent[]> {
  const past: PastEvent[] = [];
  for (const { name, act, steps } of stage.world.plan.killsTandem ? [...EVENTS, LAST_EVENT] : EVENTS) {
    report(name);
    const fromMs = Date.now();
    await act(stage);
    past.push({ name, fromMs, toMs: Date.now() });
    await delay(steps * stage.world.plan.stepMs);
  }
  return past;
}

/** Returns the time for which a killed Tandem is excused. A slow start does not prolong it. */
export function outageOf(events: readonly PastEvent[]): Span | undefined {
  const kill = events.find(({ name }) => name === TANDEM_KILLED);
  return kill && { fromMs: kill.fromMs, toMs: Math.min(kill.toMs, kill.fromMs + RESTART_MS) };
}

function ofPairs(act: (pair: Pair, stage: Stage) => Promise<unknown>): Event['act'] {
  return (stage) => settleAll(pairsOf(stage).map((pair) => act(pair, stage)));
}

function pairsOf({ world, senders, plainWay }: Stage): Pair[] {
  return world.plan.clusters.filter(isPair).map(({ name: cluster, replicas }) => {
    const replica = plainWay.electedIn(cluster);
    const elected = senders.get(`${cluster}/${replica ?? ''}`);
    const standby = senders.get(`${cluster}/${Object.keys(replicas).find((other) => other !== replica) ?? ''}`);
    if (elected === undefined || standby === undefined) throw new Error(`cannot tell the replicas of ${cluster}`);
    return { cluster, elected, standby };
  });
}

async function blockAndEvict(stage: Stage): Promise<void> {
  const { exporters } = stage;
  exporters.evictStateExporter();
  for (const { elected } of pairsOf(stage)) exporters.block(elected.name, UNREACHABLE);
  await ofPairs(({ elected }) => untilScraped(stage, elected, 'self', 2))(stage);
  exporters.unblock();
}

async function reload(sender: Sender, rolledOut: readonly Rollout[]): Promise<void> {
  await sender.configure(rolledOut);
  await sender.reload();
}

async function restart(sender: Sender, rolledOut: readonly Rollout[]): Promise<void> {
  await sender.configure(rolledOut);
  await sender.peer.process.restart();
}

/** A pod changes its address before the next scrape, so the replica never ends that pod's old info series. */
async function restartBetweenScrapes({ elected }: Pair, stage: Stage): Promise<void> {
  await untilScraped(stage, elected, 'state', 1);
  await restart(elected, ALL_RESTARTED);
}

async function killElected({ cluster, elected }: Pair, { plainWay }: Stage): Promise<void> {
  const before = plainWay.electedIn(cluster);
  await elected.peer.process.kill();
  await until(() => plainWay.electedIn(cluster) !== before, { what: `the plain way to fail over in ${cluster}` });
}

async function killTandem({ tandem }: Stage): Promise<void> {
  await tandem.process.kill();
  await tandem.process.start();
}

async function untilScraped({ exporters }: Stage, { name }: Sender, page: Page, scrapes: number): Promise<void> {
  const wanted = exporters.scrapes(name, page) + scrapes;
  await until(() => exporters.scrapes(name, page) >= wanted, { what: `${name} to scrape ${page}` });
}
