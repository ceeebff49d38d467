import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { requires } from '@tandem/testing/suites';
import { parse } from 'yaml';

import { productionFile, withRulesAndAlerts } from '../../../harness/stage/production.ts';
import { helm, render } from '../helm/chart.ts';
import { configOf } from '../helm/manifests.ts';
import { productionValues } from '../helm/releases.ts';
import { NO_SERVERS, ProductionSite } from './site.ts';

const describeWithHelm = await requires(helm);

const LOGS = ['embedded', 'kafka'] as const;

/** The keys that hold addresses, names and secrets, or that choose the log. */
const OWN_KEYS = [
  /^web\.(?:external_url|config_file|steering_users|sending_users)$/u,
  /^storage\.path$/u,
  /^stream\.(?:driver|kafka\.(?:brokers|tls\.\w+|sasl\.\w+))$/u,
  /^lease\.(?:driver|redis\.(?:url|password_file))$/u,
  /^forward\.targets\.\d+\.(?:name|url|basic_auth\.\w+)$/u,
  /^(?:rollup\.rule_files|alerts\.config_file)$/u,
];

/** Returns the dotted keys of the settings. A list of names counts as one setting. */
function keysOf(value: unknown, path: readonly string[] = []): string[] {
  const isNames = Array.isArray(value) && value.every((item) => typeof item === 'string');
  if (typeof value !== 'object' || value === null || isNames) return [path.join('.')];
  return Object.entries(value).flatMap(([key, inner]) => keysOf(inner, [...path, key]));
}

describe('the production tandem.yaml, with only the marked lines filled in,', () => {
  let site: ProductionSite;

  beforeEach(() => {
    site = new ProductionSite();
  });
  afterEach(() => site.stop());

  test('delivers through the embedded log, and lets only the admin see silences', async () => {
    await site.fillIn('embedded', NO_SERVERS);
    expect(await site.run('check', 'config')).toBe('tandem.yaml: ok\n');
    await site.start();
    expect(await site.deliverPair()).toEqual([0]);
    const answers = await Promise.all(
      ['admin', 'prometheus', 'nobody'].map((user) => site.ask(user, '/api/v2/silences')),
    );
    expect(answers.map(({ status }) => status)).toEqual([200, 403, 401]);
    expect((await site.ask(undefined, '/-/ready')).status).toBe(200);
  });

  test('is valid for Kafka, without a warning', async () => {
    const addresses = { 'kafka.example.org:9093': '127.0.0.1:1', 'redis.example.org:6379': '127.0.0.1:1' };
    await site.fillIn('kafka', { ...NO_SERVERS, addresses, files: { 'kafka.password': 'a', 'redis.password': 'b' } });
    expect(await site.run('check', 'config')).toBe('tandem.yaml: ok\n');
  });
});

describe('the production files', () => {
  test.each(LOGS)('for the log %s set only what is the operator’s own', (log) => {
    const config: unknown = parse(withRulesAndAlerts(productionFile(log, 'tandem.yaml')));
    const values = productionValues(log) as { config: object };
    const keys = [...keysOf(config), ...keysOf(values.config)];
    expect(keys.filter((key) => !OWN_KEYS.some((own) => own.test(key)))).toEqual([]);
  });
});

describeWithHelm('the production values', () => {
  test.each(LOGS)('for the log %s give the pods their store', async (log) => {
    const config = configOf(await render({ values: parse(productionFile(log, 'values.yaml')) as object }));
    expect(config).toMatchObject({ forward: { targets: [{ name: 'main' }] } });
  });
});
