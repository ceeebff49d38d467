import { loadavg } from 'node:os';
import { basename } from 'node:path';

import { delay, describeMachine } from '@tandem/testing';

import { cpuOf, cpuSeconds } from '../../harness/measure/process-usage.ts';
import { runAllSteps, settleAll, withCleanup } from '../../harness/stage/cleanup.ts';
import { dedupStatus } from '../../harness/stage/tandem-api.ts';
import { Journal } from './journal.ts';
import { EVALUATION_MS, type Plan } from './plan.ts';
import { type Keep, launchStage, type Stage } from './stage.ts';

/** Takes the fleet through the plan, and writes what it sees into the journal `file`. */
export function runFleet(
  plan: Plan,
  folder: string | undefined,
  file: string,
  report: (message: string) => void,
): Promise<void> {
  const journal = new Journal(file);
  const ends: (() => unknown)[] = [];
  const keep: Keep = (one) => {
    ends.unshift(() => one.stop());
    return one;
  };
  const run = async (): Promise<void> => {
    const stage = await launchStage(folder, journal, keep);
    const { tandem, sites, peers, rules } = stage;
    const beganMs = Date.now();
    const version = peers[0]?.version ?? '';
    journal.add({
      kind: 'began',
      plan,
      folder: folder && basename(folder),
      rules,
      version,
      machine: describeMachine(),
    });
    report(`fleet: started, Tandem is at ${tandem.url} and the journal is ${file}`);
    for (const { cluster } of sites) cluster.begin();

    const at = async (timeMs: number, what: string, act: () => unknown): Promise<void> => {
      await delay(beganMs + timeMs - Date.now());
      report(`fleet: ${Math.round(timeMs / 1000)} s, ${what}`);
      await act();
    };
    const every = async (intervalMs: number, act: () => unknown): Promise<void> => {
      while (Date.now() < beganMs + plan.endMs) {
        await act();
        await delay(Math.min(intervalMs, beganMs + plan.endMs - Date.now()));
      }
    };
    await settleAll([
      ...plan.cuts.flatMap(({ cluster, fromMs, toMs }) => {
        const links = sites.find(({ name }) => name === cluster)?.links ?? [];
        return [
          at(fromMs, `${cluster} is cut off`, () => links.map((link) => link.silence())),
          at(toMs, `${cluster} is back`, () => links.map((link) => link.heal())),
        ];
      }),
      at(plan.killMs, 'Tandem is killed', async () => {
        journal.add({ kind: 'killed' });
        await tandem.process.kill();
        await tandem.process.start();
        journal.add({ kind: 'restarted' });
      }),
      every(1000, () => sites.map((site) => site.discover())),
      // This fails while Tandem is down.
      every(EVALUATION_MS, () => observe(stage, journal).catch(() => undefined)),
    ]);
    journal.add({ kind: 'ended' });
  };
  return withCleanup(run, () => runAllSteps(ends));
}

async function observe({ tandem, peers }: Stage, journal: Journal): Promise<void> {
  const used: Record<string, number> = { run: cpuSeconds(await cpuOf(process.pid)) };
  for (const { process } of [tandem, ...peers]) used[process.name] = cpuSeconds(await cpuOf(process.pid));
  journal.add({ kind: 'machine', load: loadavg()[0] ?? 0, cpuSeconds: used });
  const { clusters } = await dedupStatus(tandem.url);
  const replicas = Object.fromEntries(clusters.map(({ cluster, elected }) => [cluster, elected?.replica ?? '']));
  journal.add({ kind: 'elected', replicas });
}
