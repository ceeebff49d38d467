import { expect, test } from '@jest/globals';
import { configHash } from '@tandem/admin/status/config-hash';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf } from '@tandem/admin/test/reports';

import { differenceFindings, oddlyConfigured, rollbackFindings } from '../../src/findings/instances.ts';
import { configFromText } from '../config.ts';

const configured = (text: string): Instance => instanceOf({}, { configHash: configHash(configFromText(text)) });

test('during an upgrade, only hashes of the same version and method are compared', () => {
  const old = instanceOf({}, { configHash: '0123456789ab' });
  const next = instanceOf({}, { configHash: '2-0123456789ab', version: '2' });
  const odd = [instanceOf({}, { configHash: 'ba9876543210' }), configured('dedup: { fill: false }')];
  expect(oddlyConfigured([old, old, configured('{}'), configured('{}'), next, ...odd])).toEqual(odd);
});

const released = (...services: string[]): Instance => instanceOf({}, { configHash: '0123456789ab', services });

test('an earlier build is named although it has the same version', () => {
  expect(differenceFindings([released('ingest'), configured('{}')])).toMatchObject([
    { problem: expect.stringContaining('(an earlier build)'), remedy: expect.stringContaining('Roll back only while') },
  ]);
  expect(differenceFindings([released('ingest'), released('dedup')])).toEqual([]);
});

test('an earlier ingest fails the installation only while a cluster is spread by target', () => {
  const wide = { tenant: 't', cluster: 'wide', shards: 2, by: 'target' } as const;
  expect(rollbackFindings([released('ingest')], [wide])).toMatchObject([
    { health: 'failing', problem: expect.stringContaining('too old to spread wide by target') },
  ]);
  expect(rollbackFindings([released('ingest')], [{ ...wide, by: 'series' }])).toEqual([]);
  expect(rollbackFindings([released('forward'), configured('{}')], [wide])).toEqual([]);
});
