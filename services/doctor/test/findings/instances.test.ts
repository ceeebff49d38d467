import { expect, test } from '@jest/globals';
import { configHash } from '@tandem/admin/status/config-hash';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf } from '@tandem/admin/test/reports';

import { differenceFindings, oddlyConfigured } from '../../src/findings/instances.ts';
import { configFromText } from '../config.ts';

const configured = (text: string): Instance => instanceOf({}, { configHash: configHash(configFromText(text)) });

const next = instanceOf({}, { configHash: '0123456789ab', version: '2' });

test('during an upgrade, only hashes of the same version are compared', () => {
  const odd = configured('dedup: { fill: false }');
  expect(oddlyConfigured([configured('{}'), configured('{}'), next, odd])).toEqual([odd]);
});

test('an unfinished upgrade is named', () => {
  expect(differenceFindings([configured('{}'), next])).toMatchObject([
    { health: 'warning', problem: expect.stringContaining('different versions') },
  ]);
  expect(differenceFindings([next, next])).toEqual([]);
});
