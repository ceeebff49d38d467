import { runAllSteps } from '@tandem/system-tests/harness/stage/cleanup';
import { delay } from '@tandem/testing';

import { partitionOfCluster } from '../../log.ts';
import { clusterName } from '../../paced/scrape-template.ts';
import { Clusters } from '../clusters.ts';
import { Connection } from '../connection.ts';
import { SERIES_PER_POD } from '../exporter.ts';
import { Judge } from '../judge.ts';
import { Store } from '../store.ts';
import { OWN_EVENTS, type OwnEventId } from './events.ts';
import { Installation, type InstallationOptions } from './installation.ts';
import { Pages } from './pages.ts';
import { type Ages, type OwnEventRow, ownEventsTable } from './report.ts';
import { RuleSeries } from './rule-series.ts';

export interface OwnRunOptions extends Pick<InstallationOptions, 'broker' | 'script' | 'encoding' | 'groups'> {
  readonly program: string;
  readonly events: readonly OwnEventId[];
  /** Of each replica of the large cluster. */
  readonly series: number;
  readonly shards: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  readonly report: (line: string) => void;
}

/** The rules select this share of the large cluster's series. */
export const SELECTED_SHARE = 0.1;
const TICK_MS = 50;
const READING_MS = 250;
const HEALTHY_SECONDS = 60;
/** An event is over once no age is further than this above the healthy minute's. */
const CURRENT_MARGIN_MS = 5000;
const RECOVERY_MS = 300_000;
const LARGE = clusterName(0);

/** Starts Tandem under a load with rules, and lets the events happen to it one after another. */
export async function runOwnEvents(options: OwnRunOptions): Promise<readonly OwnEventRow[]> {
  const { groups, series, shards } = options;
  const [store, pages] = await Promise.all([new Store().start(), new Pages().start()]);
  const tandem = new Installation({ ...options, storeUrl: store.writeUrl, alertmanagerPort: pages.port });
  const ends: (() => unknown)[] = [() => tandem.stop(), () => store.stop(), () => pages.stop()];
  const connect = (): Connection => {
    const connection = new Connection(() => tandem.nextWriteUrl());
    ends.unshift(() => connection.close());
    return connection;
  };
  try {
    await tandem.start();
    const startMs = Math.ceil(Date.now() / 1000) * 1000;
    const ruleSeries = new RuleSeries(startMs, connect);
    const selected = ruleSeries.addTargets(LARGE, groups, SELECTED_SHARE * series);
    const pods = Math.max(1, Math.round((series - selected) / SERIES_PER_POD));
    const clusters = new Clusters({ clusters: 1, pods, shards }, startMs, connect);
    const small = clusterElsewhere(clusters.neighbour.cluster + 1);
    for (const cluster of [LARGE, small]) ruleSeries.addProbe(cluster);
    const judge = (store.judge = new Judge(clusters));
    const ticking = setInterval(() => [clusters, ruleSeries].forEach((each) => each.advance(Date.now())), TICK_MS);
    ends.unshift(() => clearInterval(ticking));
    return await measureAll({ tandem, judge, pages, small }, options);
  } finally {
    await runAllSteps(ends);
  }
}

interface Stage {
  readonly tandem: Installation;
  readonly judge: Judge;
  readonly pages: Pages;
  /** The name of the small cluster. */
  readonly small: string;
}

async function measureAll(stage: Stage, options: OwnRunOptions): Promise<readonly OwnEventRow[]> {
  const { program, events, warmUpSeconds, seconds, report } = options;
  await delay(warmUpSeconds * 1000);
  stage.judge.takeFaults();
  const healthy = await measure(stage, () => Promise.resolve(), HEALTHY_SECONDS);
  if (Object.values(healthy.ages).includes(Infinity)) throw new Error(`${program} has not paged for both clusters`);
  const rows: OwnEventRow[] = [{ event: 'healthy', program, ...healthy }];
  for (const event of events) {
    report(`${program}: ${event} begins`);
    const row = {
      event,
      program,
      ...(await measure(stage, () => OWN_EVENTS[event](stage.tandem), seconds, healthy.ages)),
    };
    rows.push(row);
    report(`${ownEventsTable(rows)}\n`);
    if (!row.isCurrent) break;
  }
  return rows;
}

/** Reads the ages during an event, for some seconds after its last step, and then until they are those of a healthy time. */
async function measure(
  { judge, pages, small }: Stage,
  happen: () => Promise<void>,
  seconds: number,
  healthy?: Ages,
): Promise<Omit<OwnEventRow, 'event' | 'program'>> {
  const read = (): Ages => ({
    sampleMs: judge.oldestPodMs(Date.now()),
    largePageMs: Date.now() - pages.newestMs(LARGE),
    smallPageMs: Date.now() - pages.newestMs(small),
  });
  const names = ['sampleMs', 'largePageMs', 'smallPageMs'] as const;
  const isCurrent = (): boolean =>
    names.every((name) => read()[name] <= (healthy?.[name] ?? Infinity) + CURRENT_MARGIN_MS);
  const lastPages = [LARGE, small].map((cluster) => [cluster, pages.newestMs(cluster)] as const);
  const ages = { ...read() };
  const reading = setInterval(() => {
    const present = read();
    for (const name of names) ages[name] = Math.max(ages[name], present[name]);
  }, READING_MS);
  try {
    const fromMs = Date.now();
    await happen();
    const stepsMs = Date.now() - fromMs;
    await delay(seconds * 1000);
    while (!isCurrent() && Date.now() < fromMs + stepsMs + RECOVERY_MS) await delay(READING_MS);
    const missedPages = lastPages.reduce((sum, [cluster, lastMs]) => sum + pages.missed(cluster, lastMs), 0);
    return { stepsMs, ages, missedPages, isCurrent: isCurrent(), ...judge.takeFaults() };
  } finally {
    clearInterval(reading);
  }
}

function clusterElsewhere(cluster: number): string {
  const name = clusterName(cluster);
  return partitionOfCluster(name) === partitionOfCluster(LARGE) ? clusterElsewhere(cluster + 1) : name;
}
