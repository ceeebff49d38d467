import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import { launchTandem, runTandem, tempDir, until } from '@tandem/testing';

const MINUTE = 60_000;
const folder = tempDir('tandem-rules');
afterAll(() => folder.remove());

function write(name: string, content: object): string {
  writeFileSync(path.join(folder.path, name), JSON.stringify(content, undefined, 1));
  return path.join(folder.path, name);
}

const RULES = write('down.rules.yml', {
  groups: [
    {
      name: 'all',
      rules: [
        { alert: 'Down', expr: 'up == 0', for: '5m' },
        { record: 'typo', expr: 'avg_over_time(upp[1d])' },
      ],
    },
  ],
});

test('"rules test" finds rule files beside the test, shows the difference and exits as promtool does', async () => {
  const testOf = (name: string, time: string): object => ({
    name,
    input_series: [{ series: 'up', values: '0x9' }],
    alert_rule_test: [{ alertname: 'Down', eval_time: time, exp_alerts: [{}] }],
  });
  const file = write('test.yml', {
    rule_files: ['*.rules.yml'],
    tests: [testOf('right', '5m'), testOf('early', '4m')],
  });
  const { exit, output } = await runTandem(['rules', 'test', file, 'missing.yml']);
  expect(exit.code).toBe(1);
  expect(output).toMatch(
    /test.yml:\d+: test "early": the alert Down at 4m is not as expected\n.*Down.*\n +got: +nothing/u,
  );
  expect(output).toMatch(/Testing missing.yml\n {2}FAILED:/u);
  expect(await runTandem(['rules', 'test', file, '--run=^r'])).toMatchObject({ exit: { code: 0 } });
});

test('"rules backtest" reads the log of a running Tandem, and says what it lacks', async () => {
  const config = { storage: { path: path.join(folder.path, 'data') }, stream: { partitions: 1 } };
  const tandem = await launchTandem({ command: 'up', config: JSON.stringify(config) });
  try {
    const fromMs = Math.floor(Date.now() / MINUTE) * MINUTE - 30 * MINUTE;
    const samples = Array.from({ length: 30 }, (_, at) => ({
      timestampMs: fromMs + at * MINUTE,
      value: Number(at < 10 || at >= 20),
    }));
    const body = compress(encode('v1', [{ labels: [{ name: '__name__', value: 'up' }], samples }]));
    const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' };
    await (await fetch(`${tandem.url}/api/v1/write`, { method: 'POST', headers, body })).text();
    const args = ['rules', 'backtest', RULES, '--from', '6h', `--config.file=${write('tandem.yaml', config)}`];
    let output = '';
    const hasRun = async (): Promise<boolean> => {
      const run = await runTandem(args);
      ({ output } = run);
      return run.exit.code === 0;
    };
    await until(hasRun, { what: 'the samples in the log', intervalMs: 500 });
    const time = (minute: number): string => new Date(fromMs + minute * MINUTE).toISOString();
    expect(output).toContain(`${time(10)}  ${time(15)}  ${time(20)}  0`);
    expect(output).toMatch(new RegExp(`the log does not reach back to \\S+: its samples begin at ${time(0)}`, 'u'));
    expect(output).toContain('no series matches {__name__="upp"}');
    expect(output).toContain('it looks back 1d, so all its results lack samples');
    expect(output).toContain('a backtest reads only the log');
    const aggregations = write('aggregations.yml', [{ match: 'up', interval: '1m', outputs: ['max'] }]);
    const reader = write('reader.yml', { groups: [{ name: 'g', rules: [{ alert: 'Low', expr: 'up:1m_max < 1' }] }] });
    const aggregating = write('aggregating.yaml', { ...config, rollup: { stream_aggregation_files: [aggregations] } });
    expect(
      await runTandem(['rules', 'backtest', reader, '--from', '6h', `--config.file=${aggregating}`]),
    ).toMatchObject({
      exit: { code: 1 },
      output: expect.stringContaining('"up:1m_max" is recorded by a stream aggregation'),
    });
  } finally {
    await tandem.stop();
  }
});
