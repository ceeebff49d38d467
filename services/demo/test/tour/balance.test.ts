import { describe, expect, it } from '@jest/globals';

import { Balance } from '../../src/tour/balance.ts';

/** Replica a scrapes at 0, 10, 20 … and b at 5, 15, 25 …. All scrapes are acknowledged. */
function balance(delivered: { readonly a: readonly number[]; readonly b: readonly number[] }): Balance {
  const found = new Balance(40);
  for (let time = 0; time < 100; time += 10) {
    found.acknowledged('a', 's', time);
    found.acknowledged('b', 's', time + 5);
  }
  for (const time of [...delivered.a, ...delivered.b]) found.delivered('s', time);
  return found;
}

describe('the demo’s sample balance', () => {
  it('counts acknowledged and delivered samples', () => {
    expect(balance({ a: [0, 10, 20], b: [] }).of('a')).toEqual({
      replica: 'a',
      acknowledged: 10,
      delivered: 3,
      lost: 0,
    });
  });

  it('counts a sample missing between two delivered ones as lost', () => {
    expect(balance({ a: [0, 20, 30, 50], b: [] }).of('a').lost).toBe(2);
  });

  it('measures the seam’s spacing and the scrapes made before the election', () => {
    expect(balance({ a: [0, 10], b: [45, 55] }).seam()).toEqual({ spacingMs: 35, readAgain: 1 });
  });

  it('does not count a replica’s time as a standby between two of its terms as lost', () => {
    const twice = balance({ a: [0, 10, 60, 70], b: [15, 25, 35] });
    expect([twice.of('a').lost, twice.of('b').lost, twice.seam().spacingMs]).toEqual([0, 0, 25]);
  });

  it.each([0, 12, 22, 50, 200])('has the same figures after settling the samples before %i', (beforeMs) => {
    const delivered = { a: [0, 20, 80], b: [45, 65] };
    const whole = balance(delivered);
    const settled = balance(delivered);
    settled.settle(beforeMs);
    settled.settle(beforeMs + 10);
    expect([settled.of('a'), settled.of('b'), settled.seam()]).toEqual([whole.of('a'), whole.of('b'), whole.seam()]);
  });

  it('finds no seam if only one replica was delivered', () => {
    expect(balance({ a: [0, 10], b: [] }).seam()).toEqual({ spacingMs: 0, readAgain: 0 });
  });
});
