// A scrape in second 91 of the test gives `x` the value 91, so a result shows which scrape the rule has read.
import { expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const RULES = [
  { record: 'total', expr: 'sum(x)' },
  { alert: 'Any', expr: 'count(x) > 0', for: '15s' },
];

const fileOf = (name: string): readonly { readonly name: string }[] =>
  [
    { name, rules: RULES },
    { name: 'other', rules: [{ record: 'highest', expr: 'max(x)' }] },
  ].map((group) => ({ ...group, interval: '15s' }));

test.each(testCases(1, [160, 190]))(
  'a file and then its group are renamed, and a restart at %d s ends no series',
  async (restartAt) => {
    const requests = requestsOf(pair('prod', 1, targets('x', 15, 0), batched));
    const pager = new Pager();
    const stage = new Stage({ rules: {}, groups: fileOf('first'), interval: '15s', requests, pager });
    await stage.run(async () => {
      await stage.passTo(121, 11);
      stage.writeRules(fileOf('first'), 'renamed.yml');
      stage.reload();
      await stage.passTo(136, 5);
      stage.writeRules(fileOf('second'), 'renamed.yml');
      stage.reload();
      await stage.passTo(restartAt + 1, 5);
      await stage.restartAt(stage.now);
      await stage.passTo(271, 5);
      const total = [...((await stage.read('rollups')).get('total') ?? [])].filter(([at]) => at >= 105 && at <= 240);
      expect(new Map(total)).toEqual(
        new Map(Array.from({ length: 10 }, (_, tick) => [105 + 15 * tick, 91 + 15 * tick])),
      );
      expect(pager.pages.filter(({ name }) => name === 'Any')).toMatchObject([{ isFiring: true }]);
    });
  },
);
