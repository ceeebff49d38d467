import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join } from 'node:path';

import { partitionOf } from '@tandem/log';
import { clusterKey } from '@tandem/records';
import { delay } from '@tandem/testing';

import { inspect } from '../../e2e/deploy/docker.ts';
import { anonymousMemoryOf, cpuOf, cpuSeconds, peakMemoryOf } from '../../harness/measure/process-usage.ts';
import { mebibytes } from '../../harness/report/markdown.ts';
import { RESULTS } from '../../harness/report/report.ts';
import { runAllSteps, withCleanup } from '../../harness/stage/cleanup.ts';
import { metricsText } from '../../harness/stage/tandem-api.ts';
import type { Keep } from '../fleet/stage.ts';
import { Destination } from './destination.ts';
import { type ContainerUsage, explosionOutcomeOf, type ExplosionRun, missingMetrics } from './outcome.ts';
import { CALM_MS, type ExplosionPlan, FLOOD_MS, LOUD, MAX_RECOVERY_MS, MINUTE_MS, NEIGHBOURS } from './plan.ts';
import { SendingPair } from './senders.ts';
import { launchContainers, PARTITIONS, type TandemContainer } from './stage.ts';

const LOOK_MS = 10_000;

/** Runs until all is as before, or the time for that is over. The containers' logs and metrics go to `results/`. */
export function runExplosion(plan: ExplosionPlan, report: (message: string) => void): Promise<ExplosionRun> {
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  const run = async (): Promise<ExplosionRun> => {
    const destination = keep(await new Destination().start());
    const containers = await launchContainers(plan, destination, keep);
    const watches = containers.map((container) => new ContainerWatch(container));
    const startMs = Date.now();
    const endMs = startMs + CALM_MS + FLOOD_MS;
    const url = containers[0]?.url ?? '';
    for (const tenant of [LOUD, ...NEIGHBOURS])
      keep(new SendingPair({ url, tenant, cluster: clusterOf(tenant), startMs, series: plan.series }));
    const amissUntilMs = new Map<string, number>();
    const loads: number[] = [];
    for (;;) {
      await delay(LOOK_MS);
      const states = await Promise.all(watches.map((watch) => watch.look()));
      const nowMs = Date.now();
      const series = [...destination.series.values()];
      const amiss = [...watches.flatMap((watch) => watch.amiss), ...missingMetrics(series, nowMs)];
      for (const what of amiss) amissUntilMs.set(what, nowMs);
      if (nowMs > endMs - FLOOD_MS) loads.push(loadavg()[0] ?? 0);
      const ages = [...destination.newestMs].map(([tenant, ms]) => `${tenant} ${Math.round((nowMs - ms) / 1000)} s`);
      const parts = [...states, ...ages, `${amiss.length} amiss`, `load ${loadavg()[0]?.toFixed(0)}`];
      report(`explosion: ${Math.round((nowMs - startMs) / 1000)} s, ${parts.join(', ')}`);
      const usage = watches.map((watch) => watch.usage);
      const { pages } = destination;
      const soFar = { startMs, stopMs: nowMs, series, pages, usage, amissUntilMs, peakLoad: Math.max(...loads) };
      if (nowMs >= endMs + (amiss.length > 0 ? MAX_RECOVERY_MS : 4 * MINUTE_MS)) return soFar;
      writeFileSync(join(RESULTS, `explosion-${plan.log}-so-far.json`), JSON.stringify(explosionOutcomeOf(soFar)));
    }
  };
  return withCleanup(run, () => runAllSteps(ends));
}

/** Returns a name that puts the tenant's cluster into the first partition, or the far neighbour's into the second. */
function clusterOf(tenant: string): string {
  let number = 0;
  while (partitionOf(clusterKey(tenant, `prod-${number}`), PARTITIONS) !== (tenant === 'far' ? 1 : 0)) number++;
  return `prod-${number}`;
}

class ContainerWatch {
  usage: ContainerUsage;
  /** What is over the memory budget now. */
  amiss: readonly string[] = [];
  readonly #container: TandemContainer;
  readonly #path: string;
  #pid = 0;
  #deaths = 0;

  constructor(container: TandemContainer) {
    this.#container = container;
    this.#path = join(RESULTS, `explosion-${container.name}`);
    this.usage = { name: container.name, restarts: 0, peakBytes: 0, lastBytes: 0 };
    writeFileSync(`${this.#path}.metrics`, '');
  }

  /** Returns a few words about its state. */
  async look(): Promise<string> {
    const { name, url } = this.#container;
    if (!existsSync(`/proc/${this.#pid}`)) {
      if (this.#pid !== 0) this.#deaths++;
      this.#pid = Number(await inspect(name, '{{.State.Pid}}'));
    }
    const pid = this.#pid;
    const lastBytes = (await anonymousMemoryOf(pid).catch(() => 0)) || 0;
    const peakBytes = Math.max(this.usage.peakBytes, (await peakMemoryOf(pid).catch(() => 0)) || 0);
    this.usage = { name, restarts: this.#deaths, lastBytes, peakBytes };
    try {
      const metrics = await metricsText(url);
      appendFileSync(`${this.#path}.metrics`, `# ${new Date().toISOString()}\n${metrics}`);
      this.amiss = metrics.split('\n').filter((line) => line.startsWith('tandem_memory_over_budget{'));
      return `${name} ${mebibytes(lastBytes)} MiB ${cpuSeconds(await cpuOf(pid)).toFixed(0)} CPU s`;
    } catch {
      this.amiss = [`${name} does not answer`];
      return this.amiss.join();
    }
  }
}
