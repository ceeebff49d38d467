import { describe, expect, test } from '@jest/globals';

import { type Alert, keyOf, stateOf } from '../../src/alerts/alert.ts';
import type { Result } from '../../src/alerts/expand-results.ts';
import { nextAlerts } from '../../src/alerts/next-alerts.ts';

const MINUTE = 60_000;
const RESULT: Result = { labels: [{ name: 'host', value: 'a' }], annotations: [], value: 1 };
const PENDING: Alert = {
  ...RESULT,
  activeAtMs: 0,
  firedAtMs: undefined,
  resolvedAtMs: undefined,
  keepFiringSinceMs: undefined,
};
const FIRING: Alert = { ...PENDING, firedAtMs: MINUTE };
const RESOLVED: Alert = { ...FIRING, resolvedAtMs: 2 * MINUTE };

/** Times are minutes. */
interface Rule {
  readonly for?: number;
  readonly keep?: number;
  readonly sureFrom?: number;
}

function byKey<Item extends Result>(...items: readonly Item[]): ReadonlyMap<string, Item> {
  return new Map(items.map((item) => [keyOf(item), item]));
}

/**
 * Evaluates once a minute. `x` is a result, `.` is none, and `?` is none while the rule's past is being read. Returns
 * the initial of the alert's state after each evaluation, or `.` where there is no alert.
 */
function lifeOf({ for: hold = 0, keep = 0, sureFrom }: Rule, evaluations: string): string {
  const sureMs = sureFrom === undefined ? undefined : (): number => sureFrom * MINUTE;
  let alerts: readonly Alert[] = [];
  return Array.from(evaluations, (mark, minute) => {
    const terms = { forMs: hold * MINUTE, keepFiringForMs: keep * MINUTE, isFilling: mark === '?' };
    alerts = nextAlerts(alerts, mark === 'x' ? byKey(RESULT) : byKey(), terms, minute * MINUTE, sureMs);
    return alerts.map((alert) => stateOf(alert).charAt(0)).join('') || '.';
  }).join('');
}

describe('as in Prometheus, an alert', () => {
  test.each<[string, Rule, string, string]>([
    ['fires at once without for', {}, '.xx.', '.ffr'],
    ['fires exactly when for has passed', { for: 2 }, '.xxxx', '.ppff'],
    ['vanishes while pending, and counts for anew', { for: 2 }, 'xx.xxx', 'pp.ppf'],
    ['is pending again after it has resolved', { for: 1 }, 'xx.xx', 'pfrpf'],
    ['keeps firing from the first evaluation without a result', { keep: 2 }, 'x....', 'fffrr'],
    ['counts keep_firing_for anew after each result', { keep: 2 }, 'x..x...', 'ffffffr'],
    ['never resolves while it flaps within keep_firing_for', { keep: 2 }, 'x.x.x.x.', 'ffffffff'],
    ['gets all of keep_firing_for in its next incident', { keep: 2 }, 'x...x...', 'fffrfffr'],
    ['is not kept while pending', { for: 2, keep: 5 }, 'xx.', 'pp.'],
    ['does not count for again while it is kept', { for: 2, keep: 2 }, 'xxx.x', 'ppfff'],
    ['is forgotten over 15 minutes after its end', {}, `x${'.'.repeat(17)}`, `f${'r'.repeat(16)}.`],
  ])('%s', (_name, rule, evaluations, states) => {
    expect(lifeOf(rule, evaluations)).toBe(states);
  });
});

describe('while its rule lacks some of its past, an alert', () => {
  test.each<[string, Rule, string, string]>([
    ['stays pending', { for: 3 }, 'x??x', 'pppf'],
    ['stays firing', {}, 'x??.', 'fffr'],
    ['is still forgotten after its end', {}, `x.${'?'.repeat(16)}`, `f${'r'.repeat(16)}.`],
    ['counts for only from when its result is certain', { for: 2, sureFrom: 2 }, 'xxxxx', 'ppppf'],
  ])('%s', (_name, rule, evaluations, states) => {
    expect(lifeOf(rule, evaluations)).toBe(states);
  });
});

describe('an evaluation', () => {
  const nowMs = 5 * MINUTE;
  const terms = { forMs: 60 * MINUTE, keepFiringForMs: 0 };

  test.each<[string, Alert[], Alert[], Alert]>([
    ['begins an alert at its own time', [], [], { ...PENDING, activeAtMs: nowMs }],
    ['takes no times from an earlier incident', [RESOLVED], [], { ...PENDING, activeAtMs: nowMs }],
    ['leaves an alert firing although for was raised', [FIRING], [], FIRING],
    ['continues the alert of a rule that has moved', [], [FIRING], FIRING],
    ['prefers its own active alert to a moved one', [PENDING], [FIRING], PENDING],
    ['prefers a moved alert to its own resolved one', [RESOLVED], [FIRING], FIRING],
  ])('%s', (_name, previous, offered, expected) => {
    expect(nextAlerts(previous, byKey(RESULT), { ...terms, offers: byKey(...offered) }, nowMs)).toEqual([expected]);
  });

  test('updates the alert that has a result, and resolves the one that has none', () => {
    const other = { ...FIRING, labels: [{ name: 'host', value: 'b' }] };
    const result = { ...RESULT, value: 2, annotations: [{ name: 'summary', value: 'worse' }] };
    expect(nextAlerts([FIRING, other], byKey(result), terms, nowMs)).toEqual([
      { ...FIRING, ...result },
      { ...other, resolvedAtMs: nowMs },
    ]);
  });
});
