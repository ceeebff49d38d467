import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  launchPrometheus,
  launchTandem,
  prometheus3,
  promtool3,
  runPromtool,
  type TandemPeer,
  tempDir,
  until,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { countOf } from '../../harness/data/samples.ts';
import { expectSameCopy } from '../../harness/judge/same-copy.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { forwardTo } from '../../harness/stage/pipeline.ts';

const OBSERVE_MS = 2500;
const V2 = 'io.prometheus.write.v2.Request';

const describeWith = await requires(prometheus3, promtool3);

describeWith('samples from real senders come out unchanged', () => {
  let tandem: TandemPeer;
  let target: Recorder;

  beforeAll(async () => {
    target = await new Recorder().start();
    const forward = forwardTo({ recorder: target });
    tandem = await launchTandem({ command: 'up', config: `${forward}\n` });
  });
  afterAll(async () => {
    await tandem.stop();
    await target.stop();
  });

  test.concurrent.each([
    ['a Prometheus with remote write 1.0', { message: 'prometheus.WriteRequest', agent: false }],
    ['a Prometheus with remote write 2.0', { message: V2, agent: false }],
    ['a Prometheus agent', { message: V2, agent: true }],
  ])('%s', async (name, { message, agent }) => {
    const own = await new Recorder().start();
    const writeTo = (url: string): string =>
      `{ url: "${url}", protobuf_message: ${message}, queue_config: { batch_send_deadline: 200ms } }`;
    const sender = await launchPrometheus({
      name: name.replaceAll(/[^a-z0-9]+/gi, '-'),
      agent,
      config: (port) => `
global: { scrape_interval: 1s, external_labels: { cluster: "${name}", __replica__: a } }
remote_write: [${writeTo(`${tandem.url}/api/v1/write`)}, ${writeTo(own.writeUrl)}]
scrape_configs: [{ job_name: self, static_configs: [{ targets: ['127.0.0.1:${port}'] }] }]
`,
    });
    const fromMs = await until(() => own.newestScrapeMs(name), { what: `scrapes of ${name}` });
    await expectSameCopy(target, own, name, { fromMs, toMs: fromMs + OBSERVE_MS });
    await sender.stop();
    await own.stop();
  });

  test('promtool push metrics', async () => {
    const dir = tempDir('pushed');
    const file = join(dir.path, 'metrics.txt');
    await writeFile(file, '# TYPE pushed_total counter\npushed_total{path="/a"} 12.5\npushed_total{path="/b"} 3\n');
    const cluster = 'pushed';
    const labels = ['--label', `cluster=${cluster}`, '--label', '__replica__=a'];
    const { exitCode, output } = await runPromtool('push', 'metrics', tandem.url, file, ...labels);
    expect({ exitCode, output }).toMatchObject({ exitCode: 0 });
    await until(() => countOf(target.samples(cluster)) === 2, { what: 'what was pushed' });
    expect([...target.samples(cluster).values()].flat().map(({ value }) => value)).toEqual([12.5, 3]);
    await dir.remove();
  });
});
