import { describe, expect, test } from '@jest/globals';

import { alertingRuleOf } from '../../src/alerts/alerting-rule.ts';
import { expandResults, MAX_ALERTS } from '../../src/alerts/expand-results.ts';
import { NOTHING_EXTERNAL } from '../../src/alerts/group-alerts.ts';
import { nextAlerts } from '../../src/alerts/next-alerts.ts';

describe('a snapshot', () => {
  test('takes no more alerts than its bound', () => {
    const written = { alert: 'A', text: '1', line: 1, forMs: 0, keepFiringForMs: 0, labels: [], annotations: [] };
    const { alerting } = alertingRuleOf(
      { ...written, expression: { kind: 'number', value: 1, span: { from: 0, to: 1 } } },
      new Set(),
    );
    const elements = Array.from({ length: MAX_ALERTS + 1 }, () => ({ labels: [], value: 1 }));
    const surroundings = { ...NOTHING_EXTERNAL, timeMs: 0, query: () => [] };
    expect(() => alerting && expandResults(alerting, elements, surroundings)).toThrow('more than the 50000');
  });

  test('drops a pile of resolved alerts, but none that no snapshot has ended yet', () => {
    const base = { annotations: [], value: 1, activeAtMs: 0, firedAtMs: 0, keepFiringSinceMs: undefined };
    const previous = Array.from({ length: MAX_ALERTS + 1 }, (_, index) => ({
      ...base,
      labels: [{ name: 'n', value: String(index) }],
      resolvedAtMs: index === 0 ? undefined : 1,
    }));
    expect(nextAlerts(previous, new Map(), { forMs: 0, keepFiringForMs: 0 }, 2)).toEqual([
      { ...previous[0], resolvedAtMs: 2 },
    ]);
  });
});
