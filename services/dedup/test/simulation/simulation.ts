import { TOPICS } from '../support/pipeline.ts';
import type { SimulatedStorage } from '../support/simulated-log.ts';
import { checkElections, checkForgotten, checkHandovers } from './checks/elections.ts';
import { Findings } from './checks/findings.ts';
import { checkLedger } from './checks/ledger.ts';
import { checkOutOfOrder } from './checks/out-of-order.ts';
import { checkWrongClock, hasWrongClock } from './checks/samples.ts';
import { checkKey } from './checks/seams.ts';
import { checkWatermarks } from './checks/watermarks.ts';
import { consume, type Consumer, type InputRecord, roughConsumer, SMOOTH } from './consumer.ts';
import { viewsOf } from './model/term-view.ts';
import { successionsOf, type Term, termsOf } from './model/terms.ts';
import { bytesByKey, keyTextOf, type Output, outputOf } from './output.ts';
import { makeWorld } from './world/make-world.ts';
import { Random } from './world/random.ts';
import { type Entry, historyOf, keyOf } from './world/records.ts';
import type { Cluster, World } from './world/world.ts';

export interface Simulation {
  readonly world: World;
  readonly history: readonly Entry[];
  readonly consumer: Consumer;
  readonly output: Output;
  readonly findings: Findings;
}

/** Generates a world, runs a smooth and a rough consumer on it, and checks the output. */
export async function simulate(seed: number): Promise<Simulation> {
  const random = new Random(seed);
  const world = makeWorld(seed, random.fork());
  const consumer = roughConsumer(random.fork());
  const history = historyOf(world);
  const findings = new Findings();
  const smooth = await consumeOrReport(world, history, SMOOTH, findings);
  const rough = await consumeOrReport(world, history, consumer, findings);
  if (rough === undefined || smooth === undefined) {
    return { world, history, consumer, output: NOTHING, findings };
  }
  checkSameBytes(smooth, rough, [TOPICS.deduped, TOPICS.elections], findings);
  for (const storage of [smooth, rough]) checkWatermarks(storage, world, history, findings);
  const output = outputOf(rough);
  await checkLedger(smooth, rough, output, findings);
  if (output.rejects > 0) findings.violate('S2', '', `${output.rejects} records were rejected`);
  for (const cluster of world.clusters) checkCluster({ world, history, output, findings, storage: rough }, cluster);
  return { world, history, consumer, output, findings };
}

const NOTHING: Output = { samples: new Map(), elections: new Map(), rejects: 0 };

/** Runs a consumer, and reports an exception as a violation. */
export async function consumeOrReport(
  world: World,
  history: readonly InputRecord[],
  consumer: Consumer,
  findings: Findings,
): Promise<SimulatedStorage | undefined> {
  try {
    return await consume(world, history, consumer);
  } catch (error) {
    findings.violate(
      'runs',
      '',
      `the ${consumer.name} consumer: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`,
    );
    return undefined;
  }
}

/** S4: Every consumer writes the same bytes for each key. */
export function checkSameBytes(
  smooth: SimulatedStorage,
  rough: SimulatedStorage,
  topics: readonly string[],
  findings: Findings,
): void {
  for (const topic of topics) {
    const expected = bytesByKey(smooth, topic);
    const found = bytesByKey(rough, topic);
    for (const key of new Set([...expected.keys(), ...found.keys()])) {
      const one = expected.get(key) ?? [];
      const other = found.get(key) ?? [];
      const at = Array.from({ length: Math.max(one.length, other.length) }, (_, i) => i).find(
        (i) => one[i] !== other[i],
      );
      if (at === undefined) continue;
      findings.violate(
        'S4',
        key,
        `${topic} differs from record ${at} on: smooth ${head(one[at])}, rough ${head(other[at])}`,
      );
    }
  }
}

function head(text: string | undefined): string {
  return text === undefined ? 'nothing' : text.slice(0, 400);
}

type Checked = Omit<Simulation, 'consumer'> & { readonly storage: SimulatedStorage };

function checkCluster({ world, history, output, findings, storage }: Checked, cluster: Cluster): void {
  const key = keyTextOf(keyOf(cluster));
  const entries = history.filter((entry) => entry.cluster === cluster);
  const all = output.samples.get(key) ?? [];
  if (hasWrongClock(cluster)) {
    checkWrongClock({ key, cluster, entries, emitted: all }, world, findings);
    return;
  }
  const emitted = all.filter(({ outOfOrder }) => !outOfOrder);
  const elections = output.elections.get(key) ?? [];
  const paired = cluster.name !== undefined;
  const successions = successionsOf(cluster, world, output);
  const { terms, ...forgotten } = paired
    ? termsOf(history, cluster, { ...world, ...successions })
    : { terms: entries.slice(0, 1).map(nonHaTerm), isForgotten: false, timesForgotten: 0 };
  const run = { key, cluster, entries, emitted, views: viewsOf(terms, entries, emitted) };
  checkKey(run, world, findings);
  checkOutOfOrder(run, all, findings);
  if (paired) {
    checkElections({ key, cluster, entries, terms, elections }, world, findings);
    checkHandovers({ key, cluster, entries, terms, elections }, world, findings);
    checkForgotten(storage, { key, cluster, ...forgotten }, findings);
  }
  findings.count('records', entries.length);
  findings.count('samples out', all.length);
}

/** A non-HA sender is modelled as one endless term with epoch 0. */
function nonHaTerm({ replica, atMs }: Entry): Term {
  return {
    epoch: 0,
    replica: replica.name,
    offset: 0,
    electedAtMs: atMs,
    untilOffset: Infinity,
    reason: 'failover',
    previous: undefined,
  };
}
