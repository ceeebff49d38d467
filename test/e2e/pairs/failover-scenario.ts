import { afterAll, beforeAll, describe, expect } from '@jest/globals';
import {
  launchNodeExporter,
  launchVictoriaMetrics,
  type Peer,
  type PrometheusPeer,
  type TandemPeer,
  until,
  untilPasses,
  type VictoriaMetricsPeer,
} from '@tandem/testing';

import { completeUntil, countOf, type Sample, type Samples, type Span, within } from '../../harness/data/samples.ts';
import { compare, NO_DIFFERENCE, seamFaults, SPACING_MS } from '../../harness/judge/compare.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { FAST_QUEUE, launchReplica, type PrometheusKind } from '../../harness/stage/prometheus.ts';
import { scrapedSamples, storedLabels, storedSamples } from '../../harness/stage/query.ts';
import { clusterStatus, dedupStatus, metric, untilElected, untilSeen } from '../../harness/stage/tandem-api.ts';
import { describePhases } from './phases.ts';

/** A failover takes seconds, but a replica that waits for the CPU does not count as dead. */
const FAILOVER_TIMEOUT_MS = 8000;

export const SPREAD_CLUSTER = 'spread';
export const SPREAD = `spread: [{ cluster: ${SPREAD_CLUSTER}, shards: 4 }]`;

/** The scrape target and the two remote-write targets around Tandem. */
export interface Surroundings {
  readonly exporter: Peer;
  readonly store: VictoriaMetricsPeer;
  readonly recorder: Recorder;
  stop(): Promise<void>;
}

export async function launchSurroundings(): Promise<Surroundings> {
  const exporter = await launchNodeExporter();
  const store = await launchVictoriaMetrics();
  const recorder = await new Recorder().start();
  return {
    exporter,
    store,
    recorder,
    stop: async () => {
      await Promise.all([exporter.stop(), store.stop(), recorder.stop()]);
    },
  };
}

export interface Stage extends Surroundings {
  /** These two may be the same process. */
  readonly ingest: TandemPeer;
  readonly dedup: TandemPeer;
}

/** Configures fast elections, and the store and the recorder as targets. */
export function pipelineConfig({ store, recorder }: Surroundings): string {
  return `
dedup:
  update_timeout: 1s
  update_timeout_jitter: 0s
  failover_timeout: ${FAILOVER_TIMEOUT_MS}ms
forward:
  targets:
    - { name: victoria, url: "${store.writeUrl}" }
    - { name: recorder, url: "${recorder.writeUrl}" }
`;
}

/**
 * Forward delivers at least once. On a busy machine its commit to Kafka can time out, and it then sends that round
 * again. The wait is for its warning, which travels through another pipe than the request.
 */
export function excuseResends({ recorder }: Surroundings, forward: TandemPeer): void {
  const hasReason = async (): Promise<boolean> =>
    forward.process.output.text
      .split('\n')
      .some((line) => line.includes('forwarding interrupted') && line.includes('recorder')) ||
    (await metric(forward.url, 'tandem_forward_retries_total', { target: 'recorder' })) > 0;
  recorder.excuseResends(() => until(hasReason, { what: 'a reason to resend', timeoutMs: 10_000 }).catch(() => false));
}

/** Waits until both targets have all of a cluster's scrapes up to `afterMs`. */
async function untilDelivered({ store, recorder }: Surroundings, cluster: string, afterMs: number): Promise<void> {
  const what = (target: string): string =>
    `a scrape of ${cluster} after ${new Date(afterMs).toISOString()} at ${target}`;
  await until(() => completeUntil(recorder.samples(cluster)) > afterMs, { what: what('the recorder') });
  const newestStoredMs = async (): Promise<number> => {
    await store.flush();
    return completeUntil(await storedSamples(store.url, cluster));
  };
  await until(async () => (await newestStoredMs()) > afterMs, { what: what('the store'), intervalMs: 200 });
}

/** The sample time for which each phase is observed. */
const OBSERVE_MS = 3000;

