import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, test } from '@jest/globals';
import {
  acquireBinary,
  freePort,
  launch,
  type LaunchedProcess,
  launchTandem,
  portOpen,
  program,
  tempDir,
  until,
  untilPasses,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { REPLICA_LABEL } from '../../harness/data/samples.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';
import { clusterStatus, untilElected } from '../../harness/stage/tandem-api.ts';
import { stoppedAfterAll } from '../stopped-after-all.ts';
import { launchApplication, sdk } from './application.ts';
import { COLLECTOR } from './collector-build.ts';

const PUSHES = 30;
const REQUESTS = '{"__name__":"app_requests_total","http_route":"/","job":"shop"}';

interface Collector {
  readonly process: LaunchedProcess;
  readonly url: string;
}

/** The processor and the exporter are set up as in the manual. */
async function launchCollector(dir: string, tandemUrl: string, replica: string): Promise<Collector> {
  const port = await freePort();
  const endpoint = `${tandemUrl}/v1/metrics?cluster=pair&replica=${replica}`;
  const config = {
    receivers: { otlp: { protocols: { http: { endpoint: `127.0.0.1:${port}` } } } },
    processors: { batch: { send_batch_max_size: 8192 } },
    exporters: { otlp_http: { metrics_endpoint: endpoint, retry_on_failure: { max_elapsed_time: 0 } } },
    service: {
      telemetry: { metrics: { level: 'none' } },
      pipelines: { metrics: { receivers: ['otlp'], processors: ['batch'], exporters: ['otlp_http'] } },
    },
  };
  const file = join(dir, `${replica}.yaml`);
  await writeFile(file, JSON.stringify(config));
  const command = await acquireBinary(COLLECTOR);
  const process = await launch({
    name: `otelcol-${replica}`,
    command,
    args: [`--config=${file}`],
    ready: () => portOpen(port),
  });
  return { process, url: `http://127.0.0.1:${port}/v1/metrics` };
}

const describeWith = await requires(program(COLLECTOR), sdk);

describeWith("OpenTelemetry's SDK and a pair of collectors", () => {
  const started = stoppedAfterAll();

  test('deliver each push once, as the SDK alone does, although the elected collector is killed', async () => {
    const folder = tempDir('collectors');
    started({ stop: () => folder.remove() });
    const target = started(await new Recorder().start());
    const tandem = started(await launchTandem({ command: 'up', config: forwardTo({ recorder: target }) }));
    const [a, b] = await settleAll([
      launchCollector(folder.path, tandem.url, 'a'),
      launchCollector(folder.path, tandem.url, 'b'),
    ]);
    for (const { process } of [a, b]) started(process);
    const application = await launchApplication({
      endpoints: [
        { url: a.url, type: 'proto' },
        { url: b.url, type: 'proto' },
        { url: `${tandem.url}/v1/metrics?cluster=json`, type: 'http' },
        { url: `${tandem.url}/v1/metrics?cluster=protobuf`, type: 'proto' },
      ],
      pushes: PUSHES,
      intervalMs: 2000,
    });
    started(application);
    const totals = (): readonly number[] =>
      target
        .samples('pair')
        .get(REQUESTS)
        ?.map(({ value }) => value) ?? [];
    await until(() => totals().length >= 6, { what: 'the first pushes' });
    const isA = (await clusterStatus(tandem.url, 'pair'))?.elected?.replica === 'a';
    await (isA ? a : b).process.kill();
    await untilElected(tandem.url, 'pair', isA ? 'b' : 'a');
    await untilPasses('every push in the store', () => {
      expect(totals()).toEqual(Array.from({ length: PUSHES }, (_, push) => push + 1));
      expect(target.samples('pair')).toEqual(target.samples('json'));
      expect(target.samples('pair')).toEqual(target.samples('protobuf'));
      return Promise.resolve();
    });
    expect([...target.samples('pair').keys()].join('')).toMatch(/app_wait_milliseconds_bucket.*target_info/u);
    expect([target.disorder, target.labels.includes(REPLICA_LABEL)]).toEqual([[], false]);
  });
});
