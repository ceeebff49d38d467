// Release 0.5.0 has scattered the series of a single agent over the partitions, and keeps those of a pair in one.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  acquireRedis,
  kafka,
  launchTandem,
  redis,
  runTandem,
  tempDir,
  uniquePrefix,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import type { Sample } from '../../harness/data/samples.ts';
import { SteadySender } from '../../harness/load/steady-sender.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { kafkaConfig, redisConfig } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { oldBuild } from './old-build.ts';

const SERIES = 12;
const INTERVAL_MS = 500;
const RULES = `
groups:
  - name: shop
    interval: 1s
    rules:
      - { record: 'shop:series', expr: 'count({__name__=~"steady.*"})', labels: { cluster: series } }
      - { record: 'shop:samples', expr: 'sum(count_over_time(steady[10m]))', labels: { cluster: samples } }
`;

const released = oldBuild('e9a8ea2f');
const describeWith = await requires(released, kafka, redis);
const stops: (() => unknown)[] = [];
afterAll(() => runAllSteps(stops.splice(0)));

async function logConfigOf(driver: string): Promise<string> {
  if (driver === 'embedded') return 'stream: { partitions: 4 }';
  const [broker, leases] = await Promise.all([acquireKafka(), acquireRedis()]);
  stops.unshift(() => Promise.all([broker.stop(), leases.close()]));
  const prefix = uniquePrefix('label');
  return kafkaConfig(broker, { prefix }) + redisConfig(leases, prefix);
}

function resultsIn(store: Recorder, cluster: string): readonly Sample[] {
  return [...store.samples(cluster).values()][0] ?? [];
}

function untilEvaluated(store: Recorder, timeMs: number): Promise<unknown> {
  const lastMs = (cluster: string): number => resultsIn(store, cluster).at(-1)?.timestampMs ?? 0;
  const isDone = (): boolean => Math.min(lastMs('series'), lastMs('samples')) > timeMs;
  return until(isDone, { what: 'the rules', timeoutMs: 240_000 });
}

describeWith('on a log of 0.5.0', () => {
  test.concurrent.each([
    ['embedded', 'gains', '', 'a'],
    ['embedded', 'loses', 'a', ''],
    ['kafka', 'gains', '', 'a'],
  ])(
    '(%s) every series counts once if a sender %s its replica label after the upgrade',
    async (driver, _, before, after) => {
      const folder = tempDir('replica-label');
      const store = await new Recorder().start();
      stops.unshift(
        () => store.stop(),
        () => folder.remove(),
      );
      const config = `${await logConfigOf(driver)}
dedup: { watermark_delay: 10s }
rollup: { rule_files: [rules.yml] }
${forwardTo({ store })}`;
      await writeFile(join(folder.path, 'rules.yml'), RULES);
      await writeFile(join(folder.path, 'tandem.yaml'), config);
      await runTandem(['topics', 'create'], { script: released.script, cwd: folder.path });
      const sent: Sample[] = [];
      /** Sends until the rules have been evaluated for some seconds more. */
      const send = async (url: string, replica: string): Promise<void> => {
        const labels = { job: 'node', instance: 'host' };
        const options = { url, cluster: 'shop', replica, labels, intervalMs: INTERVAL_MS, series: SERIES };
        const sender = new SteadySender(options).start();
        stops.unshift(() => sender.abandon());
        await until(() => sender.sent.length > 1, { what: 'the first write', timeoutMs: 240_000 });
        await untilEvaluated(store, Date.now() + 2000);
        await sender.stop();
        sent.push(...sender.sent);
      };
      const old = await launchTandem({ command: 'up', script: released.script, config, dir: folder.path });
      stops.unshift(() => old.stop());
      await send(old.url, before);
      await old.stop();
      expect(await runTandem(['migrate'], { cwd: folder.path })).toMatchObject({ exit: { code: 0 } });
      const upgraded = await launchTandem({ command: 'up', config, dir: folder.path });
      stops.unshift(() => upgraded.stop());
      await send(upgraded.url, before);
      await send(upgraded.url, after);

      expect(new Set(resultsIn(store, 'series').map(({ value }) => value))).toEqual(new Set([SERIES]));
      const stored = [...store.samples('shop')].find(([series]) => !/steady\d/u.test(series))?.[1] ?? [];
      const counted = resultsIn(store, 'samples');
      const countAt = (timeMs: number): number => stored.filter(({ timestampMs }) => timestampMs <= timeMs).length;
      expect(counted).toEqual(counted.map(({ timestampMs }) => ({ timestampMs, value: countAt(timestampMs) })));
      expect(stored).toEqual(sent.slice(0, stored.length));
      expect(store.disorder).toEqual([]);
    },
    600_000,
  );
});
