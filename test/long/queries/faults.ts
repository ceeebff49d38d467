import { delay, until } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';
import type { Pair, Stage } from './stage.ts';
import { type Replica, REPLICAS } from './targets.ts';

export const TANDEM_DOWN_MS = 10_000;
/** This is long enough for a failover. */
export const OUTAGE_MS = 50_000;
export const ROLL_PAUSE_MS = 30_000;

/** The time in which a replica did not run. */
export interface Outage extends Span {
  readonly cluster: string;
  readonly replica: Replica;
}

export interface Outages {
  readonly replicas: Outage[];
  readonly tandem: Span[];
}

type Fault = (stage: Stage, outages: Outages) => Promise<unknown>;

/** Each pause follows the end of the previous fault, so a slow machine takes longer and does not pile them up. */
const SCHEDULE: readonly (readonly [pauseSeconds: number, what: string, fault: Fault])[] = [
  [10, 'two targets appear for the standby', ofPairs(openToStandby)],
  [20, 'the elected replica fails one scrape', ofPairs(failScrapes(1))],
  [25, 'the elected replica fails three scrapes', ofPairs(failScrapes(3))],
  [40, 'Tandem is killed', ofTandem(killTandem)],
  [25, 'the elected replica is killed', ofPairs(killElected)],
  [20, 'the replicas restart in turn', ofPairs(rollReplicas)],
  [30, "Tandem's services restart in turn", ofTandem(rollTandem)],
  [45, 'the elected replica fails one scrape', ofPairs(failScrapes(1))],
];
const LAST_PAUSE_MS = 45_000;

/** Injects all faults, and resolves at the end of the run. */
export async function injectFaults(stage: Stage, report: (what: string) => void): Promise<Outages> {
  const outages: Outages = { replicas: [], tandem: [] };
  for (const [pauseSeconds, what, fault] of SCHEDULE) {
    await delay(pauseSeconds * 1000);
    report(what);
    await fault(stage, outages);
  }
  await delay(LAST_PAUSE_MS);
  return outages;
}

type PairFault = (pair: Pair, elected: Replica, outages: Outage[]) => unknown;

function ofPairs(fault: PairFault): Fault {
  return (stage, outages) =>
    settleAll(stage.pairs.map(async (pair) => fault(pair, await electedOf(stage, pair), outages.replicas)));
}

function ofTandem(fault: (stage: Stage) => Promise<void>): Fault {
  return async (stage, outages) => {
    const fromMs = Date.now();
    await fault(stage);
    outages.tandem.push({ fromMs, toMs: Date.now() });
  };
}

function openToStandby({ targets }: Pair): void {
  targets.openToStandby();
}

function failScrapes(scrapes: number): PairFault {
  return ({ targets }, elected) => {
    for (const job of ['kube-state-metrics', 'kubelet', 'prometheus'] as const) targets.fail(elected, job, scrapes);
    // The job's two instances take turns.
    targets.fail(elected, 'api', 2 * scrapes);
  };
}

async function killElected(pair: Pair, elected: Replica, outages: Outage[]): Promise<void> {
  const fromMs = Date.now();
  await pair.replicas[elected].process.kill();
  await delay(OUTAGE_MS);
  outages.push(await startAgain(pair, elected, fromMs));
}

async function rollReplicas(pair: Pair, _elected: Replica, outages: Outage[]): Promise<void> {
  for (const replica of REPLICAS) {
    if (replica !== REPLICAS[0]) await delay(ROLL_PAUSE_MS);
    const fromMs = Date.now();
    await pair.replicas[replica].process.stop();
    outages.push(await startAgain(pair, replica, fromMs));
  }
}

async function startAgain({ cluster, targets, replicas }: Pair, replica: Replica, fromMs: number): Promise<Outage> {
  targets.restarted(replica);
  await replicas[replica].process.start();
  return { cluster, replica, fromMs, toMs: Date.now() };
}

async function killTandem({ tandem }: Stage): Promise<void> {
  await settleAll(Object.values(tandem).map(({ process }) => process.kill()));
  await delay(TANDEM_DOWN_MS);
  for (const { process } of Object.values(tandem)) await process.start();
}

async function rollTandem({ tandem }: Stage): Promise<void> {
  for (const { process } of Object.values(tandem)) await process.restart();
}

function electedOf({ tandem }: Stage, { cluster }: Pair): Promise<Replica> {
  const elected = async () => {
    const status = await clusterStatus(tandem.dedup.url, cluster);
    return REPLICAS.find((replica) => replica === status?.elected?.replica);
  };
  return until(elected, { what: `a replica of ${cluster} elected`, intervalMs: 250 });
}
