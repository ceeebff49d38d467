import { describe, expect, test } from '@jest/globals';

import { Heirs } from '../../src/alerting/evaluation/heirs.ts';
import { planOf } from '../pipeline.ts';
import { type Episode, Rig, snapshotAt } from './rig.ts';

const DISK: Episode = { name: 'Disk', labels: { cluster: 'eu' }, fires: 20 };
const RULES = { groups: [{ name: 'each', rules: [{ alert: 'Disk', expr: 'up' }] }] };
const NEW_LANE = { file: 'rules.yml', group: 'each', cluster: 'eu' };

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
    await rig.run(400);
    rig.start();
    await rig.run(800);
    rig.write(snapshotAt(800, [{ ...DISK, resolves: 800 }], NEW_LANE));
    await rig.run(810);
    expect(rig.changes).toEqual(['20 firing Disk,eu', '801 resolved Disk,eu']);
  });

  test('is not held for longer than the cluster can be', async () => {
    const rig = await movedInSilence(oldLane);
    await rig.run(1100);
    expect(rig.changes).toEqual(['20 firing Disk,eu', expect.stringMatching(/^10\d\d expired/u)]);
  });
});
