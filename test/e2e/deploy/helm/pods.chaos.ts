import { readdir } from 'node:fs/promises';
import { request } from 'node:http';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import {
  acquireKafka,
  acquireRedis,
  freePort,
  kafka,
  launchPrometheus,
  prometheus,
  prometheus3,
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
import { AGENT_CONFIG, servePods } from './agents.ts';
import { helm, NAMESPACE, render } from './chart.ts';
import { type LocalPod, startPod } from './local-pod.ts';
import { backendOf, type Manifest, named, ofKind, type Strings, workloadsOf } from './manifests.ts';

const describeSingle = await requires(helm, prometheus);
const describeWithAgents = await requires(prometheus3);
const describeSplit = await requires(helm, prometheus, kafka, redis);

const PAIR = 'monitoring/k8s';
const HOST = 'tandem.example.org';
const FAST_POLLS = { poll_interval: '200ms' };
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

function ruleFile(record: string): string {
  return JSON.stringify({ groups: [{ name: 'jobs', rules: [{ record, expr: 'sum by (job) (up)' }] }] });
}

function routingTo(receiver: string): string {
  return JSON.stringify({ route: { receiver }, receivers: [{ name: receiver }] });
}

async function expectToServe(pod: LocalPod, path: string, text: string): Promise<void> {
  await untilPasses(`${text} in ${path}`, async () => {
    expect(await (await fetch(`${pod.url}${path}`)).text()).toContain(text);
  });
}

describeSingle('the pod of the Helm chart in mode single', () => {
  let store: PrometheusPeer;
  let manifests: Manifest[];
  let pod: LocalPod;

  function renderWith(files: object): Promise<Manifest[]> {
    const config = {
      forward: forwardTo(store),
      // Helm holds numbers as floats, and must not write this one as 2e+07.
      ingest: { max_samples_per_second: 20_000_000 },
      rollup: { rule_files: ['*.rules.yml'] },
      alerts: { config_file: 'alertmanager.yml' },
      // A standby is listed with the next update of its election.
      dedup: { update_timeout: '1s', update_timeout_jitter: '0s' },
      reload: FAST_POLLS,
    };
    const ingress = { enabled: true, loginInFront: true, hosts: [HOST] };
    return render({ example: 'single', values: { config, files, ingress, scrapeAnnotations: true } });
  }

  beforeAll(async () => {
    store = await startStore();
    manifests = await renderWith({ 'a.rules.yml': ruleFile('first'), 'alertmanager.yml': routingTo('first') });
    pod = await start(manifests, 'tandem');
  });

  test('forwards one copy of an Operator’s pair, which the command line then finds on the volume', async () => {
    await writePair(pod);
    await expectOneCopy(store);
    await untilPasses('the election to be listed', async () => {
      expect(await pod.exec('ha', 'list')).toContain('prometheus-k8s-0');
    });
    expect(await readdir(join(folder.path, 'tandem-0/var/lib/tandem'))).not.toEqual([]);
  });

  test('has the console’s files, its API and the alerts API under the paths of the Ingress', async () => {
    const page = await (await fetch(pod.url)).text();
    const files = [...page.matchAll(/(?:src|href)="([^"#]+)"/g)].map(
      ([, file = '']) => new URL(file, pod.url).pathname,
    );
    expect(files).not.toEqual([]);
    const isPublished = (path: string) => backendOf(manifests, HOST, path) !== undefined;
    for (const path of ['/', ...files, '/api/v1/console/views/pairs', '/api/v2/alerts']) {
      expect([path, isPublished(path), (await fetch(`${pod.url}${path}`)).status]).toEqual([path, true, 200]);
    }
  });

  test('reloads rule files and alertmanager.yml after an upgrade, and outlives invalid ones', async () => {
    pod.mount(await renderWith({ 'a.rules.yml': 'groups: 1', 'alertmanager.yml': 'route: 1' }));
    await expectToServe(pod, '/metrics', '\ntandem_config_last_reload_successful 0');
    await expectToServe(pod, '/metrics', '\nalertmanager_config_last_reload_successful 0');
    await expectToServe(pod, '/api/v1/rules', '"first"');

    const upgraded = await renderWith({ 'b.rules.yml': ruleFile('second'), 'alertmanager.yml': routingTo('second') });
    expect(workloadsOf(upgraded)).toEqual(workloadsOf(manifests));
    pod.mount(upgraded);
    await expectToServe(pod, '/api/v1/rules', '"second"');
    await expectToServe(pod, '/api/v2/receivers', '"second"');
  });

  describeWithAgents('beside the pair of agents', () => {
    test('is found by its annotations, and forwards one copy of its own metrics', async () => {
      const { annotations } = named(workloadsOf(manifests), 'tandem').spec.template.metadata;
      const port = { 'prometheus.io/port': new URL(pod.url).port };
      const podOf = (name: string, marks: object) => ({
        metadata: { name, namespace: NAMESPACE, annotations: { ...marks, ...port } },
        spec: { containers: [{ name: 'tandem' }] },
        status: { phase: 'Running', podIP: '127.0.0.1' },
      });
      const api = await servePods([podOf('tandem-0', annotations), podOf('unmarked', {})]);
      cleanups.push(() => api.stop());
      const config = AGENT_CONFIG.replace('http://tandem.monitoring.svc:9460', pod.url)
        .replace(
          '/api/v1/write\nscrape_configs',
          '/api/v1/write\n    queue_config: { batch_send_deadline: 200ms }\nscrape_configs',
        )
        .replace('role: pod', `role: pod, api_server: "${api.url}"`)
        .replace('15s', '2s');
      const agents = await settleAll(
        [0, 1].map(async (ordinal) => {
          const agent = await launchPrometheus({ config, agent: true, env: { POD_NAME: `agents-${ordinal}` } });
          cleanups.push(() => agent.stop());
          return agent;
        }),
      );
      await expectToServe(pod, '/api/v1/console/views/pairs', 'agents-0');
      await expectToServe(pod, '/api/v1/console/views/pairs', 'agents-1');
      await untilPasses('one copy in the store', async () => {
        const found = await queryMatrix(store.url, 'tandem_build_info[1h]');
        expect(found.map(({ metric }) => [metric['pod'], metric['prometheus'], metric['prometheus_replica']])).toEqual([
          ['tandem-0', 'monitoring/agents', undefined],
        ]);
      });
      await settleAll(agents.map((agent) => agent.stop()));
    });
  });

  test('refuses other host names and other pages, but no sender', async () => {
    const statusOf = (method: string, path: string, headers: Strings) =>
      new Promise((resolve, reject) => {
        const all = { ...headers, 'content-type': 'application/json' };
        const sent = request(`${pod.url}${path}`, { method, headers: all }, (answer) =>
          resolve(answer.resume().statusCode),
        );
        sent.on('error', reject).end(method === 'POST' ? '[]' : undefined);
      });
    const ownNames = [
      HOST,
      'tandem',
      'tandem.monitoring.svc:9460',
      'tandem-0.tandem-headless.monitoring.svc.cluster.local',
    ];
    for (const host of ownNames)
      expect([host, await statusOf('GET', '/api/v2/silences', { host })]).toEqual([host, 200]);
    expect(await statusOf('GET', '/api/v2/silences', { host: 'other.example' })).toBe(403);
    expect(await statusOf('POST', '/api/v2/silences', { origin: 'http://other.example' })).toBe(403);
    expect(await statusOf('POST', '/api/v2/alerts', { host: 'other.example' })).toBe(200);
  });

  test('passes its probes when there are users, and senders have their own port', async () => {
    const sendersPort = await freePort();
    const files = { 'web.yml': `basic_auth_users: { prometheus: $2y$04$${'.'.repeat(53)} }` };
    const guarded = await start(
      await render({ values: { files, sendersPort, config: { web: { config_file: 'web.yml' } } } }),
      'tandem',
      1,
    );
    expect((await fetch(`${guarded.url}/api/v1/console/views/pairs`)).status).toBe(401);
    const write = async (url: string) =>
      (await fetch(`${url}/api/v1/write`, { method: 'POST', redirect: 'manual' })).status;
    expect([await write(guarded.url), await write(`http://127.0.0.1:${sendersPort}`)]).toEqual([307, 401]);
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
          kafka: { brokers: broker.brokers, topic_prefix: prefix, request_timeout: '60s' },
        },
        lease: { redis: { url: leases.url, key_prefix: prefix } },
        dedup: { failover_timeout: '5m' },
        forward: forwardTo(store),
        web: { external_url: 'https://example.org/alerts', config_file: 'web.yml' },
        reload: FAST_POLLS,
        log: { format: '${LOG_FORMAT}' },
      },
      files: { 'web.yml': 'http_server_config: { headers: { X-Frame-Options: deny } }' },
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

  test('reload alertmanager.yml when its existing Secret changes', async () => {
    const changed = {
      ...named(manifests, 'tandem-alertmanager'),
      data: { 'alertmanager.yml': btoa(routingTo('new')) },
    };
    alerts[0].mount([changed, ...manifests]);
    await expectToServe(alerts[0], '/api/v2/receivers', '"new"');
  });
});