interface Scenario extends PrometheusKind {
  readonly cluster: string;
  readonly title: string;
}

interface Expectation extends Span {
  readonly replica: PrometheusPeer;
}

/** Declares the tests of a real Prometheus pair: deduplication, failover and the return of the killed replica. */
export function describeFailovers(scenarios: readonly Scenario[], stage: () => Stage): void {
  describe('pairs of Prometheus servers', () => {
    const runs = scenarios.map((scenario) => new PairRun(scenario, stage));
    beforeAll(async () => {
      await Promise.all(runs.map((run) => run.begin()));
    });
    afterAll(async () => {
      await Promise.all(runs.map((run) => run.end()));
    });

    describePhases(runs, [
      {
        title: 'every sample of the elected replica is in the store once, and none of the other one',
        play: expectOneCopy,
      },
      {
        title: 'every series of the scrape is in the store, none with the replica label',
        play: expectEverySeries,
      },
      {
        title: 'the elected replica is killed: the other one takes over after the failover timeout, and not before',
        play: killElected,
      },
      {
        title: 'no scrape is missing at the seam, and no counter falls',
        play: expectNoGap,
      },
      { title: 'the killed replica comes back: it stays dropped', play: returnKilled },
      {
        title: 'the elected replica is paused: the standby covers the pause, and the late backlog is dropped',
        play: pauseElected,
      },
    ]);
  });
}

class PairRun {
  readonly title: string;
  readonly scenario: Scenario;
  readonly stage: () => Stage;
  readonly replicas = new Map<string, PrometheusPeer>();
  /** The sample times at which both replicas were up and at which the output switched from a to b. */
  completeMs = 0;
  lastOfAMs = 0;
  firstOfBMs = 0;

  constructor(scenario: Scenario, stage: () => Stage) {
    this.title = scenario.title;
    this.scenario = scenario;
    this.stage = stage;
  }

  /** Starts the replicas, `a` first, so that it is elected. */
  async begin(): Promise<void> {
    await this.launch('a');
    await this.untilElected('a');
    await this.launch('b');
    await this.untilSeen('b');
    this.completeMs = Date.now();
  }

  async end(): Promise<void> {
    await Promise.all([...this.replicas.values()].map((replica) => replica.stop()));
  }

  get a(): PrometheusPeer {
    return this.replica('a');
  }

  get b(): PrometheusPeer {
    return this.replica('b');
  }

  replica(name: string): PrometheusPeer {
    const replica = this.replicas.get(name);
    if (replica === undefined) throw new Error(`replica ${name} of ${this.title} did not start`);
    return replica;
  }

  async launch(name: string): Promise<void> {
    const { exporter, ingest } = this.stage();
    const replica = await launchReplica({
      ...this.scenario,
      externalLabels: { cluster: this.scenario.cluster, __replica__: name },
      jobs: { node: exporter.port },
      remoteWrite: [{ url: `${ingest.url}/api/v1/write`, queue_config: FAST_QUEUE }],
    });
    this.replicas.set(name, replica);
  }

  status(): ReturnType<typeof clusterStatus> {
    return clusterStatus(this.stage().dedup.url, this.scenario.cluster);
  }

  async untilElected(name: string): Promise<void> {
    await untilElected(this.stage().dedup.url, this.scenario.cluster, name);
  }

  async untilShardsFollow(name: string): Promise<void> {
    const follow = async (): Promise<boolean> => {
      const { shards } = await dedupStatus(this.stage().dedup.url);
      return shards.every(({ cluster, elected }) => cluster !== this.scenario.cluster || elected === name);
    };
    await until(follow, { what: `all shards to follow replica ${name}` });
  }

  async untilSeen(name: string, afterMs?: number): Promise<void> {
    await untilSeen(this.stage().dedup.url, this.scenario.cluster, name, afterMs);
  }
}

