import { describe, expect, test } from '@jest/globals';
import { type Episode, Rig, snapshotAt } from '@tandem/notifier/test/rig';
import { Heirs } from '@tandem/rules/alerts';

import { planOf } from '../pipeline.ts';

const DISK: Episode = { name: 'Disk', labels: { cluster: 'eu' }, fires: 20 };
const RULES = { groups: [{ name: 'each', rules: [{ alert: 'Disk', expr: 'up' }] }] };
const NEW_LANE = { file: 'rules.yml', group: 'each', cluster: 'eu' };

/** While the cluster is silent, the new group has its alert only in its summaries. */
function summarise(rig: Rig, until: number, episodes = [DISK]): Promise<void> {
  return rig.run(until, (second) => {
    const summary = { file: NEW_LANE.file, group: NEW_LANE.group, isSummary: true };
    if (second % 10 === 0) rig.write(snapshotAt(second, episodes, summary), 1);
  });
}

/** The cluster goes silent at second 100. At 130 the rule moves to a group that runs for each cluster. */
async function movedInSilence(oldLane: { readonly cluster?: string }): Promise<Rig> {
  const rig = new Rig({ outage_tolerance: '1m', resend_delay: '10s', silent_cluster: { hold: '10m' } });
  await rig.run(130, (second) => {
    if (second % 10 === 0 && second <= 100) rig.write(snapshotAt(second, [DISK], oldLane));
  });
  rig.heirs = new Heirs(planOf(RULES, undefined, 'each'));
  rig.isConfigured = (_, group) => group === 'each';
  rig.write(snapshotAt(109, [], { ...oldLane, isFinal: true }));
  return rig;
}

describe.each([
  ['that cluster', { cluster: 'eu' }],
  ['all clusters', {}],
])('the alert of a silent cluster that has left a group for %s', (_, oldLane) => {
  test('is held until the cluster returns, also across a restart', async () => {
    const rig = await movedInSilence(oldLane);
    await summarise(rig, 400);
    rig.start();
    await summarise(rig, 800);
    rig.write(snapshotAt(800, [{ ...DISK, resolves: 800 }], NEW_LANE));
    await rig.run(810);
    expect(rig.changes).toEqual(['20 firing Disk,eu', '801 resolved Disk,eu']);
  });

  test('is not held for longer than the cluster can be', async () => {
    const rig = await movedInSilence(oldLane);
    await summarise(rig, 1100);
    expect(rig.changes).toEqual(['20 firing Disk,eu', expect.stringMatching(/^10\d\d expired/u)]);
  });
});

test.each([undefined, 'each'])(
  'an alert that has resolved between two renames does not fire again at a restart (for each cluster: %s)',
  async (perCluster) => {
    const rig = new Rig({ resend_delay: '10s' });
    const between = { file: 'rules.yml', group: 'between' };
    // A group that has stopped keeps the offset of the first partition from moving on.
    rig.write(snapshotAt(0, [], { group: 'stopped' }));
    await rig.evaluate(100, [DISK]);
    rig.heirs = new Heirs(planOf({ groups: [{ ...RULES.groups[0], name: 'between' }] }));
    rig.write(snapshotAt(99, [], { isFinal: true }));
    await rig.run(200, (second) => {
      if (second % 10 === 0) rig.write(snapshotAt(second, [{ ...DISK, resolves: 150 }], between), 1);
    });
    rig.heirs = new Heirs(planOf(RULES, undefined, perCluster));
    rig.start();
    await summarise(rig, 300, []);
    expect(rig.changes).toEqual(['22 firing Disk,eu', '150 resolved Disk,eu']);
  },
);

test('an alert stays firing while the group that it has moved to catches up', async () => {
  const rig = new Rig({ resend_delay: '10s' });
  await rig.evaluate(100, [DISK]);
  await rig.run(400);
  rig.heirs = new Heirs(planOf(RULES));
  rig.write(snapshotAt(99, [], { isFinal: true }));
  const home = { file: NEW_LANE.file, group: NEW_LANE.group };
  await rig.run(600, (second) => {
    if (second % 5 === 0) rig.write(snapshotAt(100 + 2 * (second - 405), [DISK], home), 1);
  });
  expect(rig.changes).toEqual(['22 firing Disk,eu']);
});
