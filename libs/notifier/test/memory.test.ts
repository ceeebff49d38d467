import { expect, test } from '@jest/globals';
import type { Snapshot } from '@tandem/rules/snapshots';

import { Rig, snapshotAt } from './rig.ts';

const IDS = 400;

/** One rule has an alert for each id, in an order that changes. */
function stormAt(second: number): Snapshot {
  const episodes = Array.from({ length: IDS }, (_, at) => ({
    name: 'Each',
    labels: { id: String((at + 7 * second) % IDS) },
    fires: 0,
  }));
  const alerts = snapshotAt(second, episodes).rules.flatMap((rule) => rule.alerts);
  const others = snapshotAt(second, [{ name: 'Down', fires: 30 }]);
  const storm = { name: 'Each', key: 'each', expression: 'up', labels: [], error: '', alerts };
  return { ...others, rules: [storm, ...others.rules] };
}

test('of more alerts than fit, some are sent and none resolves, and another rule pages at once', async () => {
  const rig = new Rig();
  rig.budgetBytes = 1_000_000;
  rig.start();
  await rig.run(60, (second) => {
    if (second % 10 === 2) rig.write(stormAt(second - 2));
  });
  expect(rig.changes.filter((change) => !change.startsWith('2 firing Each'))).toEqual(['32 firing Down']);
  expect(rig.changes.length).toBeGreaterThan(IDS / 4);
  expect(rig.changes.length).toBeLessThan(IDS / 2);
  expect(rig.counts).toEqual({ 'left out of Each': 6 });
});

test('the lanes of tenants without alerts count in the budget', async () => {
  const rig = new Rig();
  for (let tenant = 0; tenant < 100; tenant++) rig.write({ ...snapshotAt(0, []), tenant: `team${tenant}` });
  await rig.run(1);
  expect(rig.heldBytes).toBe(100_000);
});
