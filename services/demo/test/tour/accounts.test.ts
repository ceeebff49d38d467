import { describe, expect, it } from '@jest/globals';

import { accountOf, formatAccounts } from '../../src/tour/accounts.ts';

const LEDGER = [
  { replica: 'a', dropped: { standby: 20 }, caughtUp: 0, filled: 0 },
  { replica: 'b', dropped: { standby: 60, seam: 5 }, caughtUp: 0, filled: 0 },
  { replica: 'b', dropped: {}, caughtUp: 30, filled: 0 },
];

const account = (replica: string, delivered: number) => accountOf({ replica, acknowledged: 100, delivered }, LEDGER);

describe('the demo’s accounts', () => {
  it('has a column for each reason, and does not count caught-up samples as standby', () => {
    expect(formatAccounts([account('a', 80), account('b', 65)]).slice(0, 3)).toEqual([
      'replica  acknowledged  = delivered  + standby  + seam  + lost',
      '      a           100           80         20       0       0',
      '      b           100           65         30       5       0',
    ]);
  });

  it('counts samples that were neither delivered nor dropped as lost', () => {
    expect(account('a', 77).lost).toBe(3);
  });

  it('does not hide samples that were both delivered and dropped', () => {
    expect(account('a', 82).lost).toBe(-2);
  });
});
