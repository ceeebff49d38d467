import type { KafkaProcess } from '@tandem/testing';

import { SCRAPE_INTERVAL_MS } from '@tandem/system-tests/harness/load/bodies';
import { describeEnvironment, pin } from '@tandem/system-tests/harness/measure/machine';
import { cpuBetween, cpuOf, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { syncDisk } from '@tandem/system-tests/harness/measure/sync-time';
import { originOfNow, rotated } from '../ingest/run.ts';
import type { SubjectId } from '../ingest/subject.ts';
import { withBroker } from '../ingest/tandem-subject.ts';
import { Pairs, type PairsLoad, seriesPerPair, SHAPE } from './pairs.ts';
import { type Relay, type RouteId, ROUTES, tandemRelay, vmagentRelay } from './relays.ts';
import { describeRun, type PathResult, type PathRun, pathTables } from './report.ts';
import { sendLoad } from './send.ts';

interface PathOptions {
  readonly rounds: number;
  /** This counts both replicas, and is rounded up to whole scrapes. */
  readonly samplesPerRun: number;
  readonly subjects: readonly SubjectId[];
  readonly routes: readonly RouteId[];
  readonly report: (line: string) => void;
}

/** Measures the way from HA pairs to a store, through `tandem up` and through vmagent in the same rounds. */
export async function benchPath(options: PathOptions): Promise<PathResult> {
  const environment = await describeEnvironment();
  const runs = await (options.subjects.includes('tandem-kafka')
    ? withBroker((broker) => measureAll(options, broker))
    : measureAll(options));
  options.report(pathTables(runs).join('\n\n'));
  return { benchmark: 'path', environment, rounds: options.rounds, shape: SHAPE, runs };
}

async function measureAll(options: PathOptions, broker?: KafkaProcess): Promise<readonly PathRun[]> {
  const { subjects, routes } = options;
  const relays: Relay[] = [];
  try {
    if (subjects.includes('tandem-embedded')) for (const route of routes) relays.push(await tandemRelay(route));
    if (broker !== undefined) for (const route of routes) relays.push(await tandemRelay(route, { broker }));
    if (subjects.includes('vmagent-zstd')) relays.push(await vmagentRelay('zstd'));
    if (subjects.includes('vmagent-snappy')) relays.push(await vmagentRelay('snappy'));
    for (const { pid } of relays) await pin('server', pid);
    // This process sends the load. Children would inherit its core, so it moves only now.
    await pin('load', process.pid);
    return await measureRounds(relays, options);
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
      for (const load of [small, ...settled]) await measure(relay, load);
      options.report(`warm-up: ${relay.subject} ${relay.route}`);
    }
  }
  const runs: PathRun[] = [];
  for (let round = 1; round <= options.rounds; round++) {
    for (const { pairs, receivers } of groups) {
      const load = pairs.next(scrapes);
      for (const relay of rotated(receivers, round)) {
        const run = { round, ...(await measure(relay, load)) };
        options.report(`round ${round}: ${describeRun(run)}`);
        runs.push(run);
      }
    }
  }
  return runs;
}

async function measure(relay: Relay, load: PairsLoad): Promise<Omit<PathRun, 'round'>> {
  const { subject, route, version, pid, brokerPid } = relay;
  await syncDisk();
  const delivery = await relay.begin();
  const readCpu = () => Promise.all([cpuOf(pid), brokerPid === undefined ? undefined : cpuOf(brokerPid)]);
  const memory = watchMemory(pid, 100);
  const [before, brokerBefore] = await readCpu();
  await sendLoad(relay.writeUrl, load);
  await delivery.idle(load);
  const [after, brokerAfter] = await readCpu();
  const peakMemoryBytes = Math.max(...(await memory.end()));
  await delivery.verify(load);
  return {
    subject,
    route,
    version,
    samples: load.samples,
    bytes: load.bytes,
    cpu: cpuBetween(before, after),
    ...(brokerBefore && brokerAfter && { brokerCpu: cpuBetween(brokerBefore, brokerAfter) }),
    peakMemoryBytes,
  };
}
