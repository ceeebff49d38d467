import type { Random } from './random.ts';
import type { Cluster, Fault, Replica, Scenario, SeriesTruth, Target, TimeRange, World } from './world.ts';

/** A scenario's probability is proportional to how often it is listed. */
export const SCENARIOS: readonly [Scenario, ...Scenario[]] = [
  'calm',
  'outage',
  'crash',
  'crash',
  'crash-skewed',
  'crash-skewed',
  'restart',
  'pause',
  'cut',
  'lost-target',
  'flaky-target',
  'flaky-target',
  'flaky-target',
  'slow',
  'lagging',
  'clock-ahead',
  'mixed',
  'mixed',
  'mixed',
];
/** These scenarios have no losses or delays besides their own fault. */
const QUIET: readonly Scenario[] = ['calm', 'outage', 'lagging', 'clock-ahead', 'clock-jump', 'partial'];

/** Generates a world. Changing the order or number of random draws changes the world of every seed. */
export function makeWorld(seed: number, random: Random): World {
  const drawn = random.pick(SCENARIOS);
  const scenario = rareScenario(seed) ?? drawn;
  // Some scenarios need longer, for example because density is known only after minutes.
  const durationMs = random.int(240, 480) * 1000 + (EXTRA_DURATION_MS[scenario] ?? 0);
  const partitions = random.int(1, 2);
  const plan = { scenario, durationMs };
  const drawnClusters = random.int(1, 3);
  const clusters = Array.from({ length: scenario === 'partial' ? 1 : drawnClusters }, (_, i) =>
    clusterOf(random.fork(), plan, { name: `c${i}`, partition: i % partitions }),
  );
  if (random.chance(0.5)) clusters.push(nonHaSender(random.fork(), plan, random.int(0, partitions - 1)));
  const outages = scenario === 'outage' || (scenario === 'mixed' && random.chance(0.5)) ? outagesOf(random, plan) : [];
  const drawnMs = random.pick([1_800_000, 1_800_000, 100_000, 45_000]);
  const idleTimeoutMs = scenario === 'visiting' ? 45_000 : drawnMs;
  const forgetAfterMs = forgetAfterOf(idleTimeoutMs);
  return { seed, scenario, durationMs, partitions, clusters, outages, idleTimeoutMs, forgetAfterMs };
}

/** Worlds with a short idle timeout also forget clusters quickly. */
export function forgetAfterOf(idleTimeoutMs: number): number {
  return idleTimeoutMs < 1_800_000 ? 2 * idleTimeoutMs : 86_400_000;
}

/** The extra duration of slow scenarios, ms. */
const EXTRA_DURATION_MS: Readonly<Partial<Record<Scenario, number>>> = { partial: 500_000, visiting: 500_000 };

/** Reserves a few seeds for scenarios that are long or need other settings. */
function rareScenario(seed: number): Scenario | undefined {
  if (seed % 40 === 33) return 'partial';
  if (seed % 20 === 17) return 'clock-jump';
  if (seed % 20 === 19) return 'in-turns';
  if (seed % 20 === 11) return 'visiting';
  return seed % 20 === 14 ? 'out-of-order' : undefined;
}

/** The parameters that all clusters of a world share. */
export interface Plan {
  readonly scenario: Scenario;
  readonly durationMs: number;
}

export function outagesOf(random: Random, { durationMs }: Plan): readonly TimeRange[] {
  const fromMs = random.int(60_000, durationMs - 120_000);
  return [{ fromMs, untilMs: fromMs + random.int(5, 90) * 1000 }];
}

export function clusterOf(
  random: Random,
  plan: Plan,
  { name, partition }: { name: string; partition: number },
): Cluster {
  const { scenario } = plan;
  const isPartial = scenario === 'partial';
  // Long worlds have fewer samples so that they run quickly.
  const isLong = EXTRA_DURATION_MS[scenario] !== undefined;
  const steady = isLong
    ? ([5000] as const)
    : QUIET.includes(scenario)
      ? ([1000, 5000] as const)
      : ([1000, 5000, 15_000] as const);
  const targets = Array.from({ length: random.int(1, 3) + (isPartial ? 1 : 0) }, (_, i) =>
    targetOf(random, plan, {
      name: `${name}-t${i}`,
      // The first target is scraped often, or a healthy replica would be silent beyond the failover timeout.
      intervalMs:
        isLong || (i === 0 && scenario !== 'slow')
          ? random.pick(steady)
          : random.pick([1000, 5000, 15_000, 15_000, 60_000]),
    }),
  );
  const replicas = Array.from({ length: random.chance(0.2) ? 3 : 2 }, (_, i) =>
    replicaOf(random.fork(), plan, i, targets),
  );
  if (scenario === 'visiting') return { name, partition, targets, replicas: visitors(random, plan, replicas) };
  return {
    name,
    partition,
    targets,
    replicas,
    ...(scenario === 'out-of-order' && random.chance(0.5) ? ALLOWS_OUT_OF_ORDER : {}),
  };
}

