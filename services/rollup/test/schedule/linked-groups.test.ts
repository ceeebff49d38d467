import { expect, test } from '@jest/globals';

import { linkGroups } from '../../src/schedule/linked-groups.ts';
import { Pipeline } from '../pipeline.ts';

test('groups advance together if a history or a name connects them', () => {
  const expressions = ['sum(a)', 'sum(rate(b[3d]))', 'sum(c)', 'max_over_time(r2[5m]) + sum(rate(d[2d]))', 'sum(e)'];
  const rules = expressions.map((expr, at) => ({ name: `g${at}`, rules: [{ record: `r${at}`, expr }] }));
  const { groups } = new Pipeline({ groups: rules });
  const older = groups.slice(0, 1).map((group) => ({ ...group, id: `${group.id}0` }));
  const all = [...groups, ...older];
  const allLinked = linkGroups(all).map((linked) => linked.groups.map((group) => all.indexOf(group)).join());
  expect(allLinked.sort()).toEqual(['0,5', '1', '2,3', '4']);
});
