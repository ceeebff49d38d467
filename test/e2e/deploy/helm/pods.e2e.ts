import { readdir } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import {
  acquireKafka,
  acquireRedis,
  kafka,
  launchPrometheus,
  prometheus,
  type PrometheusPeer,
  redis,
  tempDir,
  uniquePrefix,
  untilPasses,
  Webhook,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { postOrThrow } from '../../../harness/load/write-request.ts';
import { runAllSteps, settleAll } from '../../../harness/stage/cleanup.ts';
import { getJson, queryMatrix } from '../../../harness/stage/query.ts';
import { helm, NAMESPACE, render } from './chart.ts';
import { type LocalPod, startPod } from './local-pod.ts';
import { type Manifest, ofKind } from './manifests.ts';

const describeSingle = await requires(helm, prometheus);
const describeSplit = await requires(helm, prometheus, kafka, redis);

const PAIR = 'monitoring/k8s';
const startMs = Date.now() - 5000;
const folder = tempDir('helm-pods');
const cleanups: (() => unknown)[] = [() => folder.remove()];
afterAll(() => runAllSteps(cleanups.toReversed()));

/** The external labels that the Prometheus Operator gives a replica. */
function operatorLabels(replica: number) {
  return { prometheus: PAIR, prometheus_replica: `prometheus-k8s-${replica}` };
}

async function start(manifests: readonly Manifest[], workload: string, ordinal = 0): Promise<LocalPod> {
  const pod = await startPod(manifests, workload, folder.path, ordinal);
  cleanups.push(() => pod.process.stop());
  return pod;
}

async function startStore(): Promise<PrometheusPeer> {
  const store = await launchPrometheus({ config: '{}', flags: ['--web.enable-remote-write-receiver'] });
  cleanups.push(() => store.stop());
  return store;
}

function forwardTo(store: PrometheusPeer) {
  return { targets: [{ name: 'store', url: `${store.url}/api/v1/write` }] };
}

/** The replicas write in turn, each with its number as the value. */
async function writePair(pod: LocalPod): Promise<void> {
  for (const [index, replica] of [0, 1, 0, 1, 0].entries()) {
    const labels = Object.entries({ __name__: 'up', ...operatorLabels(replica) }).map(([name, value]) => ({
      name,
      value,
    }));
    const samples = [{ timestampMs: startMs + index * 1000, value: replica }];
    await postOrThrow(`${pod.url}/api/v1/write`, compress(encode('v1', [{ labels, samples }])));
  }
}

async function expectOneCopy(store: PrometheusPeer): Promise<void> {
  const values = [0, 2000, 4000].map((offsetMs) => [(startMs + offsetMs) / 1000, '0']);
  await untilPasses('one copy in the store', async () => {
    expect(await queryMatrix(store.url, 'up{job=""}[1h]')).toEqual([
      { metric: { __name__: 'up', prometheus: PAIR }, values },
    ]);
  });
}

describeSingle('the pod of the Helm chart in mode single', () => {
  let store: PrometheusPeer;
  let pod: LocalPod;

  beforeAll(async () => {
    store = await startStore();
    // Helm holds numbers as floats, and must not write this one as 2e+07.
    const config = { forward: forwardTo(store), ingest: { max_samples_per_second: 20_000_000 } };
    pod = await start(await render({ example: 'single', values: { config } }), 'tandem');
  });

  test('forwards one copy of an Operator’s pair, which the command line then finds on the volume', async () => {
    await writePair(pod);
    await expectOneCopy(store);
    await untilPasses('the election to be listed', async () => {
      expect(await pod.exec('ha', 'list')).toContain('prometheus-k8s-0');
    });
    expect(await readdir(join(folder.path, 'tandem-0/var/lib/tandem'))).not.toEqual([]);
  });

  test('passes its probes when every path needs a password', async () => {
    const files = { 'web.yml': `basic_auth_users: { prometheus: $2y$04$${'.'.repeat(53)} }` };
    const guarded = await start(
      await render({ values: { files, config: { web: { config_file: 'web.yml' } } } }),
      'tandem',
      1,
    );
    expect((await fetch(`${guarded.url}/-/healthy`)).status).toBe(401);
  });
});

describeSplit('the pods of the Helm chart in mode split', () => {
  let manifests: Manifest[];
  let store: PrometheusPeer;
  let webhook: Webhook;
  let ingest: LocalPod, dedup: LocalPod, rollup: LocalPod, forward: LocalPod, consolePod: LocalPod;
  let alerts: [LocalPod, LocalPod];

  beforeAll(async () => {
    const broker = await acquireKafka();
    cleanups.push(() => broker.stop());
    const leases = await acquireRedis();
    cleanups.push(() => leases.close());
    webhook = await Webhook.start();
    cleanups.push(() => webhook.stop());
    store = await startStore();

    const prefix = uniquePrefix('helm');
    const scaled = { autoscaling: { enabled: true } };
    const values = {
      config: {
        stream: {
          partitions: 2,
          kafka: { brokers: broker.brokers, topic_prefix: prefix, replication_factor: 1, request_timeout: '60s' },
        },
        lease: { redis: { url: leases.url, key_prefix: prefix } },
        dedup: { failover_timeout: '5m' },
        forward: forwardTo(store),
        web: { external_url: 'https://example.org/alerts', config_file: 'web.yml' },
        log: { format: '${LOG_FORMAT}' },
      },
      files: { 'web.yml': 'http_server_config: { headers: { X-Frame-Options: deny } }' },
      probes: { protocol: 'HTTP' },
      pod: { env: [{ name: 'LOG_FORMAT', value: 'json' }] },
      keda: { prometheusUrl: store.url },
      dedup: scaled,
      rollup: scaled,
      forward: scaled,
    };
    const routing = {
      route: { receiver: 'hook', group_wait: '1s' },
      receivers: [{ name: 'hook', webhook_configs: [{ url: webhook.url }] }],
    };
    const existingSecret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'tandem-alertmanager' },
      data: { 'alertmanager.yml': btoa(JSON.stringify(routing)) },
    };
    manifests = [...(await render({ example: 'split', values })), existingSecret];

    // As in a first installation, all pods create the topics at once.
    [ingest, dedup, rollup, forward, consolePod, ...alerts] = await settleAll([
      start(manifests, 'tandem-ingest'),
      start(manifests, 'tandem-dedup'),
      start(manifests, 'tandem-rollup'),
      start(manifests, 'tandem-forward'),
      start(manifests, 'tandem-console'),
      start(manifests, 'tandem-alerts', 0),
      start(manifests, 'tandem-alerts', 1),
    ]);
    await writePair(ingest);
  });

  test('forward one copy of an Operator’s pair', async () => {
    await expectOneCopy(store);
  });

  test('report a lag for each autoscaler’s query', async () => {
    const targets = Object.entries({ dedup, rollup, forward }).map(([name, { url }]) => ({
      targets: [new URL(url).host],
      labels: { namespace: NAMESPACE, service: `tandem-${name}` },
    }));
    await store.reload(
      JSON.stringify({ scrape_configs: [{ job_name: 'tandem', scrape_interval: '2s', static_configs: targets }] }),
    );
    const queries = ofKind(manifests, 'ScaledObject').map(({ spec }) => spec.triggers[0].metadata.query);
    expect(queries).toHaveLength(3);
    for (const query of queries) {
      await untilPasses(query, async () => {
        expect(await queryMatrix(store.url, query)).toHaveLength(1);
      });
    }
  });

  test('load the rule files and serve /federate', async () => {
    await untilPasses('the rule to select the series', async () => {
      expect(await (await fetch(`${rollup.url}/metrics`)).text()).toMatch(/^tandem_rollup_selected_series\S+ 1$/m);
    });
    expect((await fetch(`${rollup.url}/federate?match[]=job:up:sum`)).status).toBe(200);
  });

  test('form one alerts cluster, which merges the alerts of the pair', async () => {
    await untilPasses('both peers', async () => {
      expect(await getJson(`${alerts[0].url}/api/v2/status`)).toMatchObject({
        cluster: { peers: [{ name: 'tandem-alerts-0' }, { name: 'tandem-alerts-1' }] },
      });
    });
    for (const [replica, { url }] of alerts.entries()) {
      const body = JSON.stringify([{ labels: { alertname: 'Down', ...operatorLabels(replica) } }]);
      const response = await fetch(`${url}/api/v2/alerts`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      });
      expect(response.status).toBe(200);
    }
    const [delivery] = await webhook.waitForDeliveries('Down', 1);
    expect(delivery?.alerts.map(({ labels }) => labels)).toEqual([{ alertname: 'Down', prometheus: PAIR }]);
  });

  test('show the pair in the console', async () => {
    await untilPasses('the pair to be listed', async () => {
      expect(JSON.stringify(await getJson(`${consolePod.url}/api/v1/console/views/pairs`))).toContain(PAIR);
    });
  });

  test('apply the web and log settings to alerts too', async () => {
    expect((await fetch(`${alerts[0].url}/-/ready`)).headers.get('x-frame-options')).toBe('deny');
    expect(alerts[0].process.output.text).toContain('"msg":"Listening on"');
  });
});