const ALLOWS_OUT_OF_ORDER: Pick<Cluster, 'allowsOutOfOrder'> = { allowsOutOfOrder: true };

function nonHaSender(random: Random, plan: Plan, partition: number): Cluster {
  const targets = [targetOf(random, plan, { name: 'lone', intervalMs: random.pick([5000, 15_000]) })];
  return { name: undefined, partition, targets, replicas: [replicaOf(random, plan, 1, targets)] };
}

function targetOf(
  random: Random,
  { durationMs, scenario }: Plan,
  { name, intervalMs }: Omit<Target, 'series'>,
): Target {
  const series: SeriesTruth[] = [
    { name: 'up', kind: 'up', valueAt: () => 1 },
    gauge(random.int(1, 1000)),
    counter(random, durationMs),
  ];
  if (random.chance(0.5)) series.push({ ...counter(random, durationMs), name: 'bytes_total' });
  if (random.chance(0.5)) series.push(visitor(random, durationMs));
  if (scenario === 'out-of-order') series.push({ ...gauge(random.int(1, 1000)), name: 'sensor', kind: 'late' });
  return { name, intervalMs, series };
}

function gauge(salt: number): SeriesTruth {
  return { name: 'temperature', kind: 'gauge', valueAt: (ms) => Math.round(Math.sin(ms / 7000 + salt) * 1e6) / 1000 };
}

/** Creates a counter that grows steadily and occasionally resets to zero. */
function counter(random: Random, durationMs: number): SeriesTruth {
  const resets = [-random.int(10_000, 3_600_000)];
  while (random.chance(0.35)) resets.push(random.int(0, durationMs));
  const perSecond = random.int(1, 2000);
  const valueAt = (ms: number): number => {
    const since = Math.max(...resets.filter((reset) => reset <= ms));
    return ((ms - since) / 1000) * perSecond;
  };
  return { name: 'requests_total', kind: 'counter', valueAt };
}

function visitor(random: Random, durationMs: number): SeriesTruth {
  const visits: TimeRange[] = [];
  for (let at = random.int(-60_000, 60_000); at < durationMs;) {
    const untilMs = at + random.int(10_000, 150_000);
    visits.push({ fromMs: at, untilMs });
    at = untilMs + random.int(5_000, 100_000);
  }
  const isThere = (ms: number): boolean => visits.some(({ fromMs, untilMs }) => ms >= fromMs && ms < untilMs);
  return { name: 'visitor', kind: 'visitor', valueAt: (ms) => (isThere(ms) ? Math.round(ms / 10) : undefined) };
}

function replicaOf(random: Random, plan: Plan, index: number, targets: readonly Target[]): Replica {
  const { scenario } = plan;
  const quiet = QUIET.includes(scenario);
  return {
    name: ['a', 'b', 'c'][index] ?? 'd',
    clockOffsetMs: scenario === 'clock-ahead' && index === 0 ? random.int(70, 110) * 1000 : offsetOf(random, scenario),
    startsAtMs: index === 0 ? 0 : random.int(0, 3000),
    phases: new Map(targets.map(({ name, intervalMs }) => [name, random.int(0, intervalMs - 1)])),
    jitterMs: random.chance(0.3) ? random.int(1, 10) : 0,
    shards: random.int(1, 3),
    batchDeadlineMs: quiet ? random.int(200, 1500) : random.int(200, 5000),
    maxSamplesPerSend: random.pick([100, 500, 2000]),
    protocol: random.pick(['1.0', '2.0']),
    entryPerSample: random.chance(0.5),
    lostAnswers: quiet || random.chance(0.5) ? 0 : random.pick([0.01, 0.05, 0.2]),
    requestTimeoutMs: random.pick([2000, 5000, 30_000]),
    maxLatencyMs: quiet ? 300 : random.pick([50, 500, 4000]),
    ...faultsAndClockJump(random, plan, index, targets),
  };
}

function faultsAndClockJump(
  random: Random,
  plan: Plan,
  index: number,
  targets: readonly Target[],
): Pick<Replica, 'faults' | 'clockJump'> {
  if (plan.scenario === 'in-turns') return { faults: crashesInTurn(plan, index) };
  const faults = faultsFor(random, plan, index, targets);
  return plan.scenario === 'clock-jump' && index === 1 ? { faults, clockJump: jumpOf(random) } : { faults };
}

/** Clock jumps affect non-HA senders and the second replica, which may be elected or a standby. */
function jumpOf(random: Random): NonNullable<Replica['clockJump']> {
  const fromMs = random.int(30_000, 120_000);
  return {
    fromMs,
    untilMs: fromMs + random.pick([3000, 20_000, 90_000]),
    aheadMs: random.pick([50_000, 120_000, 540_000]) + random.int(0, 999),
  };
}

