import { mkdir, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import {
  acquireKafka,
  acquireRedis,
  kafka,
  launchTandem,
  redis,
  runTandem,
  type TandemPeer,
  tempDir,
  uniquePrefix,
  untilPasses,
} from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';
import { redisConfig } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import { groupsAt, keepSending, metricsAt, resultsAt, rulesAt, specOf } from './rules-view.ts';

/** Takes alerts as Alertmanager's API does, and keeps each as `tenant name`. */
class AlertsByTenant extends LoopbackServer {
  readonly seen = new Set<string>();

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const alerts = JSON.parse(String(await readBody(request))) as { labels: { alertname: string } }[];
    for (const { labels } of alerts) this.seen.add(`${String(request.headers['x-scope-orgid'])} ${labels.alertname}`);
    response.writeHead(200).end();
  }
}

const describeWith = await requires(kafka, redis);

describeWith('two instances on Kafka, with rule files for the tenants a and b', () => {
  const folder = tempDir('tenant-files');
  const pathOf = (name: string): string => join(folder.path, name);
  const write = (name: string, record: string, expr: string): Promise<void> =>
    writeFile(pathOf(name), JSON.stringify(specOf(record, expr)));
  const [SHARED, A, B] = ['', 'a:', 'b:'].map(
    (tenant, at) => tenant + pathOf(['shared.yml', 'a/1.yml', 'b/1.yml'][at] ?? ''),
  ) as [string, string, string];
  const instances: TandemPeer[] = [];
  const alerts = new AlertsByTenant();
  let config = '';
  let up: TandemPeer;
  let stopSending = (): void => undefined;

  const tandem = (...args: string[]) =>
    runTandem([...args, `--config.file=${pathOf('tandem.yaml')}`], { cwd: folder.path });
  const untilRules = (expected: Record<string, unknown>): Promise<void> =>
    untilPasses('all instances to have the rules', async () => {
      for (const instance of instances) expect(await rulesAt(instance)).toEqual({ [SHARED]: 'sum(load)', ...expected });
    });
  const untilResults = (ofA: object, ofB: object): Promise<void> =>
    untilPasses('the results', async () => {
      const results = [await resultsAt(up, 'a'), await resultsAt(up, 'b'), await resultsAt(up, 'c')];
      expect(results).toEqual([{ shared: 3, ...ofA }, { shared: 5, ...ofB }, { shared: 7 }]);
    });

  beforeAll(async () => {
    for (const tenant of ['a', 'b']) await mkdir(pathOf(tenant));
    await write('shared.yml', 'shared', 'sum(load)');
    await write('a/1.yml', 'own', 'shared * 10');
    await write('b/1.yml', 'own', 'sum(');
    const stream = {
      driver: 'kafka',
      partitions: 2,
      kafka: { brokers: (await acquireKafka()).brokers, topic_prefix: uniquePrefix('sets') },
    };
    const { port } = await alerts.start();
    const alertmanager = { static_configs: [{ targets: [`127.0.0.1:${port}`] }], tenant_header: 'X-Scope-OrgID' };
    config = `
stream: ${JSON.stringify(stream)}
${redisConfig(await acquireRedis())}
dedup: { watermark_delay: 10s }
rollup:
  evaluation_interval: 2s
  rule_files: [shared.yml]
  alerting: ${JSON.stringify({ enabled: true, alertmanagers: [alertmanager] })}
  tenant_limits: { min_interval: 1s }
  tenants: [{ tenant: a, rule_files: ['a/*.yml'] }, { tenant: b, rule_files: ['b/*.yml'] }]`;
    await writeFile(pathOf('tandem.yaml'), config);
    await tandem('topics', 'create');
    up = await launchTandem({ command: 'up', config, dir: folder.path });
    instances.push(up);
    stopSending = keepSending(() => up, { a: 3, b: 5, c: 7 });
    instances.push(await launchTandem({ command: 'rollup', config, dir: folder.path }));
  });
  afterAll(() => stopSending());
  afterAll(() => alerts.stop());
  afterAll(() => runAllSteps([...instances.map((instance) => () => instance.stop()), () => folder.remove()]));

  test('start although one file is broken, name it, and run the other for its tenant alone', async () => {
    await untilRules({
      [A]: 'shared * 10',
      [`!${B}`]: expect.stringMatching(/^1:\d+: group "g", rule 1, "own": could not parse/u),
    });
    await untilResults({ own: 30 }, {});
    expect(await metricsAt(up)).toContain(`tandem_rollup_rule_set_broken{rule_set="${B}"} 1`);
    expect((await groupsAt(up, 'a')).map(({ file, tenant }) => [file, tenant])).toEqual([
      [SHARED, undefined],
      [A, 'a'],
    ]);
    const checked = await runTandem(['check', 'config', pathOf('tandem.yaml')]);
    expect([checked.exit.code, checked.output]).toEqual([0, expect.stringContaining(`warning: ${B}: 1:`)]);
    await untilPasses('doctor to name the file', async () => {
      expect((await tandem('doctor')).output.replaceAll(/\s+/gu, ' ')).toContain(`The rules of ${B} are invalid`);
    });
  });

  test('keep the last good version of a file that breaks, while another is mended without a reload', async () => {
    await write('a/1.yml', 'own', 'rate(load[2h])');
    await write('b/1.yml', 'own', 'shared * 100');
    await untilRules({
      [A]: 'shared * 10',
      [`!${A}`]: expect.stringContaining('rollup.max_window'),
      [B]: 'shared * 100',
    });
    await untilResults({ own: 30 }, { own: 500 });
    const lines = instances.flatMap(({ process }) => process.output.text.split('\n'));
    expect(lines.filter((line) => line.includes('applied a rule set') && line.includes(B))).toHaveLength(1);
    expect(await metricsAt(up)).not.toContain(`rule_set="${B}"`);
  });

  test('let a backtest read the rules of its tenant, and of no other', async () => {
    await write('tried.yml', 'tried', 'own');
    const summaryOf = async (tenant: string): Promise<string> =>
      (await tandem('rules', 'backtest', 'tried.yml', `--tenant=${tenant}`, '--from=10m')).output;
    expect(await summaryOf('b')).toContain('up to 1 series');
    expect(await summaryOf('c')).toContain('no series matches');
  });

  test('have the last good version after all have stopped, and end the rules of a file that is gone', async () => {
    for (const instance of instances.splice(0)) await instance.stop();
    up = await launchTandem({ command: 'up', config, dir: folder.path });
    instances.push(up);
    await write('b/2.yml', 'next', 'shared + 1');
    await rm(pathOf('b/1.yml'));
    await untilRules({
      [A]: 'shared * 10',
      [`!${A}`]: expect.any(String),
      [B.replace('1.yml', '2.yml')]: 'shared + 1',
    });
    await untilResults({ own: 30 }, { next: 6 });
  });

  test("send the alerts of a tenant's file for that tenant alone", async () => {
    const groups = [{ name: 'g', rules: [{ alert: 'Loaded', expr: 'load > 0' }] }];
    await writeFile(pathOf('b/3.yml'), JSON.stringify({ groups }));
    await untilPasses('the alert', () => expect([...alerts.seen]).toEqual(['b Loaded']));
  });
});
