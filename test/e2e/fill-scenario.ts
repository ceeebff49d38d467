import { afterAll, beforeAll, describe, expect } from '@jest/globals';
import {
  launchTandem,
  launchVictoriaMetrics,
  type PrometheusPeer,
  type TandemPeer,
  until,
  untilPasses,
  type VictoriaMetricsPeer,
} from '@tandem/testing';

import { type FillCluster, type FillPairOptions, launchFillReplica } from './fill-pair.ts';
import { GuardedTarget, READERS } from './guarded-target.ts';
import { scrapedSamples, storedSamples } from './query.ts';
import { Recorder } from './recorder.ts';
import { ALIKE, compare, type Sample, type Samples, seamFaults, type Span, within } from './samples.ts';
import { describePhases } from './side-by-side.ts';
import { clusterStatus, metric } from './tandem-api.ts';

/** One pair writes as three clusters: with default fills, with `fill_up: any`, and without fills. */
const FILLED = 'filled';
const FILLED_ANY = 'filled-any';
const UNFILLED = 'unfilled';
const CLUSTERS: readonly FillCluster[] = [
  { cluster: FILLED, tenant: 'one' },
  { cluster: FILLED_ANY, tenant: 'one' },
  { cluster: UNFILLED, tenant: 'two' },
];
const DEFAULT_TENANT = 'anonymous';
/** The job of the target that blocks replicas. */
const JOB = 'guarded';
const WATCHED_MS = 3000;
const REFUSED_MS = 6000;
/** A scrape's timestamp is its start, which can be this long before the target handles it. */
const SCRAPE_TIMEOUT_MS = 1000;
const SPACING_MS = 1500 + 150;

export interface FillScenario extends Pick<FillPairOptions, 'packaged' | 'protobufMessage'> {
  readonly title: string;
  /** The distribution's Prometheus 2 ignores remote-write `headers`, so it cannot name a tenant. */
  readonly namesTenants: boolean;
}

interface Stage {
  readonly well: GuardedTarget;
  readonly guarded: GuardedTarget;
  readonly store: VictoriaMetricsPeer;
  readonly recorder: Recorder;
  readonly tandem: TandemPeer;
  readonly a: PrometheusPeer;
  readonly b: PrometheusPeer;
}

/** Declares the tests in which a target blocks only the elected replica of a real pair. */
export function describeFills(scenarios: readonly FillScenario[]): void {
  describe('pairs of Prometheus servers', () => {
    const lives = scenarios.map((scenario) => new FillLife(scenario));
    beforeAll(async () => {
      await Promise.all(lives.map((life) => life.begin()));
    });
    afterAll(async () => {
      await Promise.all(lives.map((life) => life.end()));
    });

    describePhases(lives, [
      {
        title: 'while the target refuses the elected replica, the standby’s samples go on, and who is elected stays',
        play: refuseElected,
      },
      { title: 'when the target serves it again, it is handed back, and the fill ends', play: serveAgain },
      {
        title:
          'no interval is missing and none is there twice, each sample is one of the replicas’, no counter falls, nothing ends',
        play: expectWhole,
      },
      {
        title: 'up is the elected replica’s, 0 while it is refused; with fill_up: any it is 1 but for once',
        play: expectUp,
      },
      {
        title: 'where fills are off for the tenant the gap remains, begun by one stale marker of each series',
        play: expectGap,
      },
      {
        title: 'what both replicas cannot scrape ends, with one stale marker of each series, and goes on',
        play: refuseBoth,
      },
    ]);
  });
}

class FillLife {
  readonly title: string;
  readonly #scenario: FillScenario;
  #stage: Stage | undefined;
  /** The times at which both replicas were up, and at which the block began and ended. */
  completeMs = 0;
  refusedMs = 0;
  servedMs = 0;

  constructor(scenario: FillScenario) {
    this.title = scenario.title;
    this.#scenario = scenario;
  }

