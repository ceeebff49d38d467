import { afterAll, beforeAll, describe, expect } from '@jest/globals';
import { type PrometheusPeer, until, untilPasses } from '@tandem/testing';

import { ALIKE, compare, countOf, type Samples, scrapeTimes, seamFaults, type Span, within } from './samples.ts';
import { launchReplica, type PairOptions } from './replica-pair.ts';
import { scrapedSamples, storedLabels, storedSamples } from './query.ts';
import { describePhases } from './side-by-side.ts';
import { FAILOVER_TIMEOUT_MS, type Stage, untilDelivered } from './stage.ts';
import { clusterStatus, dedupStatus, metric } from './tandem-api.ts';

/** The sample time for which each phase is observed. */
const WATCHED_MS = 3000;
const SPACING_MS = 1500 + 150;

interface Scenario extends Omit<PairOptions, 'exporterPort' | 'writeUrl'> {
  readonly title: string;
}

interface Expectation extends Span {
  readonly replica: PrometheusPeer;
}

/** Declares the tests of a real Prometheus pair: deduplication, failover and the return of the killed replica. */
export function describeFailovers(scenarios: readonly Scenario[], stage: () => Stage): void {
  describe('pairs of Prometheus servers', () => {
    const lives = scenarios.map((scenario) => new PairLife(scenario, stage));
    beforeAll(async () => {
      await Promise.all(lives.map((life) => life.begin()));
    });
    afterAll(async () => {
      await Promise.all(lives.map((life) => life.end()));
    });

    describePhases(lives, [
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
        title: 'no scrape is missing where the copy changes, and no counter falls',
        play: expectNoGap,
      },
      { title: 'the killed replica comes back: it stays dropped', play: returnKilled },
      {
        title:
          'the elected replica is paused and goes on: the other one fills the pause, what it held back changes nothing',
        play: pauseElected,
      },
    ]);
  });
}

class PairLife {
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
    await until(async () => (await this.status())?.replicas.some(({ replica }) => replica === 'b'), {
      what: 'replica b heard',
    });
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
    const pair = { ...this.scenario, exporterPort: exporter.port, writeUrl: `${ingest.url}/api/v1/write` };
    this.replicas.set(name, await launchReplica(name, pair));
  }

  status(): ReturnType<typeof clusterStatus> {
    return clusterStatus(this.stage().dedup.url, this.scenario.cluster);
  }

  async untilElected(name: string): Promise<void> {
    await until(async () => (await this.status())?.elected?.replica === name, { what: `replica ${name} elected` });
  }

  async untilShardsFollow(name: string): Promise<void> {
    const follow = async (): Promise<boolean> => {
      const { shards } = await dedupStatus(this.stage().dedup.url);
      return shards.every(({ cluster, elected }) => cluster !== this.scenario.cluster || elected === name);
    };
    await until(follow, { what: `all shards to follow replica ${name}` });
  }

  async untilHeard(name: string, afterMs: number): Promise<void> {
    const isHeard = async (): Promise<boolean | undefined> =>
      (await this.status())?.replicas.some(({ replica, lastRecordMs }) => replica === name && lastRecordMs > afterMs);
    await until(isHeard, { what: `replica ${name} heard again` });
  }
}

async function expectOneCopy(life: PairLife): Promise<void> {
  const { ingest, dedup, recorder } = life.stage();
  const { cluster, protobufMessage } = life.scenario;
  const protocol = protobufMessage === undefined ? 'v1' : 'v2';
  const samplesBefore = await metric(ingest.url, 'tandem_ingest_samples_total', { protocol });
  const toMs = life.completeMs + WATCHED_MS;
  await untilDelivered(life.stage(), cluster, toMs);
  expect(await metric(ingest.url, 'tandem_ingest_samples_total', { protocol })).toBeGreaterThan(samplesBefore);
  await expectOneCopyOf(life, { replica: life.a, fromMs: life.completeMs, toMs });
  expectSubset(recorder.samples(cluster), await scrapedSamples(life.a.url), { fromMs: 0, toMs });
  expect(await metric(dedup.url, 'tandem_dedup_deduped_samples_total', { cluster })).toBeGreaterThan(0);
}

async function expectEverySeries(life: PairLife): Promise<void> {
  const { store, recorder } = life.stage();
  await untilPasses('every series in the store', async () => {
    const stored = await storedSamples(store.url, life.scenario.cluster);
    const span = { fromMs: life.completeMs, toMs: life.completeMs + WATCHED_MS };
    const expected = within(await scrapedSamples(life.a.url), span);
    expect([...stored.keys()]).toEqual(expect.arrayContaining([...expected.keys()]));
    const scraped = [...stored.keys()].filter((series) => !/"__name__":"(up|scrape_\w+)"/.test(series));
    const [, told] = [...stored].find(([series]) => series.includes('scrape_samples_scraped')) ?? [];
    expect(scraped).toHaveLength(told?.at(-1)?.value ?? -1);
  });
  expect(await storedLabels(store.url)).not.toContain('__replica__');
  expect(recorder.labels).not.toContain('__replica__');
  // Forward sends 1.0 regardless of the input.
  expect(recorder.protocols).toEqual(['application/x-protobuf 0.1.0']);
}

