import { jumpOf } from './jump.ts';
import { Random } from './random.ts';
import { IDLE_MS, type Stage, STORIES, vacate } from './stories.ts';
import { twist } from './twists.ts';
import type { Cluster, Job, OwnStamps, Replica, TimeRange, World } from './world.ts';

/** No story begins this close to the end, so that its consequences can be judged. */
const QUIET_END_MS = 210_000;

type Intervals = readonly [number, ...number[]];
const FAST_MS: Intervals = [1000, 2000, 5000, 10_000, 15_000, 15_000, 15_000, 15_000, 15_000, 15_000];
const ANY_MS: Intervals = [15_000, 15_000, 30_000, 30_000, 60_000, 60_000, 120_000, 240_000, 300_000];

/** Draws the world of a seed. */
export function makeWorld(seed: number): World {
  const random = new Random(seed);
  const cluster = clusterOf(random, 'c', random.chance(0.15) ? random.int(2, 3) : 1, random.int(1, 3));
  const stories: string[] = [];
  const clusters = [cluster];
  const outages: TimeRange[] = [];
  const slowestMs = Math.max(...cluster.jobs.map(({ intervalMs }) => intervalMs));
  // The first story mostly waits for the third sample of the slowest job, from which the promise holds.
  const beginMs = random.int(30_000, 120_000) + (random.chance(0.8) ? 2 * slowestMs : 0);
  let durationMs = beginMs + 60_000 + 2 * slowestMs + QUIET_END_MS;
  const stage = (): Stage => {
    const { replicas, jobs } = cluster;
    const victim = random.chance(0.7) ? replicas[0] : random.pick(replicas);
    const other = victim === replicas[1] ? replicas[0] : (replicas[1] ?? victim);
    return { random, cluster, outages, victim, other, job: random.pick(jobs), atMs: beginMs + random.int(0, 60_000) };
  };
  const choices = Object.entries(STORIES);
  for (let left = random.pick([0, 1, 1, 1, 2, 2, 2, 3, 3, 3]); left > 0; left--) {
    // Consecutive seeds take turns at one story, so that a few dozen of them have all.
    const [name, tell] = choices[(left === 1 ? seed : random.int(0, 1_000_000)) % choices.length] ?? [];
    tell?.(stage());
    stories.push(name ?? '');
  }
  if (stories.length > 0 && random.chance(0.05)) {
    const forMs = random.pick([1, 2]) * IDLE_MS + 180_000;
    vacate(stage(), forMs);
    durationMs += forMs;
    stories.push('vacancy');
  }
  if (random.chance(0.15)) {
    clusters.push(monitorOf(random, cluster));
    stories.push('strays');
  }
  unpinWrongClocks(cluster);
  const partitions = cluster.shards > 1 ? random.int(1, 2) : 1;
  const twisted = twist(new Random(seed ^ 0x7157), cluster, beginMs);
  const jump = jumpOf(seed, new Random(seed ^ 0xc10c), beginMs, stories.includes('clock-jump'));
  durationMs = Math.max(durationMs, (jump?.untilMs ?? 0) + 60_000 + QUIET_END_MS);
  const single = singleBeside(cluster, new Random(seed ^ 0x5010));
  if (single !== undefined) clusters.push(single);
  return { seed, stories, twist: twisted, durationMs, partitions, clusters, outages, jump };
}

/** Returns a sender without a replica label that is cut off whenever the first replica is, if that ever happens. */
function singleBeside({ replicas }: Cluster, random: Random): Cluster | undefined {
  const cuts = replicas[0].faults.filter(({ kind }) => kind === 'cut');
  if (cuts.length === 0) return undefined;
  const sender = replicaOf(random, '', random.pick(['prometheus', 'vmagent', 'vmagent']), 0);
  const job = jobOf(random, 'single', 'j0', random.pick([10_000, 15_000, 30_000]), false);
  const replica = { ...sender, faults: [...sender.faults, ...cuts] };
  return { name: 'single', shards: 1, allowsOutOfOrder: false, jobs: [job], replicas: [replica], commands: [] };
}

