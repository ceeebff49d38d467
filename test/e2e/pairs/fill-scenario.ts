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

import { type Sample, type Samples, type Span, within } from '../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE, seamFaults, SPACING_MS, widestMs } from '../../harness/judge/compare.ts';
import { GuardedTarget, READERS } from '../../harness/servers/guarded-target.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { FAST_QUEUE, launchReplica, type PrometheusKind } from '../../harness/stage/prometheus.ts';
import { scrapedSamples, storedSamples } from '../../harness/stage/query.ts';
import { clusterStatus, metric, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { describePhases } from './phases.ts';

/** One pair writes as two clusters: with fills, and without. */
const FILLED = 'filled';
const UNFILLED = 'unfilled';
const CLUSTERS = [
  { cluster: FILLED, tenant: 'one' },
  { cluster: UNFILLED, tenant: 'two' },
];
const DEFAULT_TENANT = 'anonymous';
/** The job of the target that blocks replicas. */
const JOB = 'guarded';
const OBSERVE_MS = 3000;
const REFUSED_MS = 6000;
/** A scrape's timestamp is its start, which can be this long before the target handles it. */
const SCRAPE_TIMEOUT_MS = 1000;

export interface FillScenario extends PrometheusKind {
  readonly title: string;
  /** The distribution's Prometheus 2 ignores remote-write `headers`, so it cannot name a tenant. */
  readonly namesTenants: boolean;
}

interface Stage {
  readonly healthy: GuardedTarget;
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
    const runs = scenarios.map((scenario) => new FillRun(scenario));
    beforeAll(async () => {
      await Promise.all(runs.map((run) => run.begin()));
    });
    afterAll(async () => {
      await Promise.all(runs.map((run) => run.end()));
    });

    describePhases(runs, [
      {
        title:
          'while the target refuses the elected replica, the standby’s samples are forwarded without a new election',
        play: refuseElected,
      },
      { title: 'the fill ends when the elected replica can scrape the target again', play: serveAgain },
      {
        title:
          'the failed scrape’s markers stand until the standby’s next scrape, and nothing else is missing, doubled or foreign',
        play: expectWhole,
      },
      {
        title: 'up is 0 while the elected replica is blocked',
        play: expectUp,
      },
      {
        title: 'with fills off, each series has one stale marker and a gap',
        play: expectGap,
      },
      {
        title: 'if neither replica can scrape the target, each series gets one stale marker and later resumes',
        play: refuseBoth,
      },
    ]);
  });
}

class FillRun {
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
    await untilArrived(this.#stage, this.completeMs + OBSERVE_MS, [FILLED, UNFILLED]);
  }

