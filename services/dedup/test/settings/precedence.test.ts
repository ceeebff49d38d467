import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { settingsOutcome, type SettingsVersion } from '../../src/settings/precedence.ts';

const version = fc.record({ readAtMs: fc.integer({ min: 0, max: 3 }), hash: fc.constantFrom('a', 'b', 'c') });

describe('settings precedence', () => {
  test.each<[string, SettingsVersion, SettingsVersion, string]>([
    ['the same', { readAtMs: 1, hash: 'a' }, { readAtMs: 1, hash: 'a' }, 'unchanged'],
    ['the same, read earlier', { readAtMs: 2, hash: 'a' }, { readAtMs: 1, hash: 'a' }, 'unchanged'],
    ['the same, read again', { readAtMs: 1, hash: 'a' }, { readAtMs: 2, hash: 'a' }, 'renewed'],
    ['read later', { readAtMs: 1, hash: 'b' }, { readAtMs: 2, hash: 'a' }, 'applied'],
    ['read earlier', { readAtMs: 2, hash: 'a' }, { readAtMs: 1, hash: 'b' }, 'older'],
    ['read at the same time', { readAtMs: 1, hash: 'a' }, { readAtMs: 1, hash: 'b' }, 'applied'],
  ])('%s', (_what, active, offered, outcome) => {
    expect(settingsOutcome(active, offered, 3)).toBe(outcome);
  });

  test('the same version wins in either arrival order', async () => {
    await fc.assert(
      fc.property(version, version, (one, other) => {
        const outcomes = [settingsOutcome(one, other, 3), settingsOutcome(other, one, 3)].toSorted();
        const ofSame = [one.readAtMs === other.readAtMs ? 'unchanged' : 'renewed', 'unchanged'];
        expect(outcomes).toEqual(one.hash === other.hash ? ofSame : ['applied', 'older']);
      }),
    );
  });
});
