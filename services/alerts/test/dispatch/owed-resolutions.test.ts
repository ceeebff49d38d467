import { describe, expect, it } from '@jest/globals';
import { alertHash, type FlushedAlert, type Group } from '@tandem/alertmanager';

import { type OpenTarget, owedResolutions, surplusAlerts } from '../../src/dispatch/owed-resolutions.ts';
import { alertOf } from '../decisions/fixtures.ts';

const NOW_MS = 1_000_000;

function groupOf(size: number): OpenTarget['group'] {
  return { alerts: { size } as Group['alerts'] };
}

/** A target whose key is the time of its last notification. */
function told(timestampMs: number, group = groupOf(1), firing = ['a'], expiresAtMs = NOW_MS): OpenTarget {
  const target = { groupKey: '{}:{}', receiver: 'team', integration: 'webhook', index: 0 };
  const entry = { target, timestampMs, expiresAtMs, firing: new Set(firing), resolved: new Set<string>() };
  return { key: String(timestampMs), group, entry: { ...entry, receiverData: new Map() } };
}

describe('the entries that are kept for a resolution', () => {
  it('have expired and show a firing alert', () => {
    const targets = [told(1), told(2, groupOf(1), []), told(3, groupOf(1), ['a'], NOW_MS + 1)];
    const untold = { ...told(4), entry: undefined };
    expect(owedResolutions([...targets, untold], NOW_MS)).toEqual({ kept: new Set(['1']), dropped: 0 });
  });

  it('are the latest 10,000', () => {
    const targets = Array.from({ length: 10_002 }, (_, timestampMs) => told(timestampMs));
    const { kept, dropped } = owedResolutions(targets, NOW_MS);
    expect([kept.size, dropped, kept.has('1'), kept.has('2')]).toEqual([10_000, 2, false, true]);
  });

  it('hold 100,000 alerts, where a group with several integrations counts once', () => {
    const shared = groupOf(60_000);
    const targets = [told(1, groupOf(40_000)), told(2, groupOf(40_001)), told(3, shared), told(4, shared)];
    expect(owedResolutions(targets, NOW_MS)).toEqual({ kept: new Set(['1', '3', '4']), dropped: 1 });
  });
});

describe('a group that cannot be flushed', () => {
  const alertAt = (endsAtMs: number, resolved = true): FlushedAlert => {
    const fingerprint = String(endsAtMs);
    return { ...alertOf({ pod: fingerprint }), fingerprint, endsAtMs, resolved };
  };
  const recent = Array.from({ length: 1000 }, (_, index) => alertAt(100 + index));
  const shown = alertAt(3);
  const entries = [undefined, told(1).entry, told(2, groupOf(1), [alertHash(shown.labels)]).entry];

  it.each<[string, FlushedAlert[], number[]]>([
    ['keeps 1,000 resolved alerts that nobody was told of', [], []],
    ['drops the oldest beyond those', [alertAt(1), alertAt(2)], [2, 1]],
    ['drops no firing alert', [alertAt(1, false), alertAt(2)], [2]],
    ['drops no alert that one of its receivers shows as firing', [shown, alertAt(4)], [4]],
  ])('%s', (_name, older, dropped) => {
    expect(surplusAlerts([...older, ...recent], entries).map(({ endsAtMs }) => endsAtMs)).toStrictEqual(dropped);
  });
});
