// The cluster `edge` sends late, so recording rules wait longer than alerts.
import { expect, test } from '@jest/globals';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const TOTAL = { record: 'total', expr: 'sum(x)' };
const ANY = { alert: 'Any', expr: 'count(x) > 0' };
const ADDED = { alert: 'Added', expr: 'count(x) > 0' };

type Groups = Readonly<Record<string, readonly object[]>>;

const fileOf = (groups: Groups): readonly { readonly name: string }[] =>
  Object.entries(groups).map(([name, rules]) => ({ name, interval: '15s', rules }));

test.each<readonly [string, Groups, Groups]>([
  ['moves the last recording rule out of a group', { a: [TOTAL, ANY] }, { a: [ANY, ADDED], b: [TOTAL] }],
  ['moves it into a group of alerts', { a: [TOTAL, ANY], b: [ANY] }, { b: [TOTAL, ANY, ADDED] }],
])('a reload that %s takes effect, and leaves no gap', async (_, before, after) => {
  const edge = pair('edge', 0, targets('x', 15, 0), (at) => batched(at + 40));
  const requests = requestsOf([...pair('prod', 1, targets('x', 15, 0), batched), ...edge]);
  const pager = new Pager();
  const stage = new Stage({ rules: {}, groups: fileOf(before), interval: '15s', requests, pager });
  await stage.run(async () => {
    await stage.passTo(150, 5);
    stage.writeRules(fileOf(after), 'rules.yml');
    stage.reload();
    await stage.passTo(330, 5);
    expect(pager.pages.filter(({ name }) => name === 'Added')).toMatchObject([{ isFiring: true }]);
    const total = (await stage.read('rollups')).get('total');
    const times = Array.from({ length: 10 }, (_each, tick) => 105 + 15 * tick);
    expect(times.map((at) => total?.get(at))).toEqual(times.map((at) => 2 * (at - 14)));
  });
});

test.each([
  ['has long been 70 s late', 30],
  ['begins to lag just then', 240],
])('renaming a group changes no page of a cluster that %s', async (_, from) => {
  const rules = [{ alert: 'Flaps', expr: 'max by (cluster) (x) % 30 > 15' }];
  const edge = pair('edge', 0, targets('x', 15, 0), (at) => batched(at + Math.min(70, Math.max(0, at - from) / 2)));
  const requests = requestsOf([...pair('prod', 1, targets('x', 15, 0), batched), ...edge]);
  const pagesWith = async (groups: Groups): Promise<Pager['pages']> => {
    const pager = new Pager();
    const stage = new Stage({ rules: {}, groups: fileOf({ own: rules }), interval: '15s', requests, pager });
    await stage.run(async () => {
      await stage.passTo(235, 5);
      stage.writeRules(fileOf(groups), 'rules.yml');
      stage.reload();
      await stage.passTo(400, 5);
    });
    return pager.pages.filter(({ cluster, at }) => cluster === 'edge' && at > 235);
  };
  const expected = await pagesWith({ own: rules });
  expect(expected.length).toBeGreaterThan(4);
  expect(await pagesWith({ 'own-renamed': rules })).toEqual(expected);
});
