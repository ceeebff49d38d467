import { afterAll, expect, test } from '@jest/globals';
import { ScriptedServer } from '@tandem/testing';

import { checkOf } from '../../src/checks/check.ts';
import { checkTarget } from '../../src/checks/target.ts';
import { configFromText } from '../config.ts';

const store = await new ScriptedServer().start();
afterAll(() => store.stop());

test.each([
  ['/streams/Microsoft-PrometheusMetrics/api/v1/write', /no samples older than 20 minutes, so a longer outage/u],
  ['/workspaces/ws-1/api/v1/remote_write', /no samples older than an hour, so a longer outage/u],
  ['/api/v1/write', /accepts an empty request$/u],
])('a healthy store at %s is ok, and its age limit is named', async (path, summary) => {
  const config = configFromText(`forward: { targets: [{ url: "${store.url}${path}" }] }`);
  const checks = config.forward.targets.map(async (target) =>
    checkOf('target', await checkTarget(target, { config, version: '1' }, 60_000)),
  );
  expect(await Promise.all(checks)).toMatchObject([{ state: 'ok', summary: expect.stringMatching(summary) }]);
});

test('a store that does not read the compression gets a warning', async () => {
  store.answer = ({ headers }) => ({ status: headers['content-encoding'] === 'snappy' ? 204 : 415 });
  const config = configFromText(`forward: { targets: [{ url: "${store.url}", compression: zstd }] }`);
  const checks = config.forward.targets.map((target) => checkTarget(target, { config, version: '1' }, 60_000));
  expect(await Promise.all(checks)).toMatchObject([
    { findings: [{ health: 'warning', problem: expect.stringContaining('does not read zstd, so it gets snappy') }] },
  ]);
});
