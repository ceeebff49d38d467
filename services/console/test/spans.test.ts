import { describe, expect, it } from '@jest/globals';
import type { PairElection } from '@tandem/api/pairs';

import { spansOf } from '../src/pages/pairs/spans.ts';

const PAIR = { elected: 'b', electedAtMs: 50, heardAtMs: 90, failoverAtMs: null, health: 'ok', replicas: [] } as const;
const FAILOVER = {
  epoch: 2,
  atMs: 50,
  replica: 'b',
  reason: 'failover',
  detail: null,
  previous: 'a',
  previousHeardAtMs: 40,
};
const FIRST = { ...FAILOVER, atMs: 20, replica: 'a', reason: 'first-seen', previous: null, previousHeardAtMs: null };

function spans(elections: readonly PairElection[], over: object = {}, isCutShort = false): readonly string[] {
  const found = spansOf({ pair: { ...PAIR, ...over }, elections, isCutShort }, 10, 100);
  return found.map(({ replica, kind, fromMs, untilMs }) => `${replica} ${kind} ${fromMs}-${untilMs}`);
}

describe('the spans of a time line', () => {
  it('show the gap of a failover in both lanes', () => {
    expect(spans([FIRST, FAILOVER])).toEqual([
      'a elected 20-50',
      'b elected 50-100',
      'a silent 40-50',
      'b filled 40-50',
    ]);
  });

  it('begin with the replica that was elected before the range, if that is known', () => {
    expect(spans([], { electedAtMs: 0 })).toEqual(['b elected 10-100']);
    expect(spans([FAILOVER])[0]).toBe('a elected 10-50');
    expect(spans([FAILOVER], {}, true)[0]).toBe('b elected 50-100');
  });

  it('claim no term for the time in which a cluster was vacant', () => {
    expect(spans([FIRST], { elected: null })).toEqual(['a elected 20-90']);
    expect(spans([FIRST, { ...FIRST, atMs: 70 }])).toEqual(['a unsure 20-70', 'a elected 70-100']);
  });

  it('show the silence of an overdue replica', () => {
    const overdue = { failoverAtMs: 110, replicas: [{ name: 'b', role: 'elected', heardAtMs: 80 }] };
    expect(spans([], overdue)).toEqual(['b elected 50-100', 'b silent 80-100']);
  });
});