  async end(): Promise<void> {
    if (this.#stage !== undefined) await stopStage(this.#stage);
  }

  get stage(): Stage {
    if (this.#stage === undefined) throw new Error(`${this.title} did not start`);
    return this.#stage;
  }

  span(): Span {
    return { fromMs: this.completeMs, toMs: this.servedMs + OBSERVE_MS };
  }

  copy(cluster: string): Samples {
    return within(ofTarget(this.stage.recorder.samples(cluster)), this.span());
  }

  readerOf(cluster: string, span: Span): readonly number[] {
    return valuesOf(within(this.stage.recorder.samples(cluster), span), { __name__: 'reader' });
  }
}

async function refuseElected(run: FillRun): Promise<void> {
  run.refusedMs = Date.now();
  run.stage.guarded.refuse('a');
  await untilArrived(run.stage, run.refusedMs + REFUSED_MS, [FILLED]);
  const { url } = run.stage.tandem;
  expect(await clusterStatus(url, FILLED)).toMatchObject({ epoch: 1, elected: { replica: 'a' } });
  expect(await metric(url, 'tandem_dedup_filled_samples_total')).toBeGreaterThan(0);
}

async function serveAgain(run: FillRun): Promise<void> {
  run.servedMs = Date.now();
  run.stage.guarded.serve();
  await untilArrived(run.stage, run.servedMs + 2 * SPACING_MS + OBSERVE_MS, [FILLED, UNFILLED]);
  const during = { fromMs: run.refusedMs + SPACING_MS, toMs: run.servedMs - SCRAPE_TIMEOUT_MS };
  expect(new Set(run.readerOf(FILLED, during))).toEqual(new Set([READERS['b']]));
  const after = { fromMs: run.servedMs + 2 * SPACING_MS, toMs: Infinity };
  expect(new Set(run.readerOf(FILLED, after))).toEqual(new Set([READERS['a']]));
}

async function expectWhole(run: FillRun): Promise<void> {
  const { a, b, store, recorder } = run.stage;
  const ofA = await scrapedSamples(a.url, JOB);
  const ofB = await scrapedSamples(b.url, JOB);
  const markers = markersOf(recorder, FILLED);
  expect(markers).toEqual(expect.arrayContaining([...markersOf(recorder, UNFILLED)]));
  expect(markers).toHaveLength(run.copy(FILLED).size);
  const failedMs = markers[0]?.[1][0] ?? NaN;
  for (const span of [
    { ...run.span(), toMs: failedMs },
    { ...run.span(), fromMs: failedMs + 1 },
  ]) {
    const bounds = { spacingMs: SPACING_MS, replicas: [within(ofTarget(ofB), span)] };
    expect(seamFaults(within(run.copy(FILLED), span), bounds)).toEqual([]);
    await untilPasses('whole series in the store', async () => {
      expect(seamFaults(within(ofTarget(await storedSamples(store.url, FILLED)), span), bounds)).toEqual([]);
    });
  }
  const { unexpected, otherValue, twice } = compare(run.copy(FILLED), both(ofA, ofB));
  expect({ unexpected, otherValue, twice }).toEqual({ unexpected: [], otherValue: [], twice: [] });
  expect(recorder.disorder).toEqual([]);
  // The healthy target's samples come from the elected replica throughout.
  const ofHealthy = (samples: Samples): Samples => within(ofTarget(samples, 'healthy'), run.span());
  const scraped = ofHealthy(await scrapedSamples(a.url, 'healthy'));
  expect(compare(ofHealthy(recorder.samples(FILLED)), scraped)).toEqual(NO_DIFFERENCE);
}

async function expectUp(run: FillRun): Promise<void> {
  const isUp = { __name__: 'up', job: JOB };
  const upOf = (samples: Samples): readonly number[] => valuesOf(within(samples, run.span()), isUp);
  expect(upOf(run.stage.recorder.samples(FILLED))).toEqual(upOf(await scrapedSamples(run.stage.a.url, JOB)));
  expect(upOf(run.stage.recorder.samples(FILLED)).filter((up) => up === 0).length).toBeGreaterThan(1);
}

async function expectGap(run: FillRun): Promise<void> {
  const { recorder, a } = run.stage;
  const samples = run.copy(UNFILLED);
  expect(compare(samples, within(ofTarget(await scrapedSamples(a.url, JOB)), run.span()))).toEqual(NO_DIFFERENCE);
  for (const [series, list] of samples) {
    expect(`${series}: ${widestMs(list) >= run.servedMs - run.refusedMs - SCRAPE_TIMEOUT_MS}`).toBe(`${series}: true`);
  }
  const markers = markersOf(recorder, UNFILLED);
  expect(markers.map(([series]) => series).toSorted()).toEqual([...samples.keys()].toSorted());
  for (const [, times] of markers) {
    expect(times).toHaveLength(1);
    expect(times[0]).toBeGreaterThan(run.refusedMs - SCRAPE_TIMEOUT_MS);
    expect(times[0]).toBeLessThan(run.servedMs);
  }
}

async function refuseBoth(run: FillRun): Promise<void> {
  const { guarded, recorder } = run.stage;
  guarded.refuse('a', 'b');
  // The first marker of each series is from the time when only the elected replica was refused.
  await until(() => markersOf(recorder, FILLED).some(([, times]) => times.length > 1), { what: 'the series to end' });
  guarded.serve();
  await untilArrived(run.stage, Date.now() + OBSERVE_MS, [FILLED, UNFILLED]);
  const markers = markersOf(recorder, FILLED);
  expect(markers.map(([series]) => series).toSorted()).toEqual([...run.copy(FILLED).keys()].toSorted());
  expect(markers.filter(([, times]) => times.length !== 2)).toEqual([]);
  expect(recorder.disorder).toEqual([]);
}

async function launchStage({ packaged, protobufMessage, namesTenants }: FillScenario): Promise<Stage> {
  const [healthy, guarded, recorder] = await Promise.all([
    new GuardedTarget().start(),
    new GuardedTarget().start(),
    new Recorder().start(),
  ]);
  const store = await launchVictoriaMetrics();
  const tandem = await launchTandem({ command: 'up', config: configOf(store, recorder) });
  const launch = (replica: string): Promise<PrometheusPeer> =>
    launchReplica({
      packaged,
      protobufMessage,
      externalLabels: { __replica__: replica },
      jobs: { healthy: healthy.port, [JOB]: guarded.port },
      params: { replica: [replica] },
      remoteWrite: CLUSTERS.map(({ cluster, tenant }) => ({
        url: `${tandem.url}/api/v1/write`,
        name: cluster,
        headers: namesTenants ? { 'X-Scope-OrgID': tenant } : undefined,
        write_relabel_configs: [{ target_label: 'cluster', replacement: cluster }],
        queue_config: FAST_QUEUE,
      })),
    });
  const a = await launch('a');
  for (const { cluster } of CLUSTERS) await untilElected(tandem.url, cluster, 'a');
  const b = await launch('b');
  for (const { cluster } of CLUSTERS) await untilSeen(tandem.url, cluster, 'b');
  return { healthy, guarded, store, recorder, tandem, a, b };
}

async function stopStage({ healthy, guarded, store, recorder, tandem, a, b }: Stage): Promise<void> {
  await Promise.all([a.stop(), b.stop()]);
  await tandem.stop();
  await Promise.all([store.stop(), recorder.stop(), healthy.stop(), guarded.stop()]);
}

function configOf({ writeUrl }: VictoriaMetricsPeer, recorder: Recorder): string {
  return `
stream: { encoding: compact }
dedup:
  overrides:
    - { tenant: two, fill: false }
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

function newestMs(list: readonly Sample[]): number {
  return list.at(-1)?.timestampMs ?? 0;
}
