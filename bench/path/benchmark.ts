import type { KafkaProcess } from '@tandem/testing';

import { SCRAPE_INTERVAL_MS } from '@tandem/system-tests/harness/load/bodies';
import { describeEnvironment, pin } from '@tandem/system-tests/harness/measure/machine';
import { cpuBetween, cpuOf, cpuOfThreads, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { syncDisk } from '@tandem/system-tests/harness/measure/sync-time';
import { originOfNow, rotated } from '../ingest/run.ts';
import type { SubjectId } from '../ingest/subject.ts';
import { withBroker } from '../ingest/tandem-subject.ts';
import { recordExporters } from '../paced/recording.ts';
import type { Load } from '../paced/senders.ts';
import { Pairs, type PairsLoad, seriesPerPair, SHAPE } from './pairs.ts';
import { RealPairs, type RealSize } from './real-pairs.ts';
import { type Relay, type RouteId, ROUTES, tandemRelay, vmagentRelay } from './relays.ts';
import { describeRun, type PathResult, type PathRun } from './report.ts';
import { sendLoad } from './send.ts';

interface PathOptions {
  readonly rounds: number;
  /** This counts both replicas, and is rounded up to whole scrapes. */
  readonly samplesPerRun: number;
  readonly subjects: readonly SubjectId[];
  readonly routes: readonly RouteId[];
  /** The real load speaks only 1.0. */
  readonly load: Load['kind'];
  /** Runs Tandem on the embedded log with each of these numbers of threads, unpinned, in place of the subjects. */
  readonly threads?: readonly number[] | undefined;
  readonly report: (line: string) => void;
}

/** Measures the way from HA pairs to a store, through `tandem up` and through vmagent in the same rounds. */
export async function benchPath(options: PathOptions): Promise<PathResult> {
  const environment = { ...(await describeEnvironment()), ...(options.threads && { pinned: false }) };
  const runs = await (options.subjects.includes('tandem-kafka') && options.threads === undefined
    ? withBroker((broker) => measureAll(options, broker))
    : measureAll(options));
  return { benchmark: 'path', environment, rounds: options.rounds, load: options.load, shape: SHAPE, runs };
}

async function measureAll(options: PathOptions, broker?: KafkaProcess): Promise<readonly PathRun[]> {
  const { subjects, load } = options;
  const routes = options.routes.filter((route) => load === 'steady' || route === '1.0');
  const rounds = load === 'real' ? measureRealRounds : measureRounds;
  const relays: Relay[] = [];
  try {
    for (const threads of options.threads ?? [])
      relays.push(await tandemRelay('1.0', { threads, variant: `${threads} thread${threads === 1 ? '' : 's'}` }));
    if (relays.length > 0) return await rounds(relays, options);
    if (subjects.includes('tandem-embedded'))
      for (const route of routes) relays.push(await tandemRelay(route, { threads: 1 }));
    if (broker !== undefined) for (const route of routes) relays.push(await tandemRelay(route, { broker, threads: 1 }));
    if (subjects.includes('vmagent-zstd')) relays.push(await vmagentRelay('zstd'));
    if (subjects.includes('vmagent-snappy')) relays.push(await vmagentRelay('snappy'));
    for (const { pid } of relays) await pin('server', pid);
    // This process sends the load. Children would inherit its core, so it moves only now.
    await pin('load', process.pid);
    return await rounds(relays, options);
  } finally {
    await Promise.all(relays.map((relay) => relay.stop()));
  }
}

/**
 * Node and Java optimise code after thousands of calls. Small requests of other pairs get there in seconds, and a few
 * full scrapes then introduce the measured series.
 */
const WARM_UP = { shape: { ...SHAPE, samplesPerRequest: 20 }, smallScrapes: 60, fullScrapes: 3 };

/** Gives every program the same samples in turn. */
async function measureRounds(relays: readonly Relay[], options: PathOptions): Promise<readonly PathRun[]> {
  const scrapes = Math.ceil(options.samplesPerRun / (2 * SHAPE.pairs * seriesPerPair(SHAPE)));
  const { seed } = originOfNow();
  const startMs = Date.now() - (WARM_UP.fullScrapes + options.rounds * scrapes) * SCRAPE_INTERVAL_MS;
  const earlier = { seed: seed + 1, startMs: startMs - WARM_UP.smallScrapes * SCRAPE_INTERVAL_MS };
  const groups = [...new Set(relays.map(({ route }) => ROUTES[route].from))].map((protocol) => ({
    protocol,
    pairs: new Pairs(protocol, SHAPE, { seed, startMs }),
    receivers: relays.filter(({ route }) => ROUTES[route].from === protocol),
  }));
  for (const { protocol, pairs, receivers } of groups) {
    const small = new Pairs(protocol, WARM_UP.shape, earlier, 'warm').next(WARM_UP.smallScrapes);
    // Series do not count as new if the standby joins after two scrapes. That spares the run three minutes of waiting.
    const settled = [pairs.next(2, 1), pairs.next(WARM_UP.fullScrapes - 2)];
    for (const relay of receivers) {
      for (const load of [small, ...settled]) await measure(relay, [load]);
      options.report(`warm-up: ${relay.subject} ${relay.route}`);
    }
  }
  const runs: PathRun[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    for (const { pairs, receivers } of groups) {
      const load = pairs.next(scrapes);
      for (const relay of rotated(receivers, round)) {
        const run = { round, ...(await measure(relay, [load])) };
        options.report(`round ${round}: ${describeRun(run)}`);
        runs.push(run);
      }
    }
  }
  return runs;
}

const REAL_SIZE: RealSize = { series: 320_000 };

/** Round 0 is the warm-up. The samples are from the past hour, and a pause between rounds is shorter than a failover. */
export async function measureRealRounds(
  relays: readonly Relay[],
  options: Pick<PathOptions, 'rounds' | 'samplesPerRun' | 'report'>,
  size = REAL_SIZE,
): Promise<readonly PathRun[]> {
  const roundMs = (options.samplesPerRun / (2 * size.series)) * 20_000;
  const pairs = new RealPairs(await recordExporters(), size, Date.now() - (options.rounds + 1) * (roundMs + 5000));
  const runs: PathRun[] = [];
  for (let round = 0; round <= options.rounds; round++) {
    const loads = pairs.next(roundMs);
    for (const relay of rotated(relays, round)) {
      const run = { round, ...(await measure(relay, loads, size.series)) };
      options.report(`round ${round}: ${describeRun(run)}`);
      if (round > 0) runs.push(run);
    }
  }
  return runs;
}

/** @param leeway by how many samples the sink's count may differ, because dedup takes a standby's or waits for them */
async function measure(relay: Relay, loads: readonly PairsLoad[], leeway = 0): Promise<Omit<PathRun, 'round'>> {
  const { subject, variant, route, version, pid, brokerPid } = relay;
  const total = (name: 'requests' | 'samples' | 'samplesOfOne' | 'bytes'): number =>
    loads.reduce((sum, load) => sum + load[name], 0);
  const sent = { requests: total('requests'), samples: total('samples'), samplesOfOne: total('samplesOfOne') - leeway };
  await syncDisk();
  const delivery = await relay.begin();
  const readCpu = () =>
    Promise.all([cpuOf(pid), brokerPid === undefined ? undefined : cpuOf(brokerPid), cpuOfThreads(pid)]);
  const memory = watchMemory(pid, 100);
  const [before, brokerBefore, threadsBefore] = await readCpu();
  for (const load of loads) await sendLoad(relay.writeUrl, load);
  await delivery.idle(sent);
  const [after, brokerAfter, threadsAfter] = await readCpu();
  const peakMemoryBytes = Math.max(...(await memory.end()));
  await delivery.verify(sent, 2 * leeway);
  return {
    subject,
    variant,
    route,
    version,
    requests: sent.requests,
    samples: sent.samples,
    bytes: total('bytes'),
    cpu: cpuBetween(before, after),
    busiestSeconds: Math.max(...Array.from(threadsAfter, ([id, seconds]) => seconds - (threadsBefore.get(id) ?? 0))),
    ...(brokerBefore && brokerAfter && { brokerCpu: cpuBetween(brokerBefore, brokerAfter) }),
    peakMemoryBytes,
  };
}
