import { delay, until } from '@tandem/testing';

import { clusterStatus } from '../../../harness/stage/tandem-api.ts';
import { readerOf, type Sender, TARGET_JOBS } from './jobs.ts';
import { type MixedPair, type MixedStage, REPLICAS } from './stage.ts';
import { Timeline } from './timeline.ts';

export const TANDEM_DOWN_MS = 10_000;
export const RESTART_MS = 20_000;
/** Even the slowest job loses a scrape in this time. */
export const OUTAGE_MS = 140_000;
export const ROLL_PAUSE_MS = 45_000;
/** The slowest job has been scraped again after the last fault, and has had a minute to reach the store. */
export const RUN_MS = 1_140_000;
/** The proxy has recorded a killed replica's last request after this time. */
const IN_FLIGHT_MS = 1000;

/** The time from the kill of the elected replica to the next election, or null if there was none. */
export type Failovers = Partial<Record<Sender, number | null>>;

/** What has happened in a run. */
export interface History {
  readonly failovers: Failovers;
  readonly timeline: Timeline;
}

type Fault = (stage: MixedStage, pair: MixedPair, history: History) => Promise<void>;

/**
 * The pairs suffer in turn, so that one still scrapes Tandem's metrics about the other. Prometheus comes second because
 * it sends no sample from before its start, and so has the delayed job only after ten minutes.
 */
const SCHEDULE: readonly (readonly [atSeconds: number, sender: Sender, fault: Fault])[] = [
  [240, 'vmagent', failScrapes],
  [300, 'vmagent', killTandem],
  [360, 'vmagent', killElected],
  [505, 'prometheus', failScrapes],
  [540, 'vmagent', restartUnseen],
  [600, 'vmagent', roll],
  [675, 'prometheus', killElected],
  [820, 'vmagent', failScrapes],
  [855, 'prometheus', restartUnseen],
  [915, 'prometheus', roll],
];

/** Injects all faults, and resolves at the end of the run. */
export async function injectFaults(stage: MixedStage, report: (message: string) => void): Promise<History> {
  const beganMs = Date.now();
  const history: History = { failovers: {}, timeline: new Timeline() };
  const ended = new AbortController();
  const watching = history.timeline.watch(stage.tandem.url, ended.signal);
  try {
    for (const [atSeconds, sender, fault] of SCHEDULE) {
      await delay(beganMs + atSeconds * 1000 - Date.now());
      report(`mixed: ${fault.name}, ${sender} (${await electedOf(stage, sender)} is elected)`);
      await fault(stage, stage.pairs[sender], history);
    }
    await delay(beganMs + RUN_MS - Date.now());
    return history;
  } finally {
    ended.abort();
    await watching;
  }
}

/** Each job's next scrape fails, so this fault lies within an interval before its hole. */
function failScrapes(stage: MixedStage, { sender }: MixedPair, { timeline }: History): Promise<void> {
  return timeline.fault(sender, async () => {
    const elected = await electedOf(stage, sender);
    for (const { job } of TARGET_JOBS) stage.target.failOnce(readerOf(sender, elected, job));
  });
}

function killTandem({ tandem }: MixedStage, _pair: MixedPair, { timeline }: History): Promise<void> {
  return timeline.fault(undefined, async () => {
    await tandem.process.kill();
    await delay(TANDEM_DOWN_MS);
    await tandem.process.start();
  });
}

function killElected(
  stage: MixedStage,
  { sender, replicas }: MixedPair,
  { failovers, timeline }: History,
): Promise<void> {
  return timeline.fault(sender, async () => {
    const elected = await electedOf(stage, sender);
    const killedMs = Date.now();
    await replicas[elected].process.kill();
    failovers[sender] = await until(async () => (await electedOf(stage, sender)) !== elected, {
      what: `a failover of ${sender}`,
      timeoutMs: OUTAGE_MS,
      intervalMs: 500,
    }).then(
      () => Date.now() - killedMs,
      () => null,
    );
    await delay(killedMs + OUTAGE_MS - Date.now());
    await replicas[elected].process.start();
  });
}

/** Tandem is down for the first half of the restart. */
function restartUnseen(stage: MixedStage, pair: MixedPair, history: History): Promise<void> {
  return history.timeline.fault(pair.sender, async () => {
    const { process } = pair.replicas[await electedOf(stage, pair.sender)];
    const killedMs = Date.now();
    await process.kill();
    await delay(IN_FLIGHT_MS);
    await killTandem(stage, pair, history);
    await delay(killedMs + RESTART_MS - Date.now());
    await process.start();
  });
}

function roll(_stage: MixedStage, { sender, replicas }: MixedPair, { timeline }: History): Promise<void> {
  return timeline.fault(sender, async () => {
    await replicas.b.process.restart();
    await delay(ROLL_PAUSE_MS);
    await replicas.a.process.restart();
  });
}

function electedOf({ tandem }: MixedStage, sender: Sender): Promise<(typeof REPLICAS)[number]> {
  const elected = async () => {
    const status = await clusterStatus(tandem.url, sender);
    return REPLICAS.find((replica) => replica === status?.elected?.replica);
  };
  return until(elected, { what: `a replica of ${sender} elected`, intervalMs: 250 });
}