async function expectOneCopy(run: PairRun): Promise<void> {
  const { ingest, dedup, recorder } = run.stage();
  const { cluster, protobufMessage } = run.scenario;
  const protocol = protobufMessage === undefined ? 'v1' : 'v2';
  const samplesBefore = await metric(ingest.url, 'tandem_ingest_samples_total', { protocol });
  const toMs = run.completeMs + OBSERVE_MS;
  await untilDelivered(run.stage(), cluster, toMs);
  await untilPasses(`ingest counts further samples of ${protocol}`, async () => {
    expect(await metric(ingest.url, 'tandem_ingest_samples_total', { protocol })).toBeGreaterThan(samplesBefore);
  });
  await expectOneCopyOf(run, { replica: run.a, fromMs: run.completeMs, toMs });
  expectSubset(recorder.samples(cluster), await scrapedSamples(run.a.url), { fromMs: 0, toMs });
  expect(await metric(dedup.url, 'tandem_dedup_deduped_samples_total', { cluster })).toBeGreaterThan(0);
}

async function expectEverySeries(run: PairRun): Promise<void> {
  const { store, recorder } = run.stage();
  await untilPasses('every series in the store', async () => {
    const stored = await storedSamples(store.url, run.scenario.cluster);
    const span = { fromMs: run.completeMs, toMs: run.completeMs + OBSERVE_MS };
    const expected = within(await scrapedSamples(run.a.url), span);
    expect([...stored.keys()]).toEqual(expect.arrayContaining([...expected.keys()]));
    const scraped = [...stored.keys()].filter((series) => !/"__name__":"(up|scrape_\w+)"/.test(series));
    const [, counts] = [...stored].find(([series]) => series.includes('scrape_samples_scraped')) ?? [];
    expect(scraped).toHaveLength(counts?.at(-1)?.value ?? -1);
  });
  expect(await storedLabels(store.url)).not.toContain('__replica__');
  expect(recorder.labels).not.toContain('__replica__');
  // The recorder counts no written samples, so it gets them in 1.0 regardless of the input.
  expect(recorder.protocols).toEqual(['application/x-protobuf 0.1.0']);
}

async function killElected(run: PairRun): Promise<void> {
  const { cluster } = run.scenario;
  await run.a.process.kill();
  await run.untilElected('b');
  const after = await run.status();
  expect(after?.epoch).toBe(2);
  const lastOfA = after?.replicas.find(({ replica }) => replica === 'a')?.lastRecordMs ?? Infinity;
  const electedMs = after?.elected?.sinceMs ?? 0;
  expect(electedMs - lastOfA).toBeGreaterThanOrEqual(FAILOVER_TIMEOUT_MS);

  const toMs = electedMs + OBSERVE_MS;
  await untilDelivered(run.stage(), cluster, toMs);
  const ofB = scrapesOf(await scrapedSamples(run.b.url));
  const isOfB = (scrape: Sample): boolean =>
    ofB.some(({ timestampMs, value }) => timestampMs === scrape.timestampMs && value === scrape.value);
  // A scrape that was delivered after b had answered would look like one of a.
  const delivered = scrapesOf(run.stage().recorder.samples(cluster)).filter(({ timestampMs }) => timestampMs <= toMs);
  run.firstOfBMs = Math.min(...delivered.filter(isOfB).map(({ timestampMs }) => timestampMs));
  run.lastOfAMs = Math.max(...delivered.filter((scrape) => !isOfB(scrape)).map(({ timestampMs }) => timestampMs));
  await expectOneCopyOf(run, { replica: run.b, fromMs: run.firstOfBMs + SPACING_MS, toMs });
}

/** The durations tell the replicas' scrapes apart, even if they begin in the same millisecond. */
function scrapesOf(samples: Samples): readonly Sample[] {
  return [...samples].find(([series]) => series.includes('"scrape_duration_seconds"'))?.[1] ?? [];
}

async function expectNoGap(run: PairRun): Promise<void> {
  expect(run.firstOfBMs - run.lastOfAMs).toBeGreaterThan(0);
  expect(run.firstOfBMs - run.lastOfAMs).toBeLessThanOrEqual(SPACING_MS);
  // The killed replica cannot be queried, but the other one scraped throughout.
  await expectNoFaults(run, run.b, { fromMs: run.completeMs, toMs: run.firstOfBMs + OBSERVE_MS });
  const { dedup } = run.stage();
  expect(await metric(dedup.url, 'tandem_dedup_caught_up_samples_total', {})).toBeGreaterThan(0);
}

