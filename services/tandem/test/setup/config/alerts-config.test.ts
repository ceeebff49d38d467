import { describe, expect, test } from '@jest/globals';

import {
  ALERTS_TANDEM_DEFAULTS,
  alertsTandemConfig,
  type AlertsTandemSources,
} from '../../../src/setup/config/alerts-config.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

async function configOf(sources: Partial<AlertsTandemSources> = {}) {
  const all = { flags: [], file: undefined, storagePath: undefined, environment: {}, ...sources };
  return (await alertsTandemConfig(all)).config;
}

describe('the Tandem configuration of tandem alerts', () => {
  test('equals the schema’s defaults if nothing is configured', async () => {
    const { storage, stream, alerts, ingest } = configFromText('');
    const { credentials, tenant_header, default_tenant } = ingest;
    const tenants = { credentials, tenant_header, default_tenant };
    expect(ALERTS_TANDEM_DEFAULTS).toStrictEqual({ storage, stream, alerts, ingest: tenants });
    expect(await configOf()).toStrictEqual(ALERTS_TANDEM_DEFAULTS);
  });

  test('drops the same labels with and without the schema', async () => {
    const sources = { flags: [], file: undefined, storagePath: undefined, environment: {} };
    const { drops } = await alertsTandemConfig(sources);
    expect(drops.dropLabels).toContain('__replica__');
    expect((await alertsTandemConfig({ ...sources, flags: ['--alerts.mode=all'] })).drops).toEqual(drops);
  });

  test('applies --storage.path with and without the schema', async () => {
    expect((await configOf({ storagePath: '/d' })).storage.path).toBe('/d');
    const config = await configOf({ storagePath: '/d', flags: ['--stream.partitions=3'] });
    expect([config.storage.path, config.stream.partitions]).toEqual(['/d', 3]);
  });

  test('applies a flag', async () => {
    expect((await configOf({ flags: ['--alerts.mode=owners'] })).alerts.mode).toBe('owners');
  });

  test('rejects an empty storage path', async () => {
    await expect(configOf({ storagePath: '' })).rejects.toThrow('storage.path');
  });

  test('rejects a missing file', async () => {
    await expect(configOf({ file: '/nowhere/tandem.yaml' })).rejects.toThrow('/nowhere/tandem.yaml');
  });
});