function crashesInTurn({ durationMs }: Plan, index: number): readonly Fault[] {
  return Array.from({ length: Math.floor(durationMs / 140_000) }, (_, turn) => {
    const fromMs = 40_000 + 140_000 * turn + 70_000 * (index % 2);
    return { kind: 'crash', fromMs, untilMs: fromMs + 50_000 };
  });
}

function offsetOf(random: Random, scenario: Scenario): number {
  const seconds =
    scenario === 'crash-skewed' || (scenario === 'mixed' && random.chance(0.4))
      ? random.pick([0, -20, -10, -5, -2, 2, 5, 10, 20])
      : 0;
  return seconds * 1000;
}

function faultsFor(
  random: Random,
  { scenario, durationMs }: Plan,
  index: number,
  targets: readonly Target[],
): readonly Fault[] {
  const fromMs = random.int(60_000, durationMs - 100_000);
  const untilMs = fromMs + random.int(2, 100) * 1000;
  const target = targets[random.int(0, targets.length - 1)]?.name ?? '';
  const fault: Record<Fault['kind'], Fault> = {
    crash: { kind: 'crash', fromMs, untilMs: scenario.startsWith('crash') ? Infinity : untilMs },
    pause: { kind: 'pause', fromMs, untilMs, scrapesAtOnce: random.chance(0.5) },
    cut: { kind: 'cut', fromMs, untilMs },
    // A negative start means that the replica never reached the target.
    'lost-target': { kind: 'lost-target', fromMs: random.int(-60_000, fromMs), untilMs: Infinity, target },
    'missing-target': { kind: 'missing-target', fromMs: 0, untilMs: Infinity, target },
    'slow-link': { kind: 'slow-link', fromMs: Math.round(fromMs / 4), untilMs: Infinity, factor: 2.5 },
  };
  if (scenario === 'mixed')
    return random.chance(0.6) ? [fault[random.pick<Fault['kind']>(['crash', 'pause', 'cut', 'lost-target'])]] : [];
  if (scenario === 'partial') return index === 0 ? missingTargets(random, targets) : [];
  if (scenario === 'flaky-target') return flakyTargets(random, durationMs, index, targets);
  return index === 0 ? KINDS[scenario].map((kind) => fault[kind]) : [];
}

/** Hides all targets except the first, from the start or soon after. */
function missingTargets(random: Random, targets: readonly Target[]): readonly Fault[] {
  const fromMs = random.pick([0, 0, 20_000]);
  return targets.slice(1).map(({ name: target }) => ({ kind: 'missing-target', fromMs, untilMs: Infinity, target }));
}

/** Makes targets fail and recover, mostly for the first replica and sometimes for the others too. */
function flakyTargets(random: Random, durationMs: number, index: number, targets: readonly Target[]): readonly Fault[] {
  const faults: Fault[] = [];
  if (index > 0 && random.chance(0.6)) return faults;
  for (const { name, intervalMs } of targets) {
    for (let at = random.int(20_000, 150_000); at < durationMs; at += random.int(60_000, 200_000)) {
      // The failure lasts for one scrape, a few, or many.
      const fromMs = at;
      at += random.pick([intervalMs, 3 * intervalMs, random.int(1000, 120_000)]);
      faults.push({ kind: 'lost-target', fromMs, untilMs: at, target: name });
    }
  }
  if (index === 0 && random.chance(0.4)) faults.push({ kind: 'crash', fromMs: durationMs - 90_000, untilMs: Infinity });
  return faults;
}

/** Makes a cluster disappear twice, sometimes long enough to be forgotten. Replicas return in the order they left. */
function visitors(random: Random, { durationMs }: Plan, replicas: readonly Replica[]): readonly Replica[] {
  const goesAtMs = [random.int(30, 120) * 1000, random.int(durationMs / 2_000, durationMs / 2_000 + 90) * 1000];
  const away = goesAtMs.map((fromMs): TimeRange => ({ fromMs, untilMs: fromMs + random.int(60, 280) * 1000 }));
  return replicas.map((replica, index) => {
    const laterMs = index * random.pick([0, 2000, 40_000]);
    const faults = away.map(({ fromMs, untilMs }): Fault => {
      return { kind: 'crash', fromMs: fromMs + laterMs, untilMs: untilMs + laterMs };
    });
    return { ...replica, faults };
  });
}

/** The faults of the first replica, by scenario. */
const KINDS: Readonly<Record<Exclude<Scenario, 'mixed' | 'flaky-target' | 'partial'>, readonly Fault['kind'][]>> = {
  calm: [],
  outage: [],
  crash: ['crash'],
  'crash-skewed': ['crash'],
  restart: ['crash'],
  pause: ['pause'],
  cut: ['cut'],
  slow: ['crash'],
  'lost-target': ['lost-target', 'crash'],
  lagging: ['slow-link'],
  'clock-ahead': [],
  'clock-jump': [],
  'in-turns': [],
  'out-of-order': ['crash'],
  visiting: [],
};