  async begin(): Promise<void> {
    this.#stage = await launchStage(this.#scenario);
    this.completeMs = Date.now();
    await untilArrived(this.#stage, this.completeMs + WATCHED_MS, [FILLED, FILLED_ANY, UNFILLED]);
  }

  async end(): Promise<void> {
    if (this.#stage !== undefined) await stopStage(this.#stage);
  }

  get stage(): Stage {
    if (this.#stage === undefined) throw new Error(`${this.title} did not start`);
    return this.#stage;
  }

  span(): Span {
    return { fromMs: this.completeMs, toMs: this.servedMs + WATCHED_MS };
  }

  copy(cluster: string): Samples {
    return within(ofTarget(this.stage.recorder.samples(cluster)), this.span());
  }

  readerOf(cluster: string, span: Span): readonly number[] {
    return valuesOf(within(this.stage.recorder.samples(cluster), span), { __name__: 'reader' });
  }
}

async function refuseElected(life: FillLife): Promise<void> {
  life.refusedMs = Date.now();
  life.stage.guarded.refuse('a');
  await untilArrived(life.stage, life.refusedMs + REFUSED_MS, [FILLED, FILLED_ANY]);
  const { url } = life.stage.tandem;
  for (const cluster of [FILLED, FILLED_ANY]) {
    const status = await clusterStatus(url, cluster);
    expect(status).toMatchObject({ epoch: 1, elected: { replica: 'a' }, fill: { standby: 'b', targets: 1 } });
  }
  expect(await clusterStatus(url, UNFILLED)).not.toHaveProperty('fill');
  expect(await metric(url, 'tandem_dedup_filled_samples_total')).toBeGreaterThan(0);
}

async function serveAgain(life: FillLife): Promise<void> {
  life.servedMs = Date.now();
  life.stage.guarded.serve();
  const { url } = life.stage.tandem;
  const isOpen = async (cluster: string): Promise<boolean> => (await clusterStatus(url, cluster))?.fill !== undefined;
  await until(async () => !(await isOpen(FILLED)) && !(await isOpen(FILLED_ANY)), {
    what: 'the fills to end',
    intervalMs: 200,
  });
  await untilArrived(life.stage, Date.now() + WATCHED_MS, [FILLED, FILLED_ANY, UNFILLED]);
  for (const cluster of [FILLED, FILLED_ANY]) {
    const during = { fromMs: life.refusedMs + SPACING_MS, toMs: life.servedMs - SCRAPE_TIMEOUT_MS };
    expect(new Set(life.readerOf(cluster, during))).toEqual(new Set([READERS['b']]));
    const after = { fromMs: life.servedMs + 2 * SPACING_MS, toMs: Infinity };
    expect(new Set(life.readerOf(cluster, after))).toEqual(new Set([READERS['a']]));
  }
}

async function expectWhole(life: FillLife): Promise<void> {
  const { a, b, store, recorder } = life.stage;
  const [ofA, ofB] = [await scrapedSamples(a.url, JOB), await scrapedSamples(b.url, JOB)];
  for (const cluster of [FILLED, FILLED_ANY]) {
    const bounds = { spacingMs: SPACING_MS, replicas: [within(ofTarget(ofB), life.span())] };
    expect(seamFaults(life.copy(cluster), bounds)).toEqual([]);
    await untilPasses('whole series in the store', async () => {
      const stored = within(ofTarget(await storedSamples(store.url, cluster)), life.span());
      expect(seamFaults(stored, bounds)).toEqual([]);
    });
    const { unexpected, otherValue, twice } = compare(life.copy(cluster), both(ofA, ofB));
    expect({ unexpected, otherValue, twice }).toEqual({ unexpected: [], otherValue: [], twice: [] });
    expect(markersOf(recorder, cluster)).toEqual([]);
  }
  expect(recorder.disorder).toEqual([]);
  // The healthy target's samples come from the elected replica throughout.
  const ofWell = (samples: Samples): Samples => within(ofTarget(samples, 'well'), life.span());
  const scraped = ofWell(await scrapedSamples(a.url, 'well'));
  expect(compare(ofWell(recorder.samples(FILLED)), scraped)).toEqual(ALIKE);
}

async function expectUp(life: FillLife): Promise<void> {
  const isUp = { __name__: 'up', job: JOB };
  const upOf = (samples: Samples): readonly number[] => valuesOf(within(samples, life.span()), isUp);
  expect(upOf(life.stage.recorder.samples(FILLED))).toEqual(upOf(await scrapedSamples(life.stage.a.url, JOB)));
  expect(upOf(life.stage.recorder.samples(FILLED)).filter((up) => up === 0).length).toBeGreaterThan(1);
  expect(upOf(life.stage.recorder.samples(FILLED_ANY)).filter((up) => up === 0)).toEqual([0]);
}

async function expectGap(life: FillLife): Promise<void> {
  const { recorder, a } = life.stage;
  const samples = life.copy(UNFILLED);
  expect(compare(samples, within(ofTarget(await scrapedSamples(a.url, JOB)), life.span()))).toEqual(ALIKE);
  for (const [series, list] of samples) {
    expect(`${series}: ${widestMs(list) >= life.servedMs - life.refusedMs - SCRAPE_TIMEOUT_MS}`).toBe(
      `${series}: true`,
    );
  }
  const markers = markersOf(recorder, UNFILLED);
  expect(markers.map(([series]) => series).toSorted()).toEqual([...samples.keys()].toSorted());
  for (const [, times] of markers) {
    expect(times).toHaveLength(1);
    expect(times[0]).toBeGreaterThan(life.refusedMs - SCRAPE_TIMEOUT_MS);
    expect(times[0]).toBeLessThan(life.servedMs);
  }
}

async function refuseBoth(life: FillLife): Promise<void> {
  const { guarded, recorder } = life.stage;
  guarded.refuse('a', 'b');
  await until(() => [FILLED, FILLED_ANY].every((cluster) => markersOf(recorder, cluster).length > 0), {
    what: 'the series to end',
  });
  guarded.serve();
  await untilArrived(life.stage, Date.now() + WATCHED_MS, [FILLED, FILLED_ANY, UNFILLED]);
  for (const cluster of [FILLED, FILLED_ANY]) {
    const markers = markersOf(recorder, cluster);
    expect(markers.map(([series]) => series).toSorted()).toEqual([...life.copy(cluster).keys()].toSorted());
    expect(markers.filter(([, times]) => times.length !== 1)).toEqual([]);
  }
  expect(recorder.disorder).toEqual([]);
}

async function launchStage({ packaged, protobufMessage, namesTenants }: FillScenario): Promise<Stage> {
  const [well, guarded, recorder] = await Promise.all([
    new GuardedTarget().start(),
    new GuardedTarget().start(),
    new Recorder().start(),
  ]);
  const store = await launchVictoriaMetrics();
  const tandem = await launchTandem({ command: 'up', config: configOf(store, recorder) });
  const pair: FillPairOptions = {
    clusters: namesTenants ? CLUSTERS : CLUSTERS.map(({ cluster }) => ({ cluster })),
    targetPorts: { well: well.port, [JOB]: guarded.port },
    writeUrl: `${tandem.url}/api/v1/write`,
    packaged,
    ...(protobufMessage === undefined ? {} : { protobufMessage }),
  };
  const a = await launchFillReplica('a', pair);
  const everywhere = (what: string, holds: (cluster: string) => Promise<boolean>): Promise<true> =>
    until(async () => (await Promise.all(CLUSTERS.map(({ cluster }) => holds(cluster)))).every(Boolean), { what });
  await everywhere(
    'a elected',
    async (cluster) => (await clusterStatus(tandem.url, cluster))?.elected?.replica === 'a',
  );
  const b = await launchFillReplica('b', pair);
  await everywhere('b heard', async (cluster) =>
    Boolean((await clusterStatus(tandem.url, cluster))?.replicas.some(({ replica }) => replica === 'b')),
  );
  return { well, guarded, store, recorder, tandem, a, b };
}

async function stopStage({ well, guarded, store, recorder, tandem, a, b }: Stage): Promise<void> {
  await Promise.all([a.stop(), b.stop()]);
  await tandem.stop();
  await Promise.all([store.stop(), recorder.stop(), well.stop(), guarded.stop()]);
}

function configOf({ writeUrl }: VictoriaMetricsPeer, recorder: Recorder): string {
  return `
dedup:
  overrides:
    - { tenant: one, cluster: ${FILLED_ANY}, fill_up: any }
    - { tenant: two, fill: false }
    - { tenant: ${DEFAULT_TENANT}, cluster: ${FILLED_ANY}, fill_up: any }
    - { tenant: ${DEFAULT_TENANT}, cluster: ${UNFILLED}, fill: false }
forward:
  targets:
    - { name: victoria, url: "${writeUrl}" }
    - { name: recorder, url: "${recorder.writeUrl}" }
`;
}

/** Waits until the recorder and the store have the guarded target's samples past this time. */
async function untilArrived({ store, recorder }: Stage, afterMs: number, clusters: readonly string[]): Promise<void> {
  const isNewer = (samples: Samples): boolean =>
    [...samples].some(
      ([series, list]) => series.includes('"reader"') && series.includes(JOB) && newestMs(list) > afterMs,
    );
  const hasArrived = async (cluster: string): Promise<boolean> =>
    isNewer(recorder.samples(cluster)) && isNewer(await storedSamples(store.url, cluster));
  await until(
    async () => {
      await store.flush();
      return (await Promise.all(clusters.map(hasArrived))).every(Boolean);
    },
    { what: `samples after ${new Date(afterMs).toISOString()}`, intervalMs: 200 },
  );
}

/** Keeps only the series that the target exposes. `up` and `scrape_*` belong to the replica. */
function ofTarget(samples: Samples, job = JOB): Samples {
  return new Map([...samples].filter(([series]) => isShown(series, job)));
}

function isShown(series: string, job: string): boolean {
  return series.includes(`"job":"${job}"`) && !/"__name__":"(up|scrape_\w+)"/.test(series);
}

function markersOf(recorder: Recorder, cluster: string): readonly (readonly [string, readonly number[]])[] {
  return [...recorder.markers(cluster)].filter(([series]) => isShown(series, JOB));
}

function valuesOf(samples: Samples, labels: Readonly<Record<string, string>>): readonly number[] {
  const isOne = (series: string): boolean => {
    const own = JSON.parse(series) as Readonly<Record<string, string>>;
    return own['job'] === JOB && Object.entries(labels).every(([name, value]) => own[name] === value);
  };
  return [...samples].filter(([series]) => isOne(series)).flatMap(([, list]) => list.map(({ value }) => value));
}

function both(ofA: Samples, ofB: Samples): Samples {
  return new Map([...ofA].map(([series, list]) => [series, [...list, ...(ofB.get(series) ?? [])]]));
}

function widestMs(list: readonly Sample[]): number {
  const distances = list.slice(1).map(({ timestampMs }, i) => timestampMs - (list[i]?.timestampMs ?? timestampMs));
  return Math.max(0, ...distances);
}

function newestMs(list: readonly Sample[]): number {
  return list.at(-1)?.timestampMs ?? 0;
}