async function returnKilled(run: PairRun): Promise<void> {
  const { cluster } = run.scenario;
  const restartMs = Date.now();
  await run.a.process.start();
  await run.untilSeen('a', restartMs);
  const toMs = Date.now() + OBSERVE_MS;
  await untilDelivered(run.stage(), cluster, toMs);
  const after = await run.status();
  expect(after?.elected?.replica).toBe('b');
  expect(after?.epoch).toBe(2);
  await expectOneCopyOf(run, { replica: run.b, fromMs: run.firstOfBMs + SPACING_MS, toMs });
  const beforeMs = run.lastOfAMs - SPACING_MS;
  const { recorder } = run.stage();
  expectSubset(recorder.samples(cluster), await scrapedSamples(run.a.url), { fromMs: 0, toMs: beforeMs });
  expect(recorder.disorder).toEqual([]);
}

async function pauseElected(run: PairRun): Promise<void> {
  const fromMs = Date.now();
  run.b.process.pause();
  await run.untilElected('a');
  const electedMs = (await run.status())?.elected?.sinceMs ?? 0;
  // A spread cluster is not filled if the silent replica returns before its shards have learnt of the election.
  await run.untilShardsFollow('a');
  run.b.process.resume();
  await run.untilSeen('b', electedMs);
  const toMs = Date.now() + OBSERVE_MS;
  await untilDelivered(run.stage(), run.scenario.cluster, toMs);
  expect(await run.status()).toMatchObject({ epoch: 3, elected: { replica: 'a' } });
  await expectNoFaults(run, run.a, { fromMs: fromMs - OBSERVE_MS, toMs });
  expect(run.stage().recorder.disorder).toEqual([]);
}

async function expectOneCopyOf(run: PairRun, { replica, fromMs, toMs }: Expectation): Promise<void> {
  const { store, recorder } = run.stage();
  const { cluster } = run.scenario;
  const expected = within(await scrapedSamples(replica.url), { fromMs, toMs });
  expect(countOf(expected)).toBeGreaterThan(100);
  await untilPasses('one copy in both targets', async () => {
    expect(compare(within(recorder.samples(cluster), { fromMs, toMs }), expected)).toEqual(NO_DIFFERENCE);
    const stored = within(await storedSamples(store.url, cluster), { fromMs, toMs });
    expect(compare(stored, expected, sameInVictoriaMetrics)).toEqual(NO_DIFFERENCE);
  });
}

/** Neither target may have a gap or a counter reset that the uninterrupted replica does not have. */
async function expectNoFaults(run: PairRun, steady: PrometheusPeer, span: Span): Promise<void> {
  const { store, recorder } = run.stage();
  const { cluster } = run.scenario;
  const bounds = { spacingMs: SPACING_MS, replicas: [within(await scrapedSamples(steady.url), span)] };
  expect(seamFaults(within(recorder.samples(cluster), span), bounds)).toEqual([]);
  await untilPasses('whole series in the store', async () => {
    expect(seamFaults(within(await storedSamples(store.url, cluster), span), bounds)).toEqual([]);
  });
}

/** The replica may have extra samples, which it had not sent when it was killed. */
function expectSubset(arrived: Samples, own: Samples, span: Span): void {
  const { unexpected, otherValue, twice } = compare(within(arrived, span), own);
  expect({ unexpected, otherValue, twice }).toEqual({ unexpected: [], otherValue: [], twice: [] });
}

/** VictoriaMetrics rounds values with more than twelve digits. All others must match exactly. */
function sameInVictoriaMetrics(stored: number, original: number): boolean {
  if (Object.is(stored, original)) return true;
  const rounded = Number(original.toPrecision(12));
  return rounded !== original && Math.abs(stored - original) <= Math.abs(original) * 1e-11;
}
