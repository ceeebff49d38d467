import { partitionOf } from '@tandem/log';
import { clusterKey } from '@tandem/records';

import { clusterOf, forgetAfterOf, outagesOf, type Plan, SCENARIOS } from '../world/make-world.ts';
import type { Random } from '../world/random.ts';
import { type Cluster, TENANT, type World } from '../world/world.ts';

/** An ingest instance, which splits requests into shards and sends heartbeats once a second. */
export interface IngestInstance {
  /** The offset of its heartbeats within each second. */
  readonly phaseMs: number;
  /** The longest time that a heartbeat takes to reach the log. */
  readonly maxDelayMs: number;
  /** The probability that a heartbeat fails and is merged into the next one. */
  readonly failures: number;
  /** The probability that a heartbeat is appended but seems to fail, so its records are reported again. */
  readonly repeats: number;
  /** The world times at which it is killed. Unsent heartbeats are then lost. */
  readonly killedAtMs: readonly number[];
}

export interface SpreadWorld extends World {
  readonly ingests: readonly IngestInstance[];
}

export function makeSpreadWorld(seed: number, random: Random): SpreadWorld {
  const drawn = random.pick(SCENARIOS);
  const isVisiting = seed % 20 === 7;
  const scenario = isVisiting ? 'visiting' : drawn;
  const durationMs = random.int(240, 400) * 1000 + (isVisiting ? 500_000 : 0);
  const partitions = random.int(1, 4);
  const plan: Plan = { scenario, durationMs };
  const clusters = Array.from({ length: random.int(1, 2) }, (_, i) =>
    spreadOver(clusterOf(random.fork(), plan, { name: `s${i}`, partition: 0 }), random.pick([2, 4, 8]), partitions),
  );
  if (random.chance(0.4)) clusters.push(clusterOf(random.fork(), plan, { name: 'c0', partition: partitions - 1 }));
  const outages = scenario === 'outage' || (scenario === 'mixed' && random.chance(0.5)) ? outagesOf(random, plan) : [];
  const drawnMs = random.pick([1_800_000, 1_800_000, 100_000, 45_000]);
  const idleTimeoutMs = isVisiting ? 45_000 : drawnMs;
  const ingests = Array.from({ length: random.int(1, 3) }, () => ingestOf(random.fork(), plan));
  const forgetAfterMs = forgetAfterOf(idleTimeoutMs);
  return { seed, scenario, durationMs, partitions, clusters, outages, idleTimeoutMs, forgetAfterMs, ingests };
}

/** The cluster's own key determines the partition of its elections. */
function spreadOver(cluster: Cluster, shards: number, partitions: number): Cluster {
  return { ...cluster, shards, partition: partitionOf(clusterKey(TENANT, cluster.name ?? ''), partitions) };
}

function ingestOf(random: Random, { scenario, durationMs }: Plan): IngestInstance {
  const isHealthy = scenario === 'calm' || scenario === 'outage' || random.chance(0.4);
  return {
    phaseMs: random.int(0, 999),
    maxDelayMs: isHealthy ? 50 : random.pick([200, 3000]),
    failures: isHealthy ? 0 : random.pick([0, 0.1]),
    repeats: isHealthy ? 0 : random.pick([0, 0.05]),
    killedAtMs: isHealthy ? [] : Array.from({ length: random.int(0, 5) }, () => random.int(10_000, durationMs)),
  };
}
