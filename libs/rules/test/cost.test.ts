import { describe, expect, test } from '@jest/globals';

import { planWithCost } from './plan-with-cost.ts';

describe('the estimated cost of a rule', () => {
  test('grows with a long window only in the log', () => {
    const days3 = planWithCost('sum(rate(y[3d]))').cost;
    const days30 = planWithCost('sum(rate(y[30d]))').cost;
    expect(days30.memoryBytes).toBe(days3.memoryBytes);
    expect(days30.logBytes / days3.logBytes).toBeCloseTo(10);
    expect(planWithCost('sum(rate(y[1h]))').cost.logBytes).toBe(0);
  });

  test('counts the series of a ratio once, and nothing for a number', () => {
    expect(planWithCost('sum(rate(y{code="500"}[6h])) / sum(rate(y[6h]))').cost).toEqual(
      planWithCost('sum(rate(y[6h]))').cost,
    );
    expect(planWithCost('vector(1)').cost).toEqual({ memoryBytes: 0, logBytes: 0 });
  });
});
