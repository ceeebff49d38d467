// Runs the pods of the production values as containers of the image, each with an address of its own.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { httpOk, laneEngine, ROOT, tempDir, until, untilPasses, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { postOrThrow } from '../../../../harness/load/write-request.ts';
import { settleAll } from '../../../../harness/stage/cleanup.ts';
import { type LogName, overridden } from '../../../../harness/stage/production.ts';
import { docker } from '../../docker.ts';
import { helm, render } from '../chart.ts';
import { type Strings, workloadsOf } from '../manifests.ts';
import { productionValues } from '../releases.ts';
import { addressOf, ASSIGNED_ID, ContainerPod, NETWORK } from './container-pod.ts';

const describeWith = await requires(laneEngine, helm, victoriaMetrics);

const PAIR = 'monitoring/k8s';
const PASSWORD = 'correct-horse';
const SLOW_MS = 900_000;
const SELDOM = { intervalMs: 1000, timeoutMs: 300_000 };
const RULES = { groups: [{ name: 'all', interval: '5s', rules: [{ alert: 'Watchdog', expr: 'vector(1)' }] }] };

const CREDENTIALS = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'tandem-credentials' },
  data: {
    'store.password': btoa(PASSWORD),
    'redis.password': btoa(PASSWORD),
    'alertmanager.yml': btoa(JSON.stringify({ route: { receiver: 'team' }, receivers: [{ name: 'team' }] })),
  },
};

const STORE_LOGIN = { username: 'tandem', password_file: '/etc/tandem/secrets/tandem-credentials/store.password' };

const SITE = {
  image: { repository: 'tandem', tag: 'latest' },
  files: { 'all.rules.yml': JSON.stringify(RULES) },
  config: {
    forward: { targets: [{ name: 'store', url: 'http://store:8428/api/v1/write', basic_auth: STORE_LOGIN }] },
    dedup: { failover_timeout: '15m' },
  },
};

/** The single broker has neither TLS nor users. */
const ON_KAFKA = {
  config: {
    stream: {
      partitions: 2,
      kafka: {
        brokers: ['kafka:9092'],
        request_timeout: '60s',
        tls: undefined,
        sasl: undefined,
      },
    },
    lease: { redis: { url: 'redis://redis:6379' } },
  },
};

async function runServer(name: string, ...args: readonly string[]): Promise<void> {
  await docker('run', '--detach', '--pull=never', `--name=${name}`, `--network=${NETWORK}`, ...args);
}

async function runKafkaAndRedis(): Promise<void> {
  const compose = readFileSync(join(ROOT, 'deploy/compose/full/compose.yaml'), 'utf8');
  const { kafka, redis } = (
    parse(compose) as { services: Record<'kafka' | 'redis', { image: string; environment: Strings }> }
  ).services;
  const variables = Object.entries(kafka.environment).map(([name, value]) => `--env=${name}=${value}`);
  await runServer('kafka', ...variables, kafka.image);
  await runServer('redis', redis.image, 'redis-server', '--requirepass', PASSWORD);
  const isOpen = async (): Promise<boolean> =>
    (await docker('exec', 'kafka', 'bash', '-c', '(</dev/tcp/kafka/9092) && echo open || true')).trim() === 'open';
  await until(isOpen, { what: 'the broker', ...SELDOM });
}

/** Returns its URL. */
async function runStore(): Promise<string> {
  const login = [`-httpAuth.username=${STORE_LOGIN.username}`, `-httpAuth.password=${PASSWORD}`];
  await runServer('store', 'victoriametrics/victoria-metrics:v1.159.0', ...login);
  const url = `http://${await addressOf('store')}:8428`;
  await until(() => httpOk(`${url}/health`), { what: 'the store', ...SELDOM });
  return url;
}

/** The store keeps a sample twice if it gets it twice. */
async function storedSeries(storeUrl: string): Promise<unknown[]> {
  const headers = { authorization: `Basic ${btoa(`${STORE_LOGIN.username}:${PASSWORD}`)}` };
  const text = await (await fetch(`${storeUrl}/api/v1/export?match[]=queue_length`, { headers })).text();
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line): unknown => JSON.parse(line));
}

async function textAt({ url }: ContainerPod, path: string): Promise<string> {
  return (await fetch(url + path)).text();
}

async function expectToServe(pod: ContainerPod, path: string, text: string): Promise<void> {
  await untilPasses(`${text} in ${path} of ${pod.name}`, async () => expect(await textAt(pod, path)).toContain(text));
}

/** Each replica sends its number as the value. */
async function writePair({ url }: ContainerPod, timeMs: number): Promise<void> {
  for (const replica of [0, 1]) {
    const names = { __name__: 'queue_length', prometheus: PAIR, prometheus_replica: `prometheus-k8s-${replica}` };
    const labels = Object.entries(names).map(([name, value]) => ({ name, value }));
    const samples = [{ timestampMs: timeMs + replica, value: replica }];
    await postOrThrow(`${url}/api/v1/write`, compress(encode('v1', [{ labels, samples }])));
  }
}