/** A pinned replica's timestamps come out even if they are far ahead, so that is outside the promise. */
function unpinWrongClocks({ commands, replicas }: Cluster): void {
  const wrong = replicas.filter(({ faults }) => faults.some(({ kind, byMs = 0 }) => kind === 'clock' && byMs > 30_000));
  const kept = commands.filter(
    ({ command, replica }) => command !== 'pin' || !wrong.some(({ name }) => name === replica),
  );
  commands.splice(0, Infinity, ...kept);
}

function clusterOf(random: Random, name: string, shards: number, jobs: number): Cluster {
  const agent = random.pick(['prometheus', 'prometheus', 'vmagent'] as const);
  const first = jobOf(random, name, 'j0', random.pick(random.chance(0.85) ? FAST_MS : ANY_MS), false);
  // A world lasts several of its longest intervals, so wide mixes cost the most and are drawn less often.
  const longestMs = random.chance(0.2) ? Infinity : Math.max(60_000, 16 * first.intervalMs);
  const more = Array.from({ length: jobs - 1 }, (_, i) =>
    jobOf(random, name, `j${i + 1}`, Math.min(longestMs, random.pick(ANY_MS)), random.chance(0.5)),
  );
  const standby = (replica: string): Replica => replicaOf(random, replica, agent, random.int(0, 20_000));
  return {
    name,
    shards,
    allowsOutOfOrder: random.chance(0.4),
    jobs: [first, ...more],
    replicas: [replicaOf(random, 'a', agent, 0), standby('b'), ...(random.chance(0.15) ? [standby('c')] : [])],
    commands: [],
  };
}

/** Returns a healthy pair with the same replica names, which scrapes one series that names the watched cluster. */
function monitorOf(random: Random, watched: Cluster): Cluster {
  const job = jobOf(random, 'mon', 'tandem', 15_000, false);
  job.series.push({ name: 'elections_total', cluster: watched.name, job: job.name, absences: [] });
  const replica = (name: string): Replica => ({ ...replicaOf(random, name, 'prometheus', 0), queues: 1 });
  return { ...clusterOf(random, 'mon', 1, 1), jobs: [job], replicas: [replica('a'), replica('b')] };
}

function jobOf(random: Random, cluster: string, name: string, intervalMs: number, hasOwnStamps: boolean): Job {
  const resets = Array.from({ length: random.pick([0, 0, 1, 3]) }, () => random.int(0, 300_000 + 4 * intervalMs));
  return {
    name,
    intervalMs,
    stamps: hasOwnStamps ? stampsOf(random, intervalMs) : undefined,
    series: ['requests_total', 'load'].map((series) => ({ name: series, cluster, job: name, absences: [] })),
    resetsAtMs: resets.sort((x, y) => x - y),
  };
}

function stampsOf(random: Random, intervalMs: number): OwnStamps {
  const delayMs = random.pick([15_000, 130_000, 600_000, 3_000_000]);
  return random.pick([
    // cAdvisor takes its readings at irregular times.
    { everyMs: 10_000, jitterMs: 5000, delayMs: random.pick([0, 15_000]) },
    // Exporters of cloud metrics show old readings, and may show one for several scrapes.
    { everyMs: 0, jitterMs: 0, delayMs },
    { everyMs: Math.max(intervalMs, 60_000), jitterMs: 0, delayMs },
  ]);
}

function replicaOf(random: Random, name: string, agent: Replica['agent'], startMs: number): Replica {
  const protocol = agent === 'prometheus' && random.chance(0.3) ? 'v2' : 'v1';
  const queues = random.pick([1, 1, 1, 2, 3]);
  const hasDelayedQueue = random.chance(0.4);
  const sharesBacklog = agent === 'vmagent' && !hasDelayedQueue;
  return {
    name,
    agent,
    protocol,
    queues: sharesBacklog ? 2 * queues : queues,
    sharesBacklog,
    hasDelayedQueue,
    deadlineMs: random.pick([2000, 5000, 5000]),
    maxSamples: random.pick([20, 100, 500]),
    retries: random.pick([0, 0, 0.03]),
    faults: [
      { kind: 'down', fromMs: 0, untilMs: startMs },
      { kind: 'clock', fromMs: 0, untilMs: Infinity, byMs: random.int(-50, 50) },
    ],
  };
}