async function killElected(life: PairLife): Promise<void> {
  const { cluster } = life.scenario;
  await life.a.process.kill();
  await life.untilElected('b');
  const after = await life.status();
  expect(after?.epoch).toBe(2);
  const heardA = after?.replicas.find(({ replica }) => replica === 'a')?.lastRecordMs ?? Infinity;
  const electedMs = after?.elected?.sinceMs ?? 0;
  expect(electedMs - heardA).toBeGreaterThanOrEqual(FAILOVER_TIMEOUT_MS);

  const toMs = electedMs + WATCHED_MS;
  await untilDelivered(life.stage(), cluster, toMs);
  const ofB = new Set(scrapeTimes(await scrapedSamples(life.b.url)));
  // A scrape that was delivered after b had answered would look like one of a.
  const delivered = scrapeTimes(life.stage().recorder.samples(cluster)).filter((time) => time <= toMs);
  life.firstOfBMs = Math.min(...delivered.filter((time) => ofB.has(time)));
  life.lastOfAMs = Math.max(...delivered.filter((time) => !ofB.has(time)));
  await expectOneCopyOf(life, { replica: life.b, fromMs: life.firstOfBMs + SPACING_MS, toMs });
}

async function expectNoGap(life: PairLife): Promise<void> {
  expect(life.firstOfBMs - life.lastOfAMs).toBeGreaterThan(0);
  expect(life.firstOfBMs - life.lastOfAMs).toBeLessThanOrEqual(SPACING_MS);
  // The killed replica cannot be queried, but the other one scraped throughout.
  await expectNoFaults(life, life.b, { fromMs: life.completeMs, toMs: life.firstOfBMs + WATCHED_MS });
  const { dedup } = life.stage();
  expect(await metric(dedup.url, 'tandem_dedup_caught_up_samples_total', {})).toBeGreaterThan(0);
}

async function returnKilled(life: PairLife): Promise<void> {
  const { cluster } = life.scenario;
  const restartMs = Date.now();
  await life.a.process.start();
  await life.untilHeard('a', restartMs);
  const toMs = Date.now() + WATCHED_MS;
  await untilDelivered(life.stage(), cluster, toMs);
  const after = await life.status();
  expect(after?.elected?.replica).toBe('b');
  expect(after?.epoch).toBe(2);
  await expectOneCopyOf(life, { replica: life.b, fromMs: life.firstOfBMs + SPACING_MS, toMs });
  const beforeMs = life.lastOfAMs - SPACING_MS;
  const { recorder } = life.stage();
  expectSubset(recorder.samples(cluster), await scrapedSamples(life.a.url), { fromMs: 0, toMs: beforeMs });
  expect(recorder.disorder).toEqual([]);
}

async function pauseElected(life: PairLife): Promise<void> {
  const fromMs = Date.now();
  life.b.process.pause();
  await life.untilElected('a');
  const electedMs = (await life.status())?.elected?.sinceMs ?? 0;
  // A spread cluster is not filled if the silent replica returns before its shards have learnt of the election.
  await life.untilShardsFollow('a');
  life.b.process.resume();
  await life.untilHeard('b', electedMs);
  const toMs = Date.now() + WATCHED_MS;
  await untilDelivered(life.stage(), life.scenario.cluster, toMs);
  expect(await life.status()).toMatchObject({ epoch: 3, elected: { replica: 'a' } });
  await expectNoFaults(life, life.a, { fromMs: fromMs - WATCHED_MS, toMs });
  expect(life.stage().recorder.disorder).toEqual([]);
}

async function expectOneCopyOf(life: PairLife, { replica, fromMs, toMs }: Expectation): Promise<void> {
  const { store, recorder } = life.stage();
  const { cluster } = life.scenario;
  const expected = within(await scrapedSamples(replica.url), { fromMs, toMs });
  expect(countOf(expected)).toBeGreaterThan(100);
  await untilPasses('one copy in both targets', async () => {
    expect(compare(within(recorder.samples(cluster), { fromMs, toMs }), expected)).toEqual(ALIKE);
    const stored = within(await storedSamples(store.url, cluster), { fromMs, toMs });
    expect(compare(stored, expected, sameInVictoriaMetrics)).toEqual(ALIKE);
  });
}

/** Neither target may have a gap or a counter reset that the uninterrupted replica does not have. */
async function expectNoFaults(life: PairLife, steady: PrometheusPeer, span: Span): Promise<void> {
  const { store, recorder } = life.stage();
  const { cluster } = life.scenario;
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