describeWith('the pods of the production values', () => {
  describe.each<[string, LogName, object, number]>([
    ['in mode single', 'embedded', {}, 65_532],
    ['with the user that OpenShift assigns', 'embedded', { openShift: true }, ASSIGNED_ID],
    ['in mode split', 'kafka', ON_KAFKA, 65_532],
  ])('%s', (_title, log, changes, user) => {
    const folder = tempDir('pods');
    const writtenMs: number[] = [];
    let pods: ContainerPod[] = [];
    let storeUrl: string;

    function podOf(service: string, ordinal = 0): ContainerPod {
      const pod = pods.find(({ name }) => name === `tandem-${service}-${ordinal}` || name === 'tandem-0');
      if (pod === undefined) throw new Error(`cannot find a pod of ${service}`);
      return pod;
    }

    async function expectOneCopy(ingest: ContainerPod): Promise<void> {
      const timeMs = Date.now();
      writtenMs.push(timeMs);
      await writePair(ingest, timeMs);
      await untilPasses('one copy in the store', async () => {
        expect(await storedSeries(storeUrl)).toEqual([
          {
            metric: { __name__: 'queue_length', prometheus: PAIR },
            timestamps: writtenMs,
            values: writtenMs.map(() => 0),
          },
        ]);
      });
    }

    beforeAll(async () => {
      await docker('network', 'create', NETWORK);
      storeUrl = await runStore();
      if (log === 'kafka') await runKafkaAndRedis();
      const values = overridden(productionValues(log), overridden(SITE, changes));
      const manifests = [...(await render({ values })), CREDENTIALS];
      pods = workloadsOf(manifests).flatMap((workload) =>
        Array.from(
          { length: workload.spec.replicas ?? 1 },
          (_, at) => new ContainerPod(manifests, workload, at, folder.path),
        ),
      );
      await settleAll(pods.map((pod) => pod.start()));
    }, SLOW_MS);

    afterAll(async () => {
      for (const name of [...pods.map((pod) => pod.name), 'store', 'kafka', 'redis'])
        await docker('rm', '--force', '--volumes', name);
      await docker('network', 'rm', NETWORK);
      await folder.remove();
    }, SLOW_MS);

    test('run without privileges, on a read-only root', async () => {
      expect(pods).toHaveLength(log === 'kafka' ? 11 : 1);
      for (const pod of pods) {
        const status = await pod.exec('sh', '-c', 'cat /proc/1/status; touch /usr/local/file || true');
        const lines = [`Uid:\t${user}\t`, 'CapBnd:\t0000000000000000', 'NoNewPrivs:\t1', 'Seccomp:\t2', 'Read-only'];
        for (const line of lines) expect(status).toContain(line);
      }
    });

    test('deliver one copy of a pair, and answer commands', async () => {
      await expectOneCopy(podOf('ingest'));
      await untilPasses('the election to be listed', async () => {
        expect(await podOf('ingest').exec('tandem', 'ha', 'list')).toContain('prometheus-k8s-0');
      });
    });

    test('see their memory limit, and have the budget that the manual names', async () => {
      const pod = podOf('rollup');
      expect(Number(await pod.exec('node', '--print', 'process.constrainedMemory()'))).toBe(2 ** 31);
      const [bytes] = /(?<=^tandem_memory_budget_bytes )\S+/mu.exec(await textAt(pod, '/metrics')) ?? [];
      expect(Number(bytes) / 2 ** 20).toBe(936);
    });

    test('bring the alert of a rule to each pod of alerts, and to the console', async () => {
      for (const ordinal of [0, 1]) await expectToServe(podOf('alerts', ordinal), '/api/v2/alerts', 'Watchdog');
      await expectToServe(podOf('console'), '/api/v1/console/views/alerts', 'Watchdog');
    });

    if (log === 'kafka') {
      test(
        'stay alive while Kafka hangs, when ingest is not ready but alerts is',
        async () => {
          const ingest = podOf('ingest');
          await docker('kill', '--signal=STOP', 'kafka');
          try {
            const isUnready = async (): Promise<boolean> => (await fetch(`${ingest.url}/-/ready`)).status === 503;
            await until(isUnready, { what: 'ingest to be unready', ...SELDOM });
            for (const pod of pods) expect([pod.name, await pod.passes('livenessProbe')]).toEqual([pod.name, true]);
            expect(await podOf('alerts').passes('readinessProbe')).toBe(true);
          } finally {
            await docker('kill', '--signal=CONT', 'kafka');
          }
          for (const pod of pods)
            await until(() => pod.passes('readinessProbe'), { what: `${pod.name} to be ready`, ...SELDOM });
        },
        SLOW_MS,
      );
    }

    test(
      'stop within their grace period, and those that replace them keep a silence and deliver',
      async () => {
        const silence = {
          matchers: [{ name: 'team', value: 'db', isRegex: false }],
          startsAt: new Date().toISOString(),
          endsAt: new Date(Date.now() + 3_600_000).toISOString(),
          createdBy: 'operator',
          comment: 'maintenance',
        };
        const request = {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify(silence),
        };
        expect((await fetch(`${podOf('alerts').url}/api/v2/silences`, request)).status).toBe(200);
        for (const pod of pods) expect([pod.name, await pod.delete()]).toEqual([pod.name, 0]);
        await settleAll(pods.map((pod) => pod.start()));
        await expectToServe(podOf('alerts', 1), '/api/v2/silences', 'maintenance');
        await expectOneCopy(podOf('ingest', 1));
      },
      SLOW_MS,
    );
  });
});
