import { describe, expect, test } from '@jest/globals';

import { type Episode, Rig, snapshotAt } from './rig.ts';

const SILENT = 'TandemClusterSilent,eu,critical';
const DISK: Episode = { name: 'Disk', labels: { cluster: 'eu' }, fires: 20 };
const WATCHDOG: Episode = { ...DISK, name: 'Watchdog', expression: 'vector(1)' };

/** The cluster eu is silent from second 100, and us never. */
function rigWithSilence(until = Infinity, alerting: object = {}): Rig {
  const rig = new Rig(alerting);
  rig.heard.set('eu', () => (rig.second < until ? Math.min(100, rig.second) : rig.second));
  rig.heard.set('us', () => rig.second - 15);
  return rig;
}

/** Evaluates a group with a lane for each cluster. The clock of eu stops at a second, and the summaries go on. */
function evaluateUntil(rig: Rig, until: number, episodes: readonly Episode[], stops = 100): Promise<void> {
  return rig.run(until, (second) => {
    if (second % 10 !== 2) return;
    rig.write(snapshotAt(second - 2, episodes, { isSummary: true }));
    if (second - 2 <= stops) rig.write(snapshotAt(second - 2, episodes, { cluster: 'eu' }));
  });
}

describe('a cluster that stops sending', () => {
  test('has one alert, loses its dead man’s switch, and keeps its others beyond the tolerance and restarts', async () => {
    const rig = rigWithSilence(Infinity, { outage_tolerance: '1m' });
    for (const second of [300, 500, 1600, 2300]) {
      await evaluateUntil(rig, second, [DISK, WATCHDOG]);
      rig.start();
    }
    expect(rig.changes.slice(2)).toEqual([`220 firing ${SILENT}`, '322 expired Watchdog,eu']);
  });

  test('links to its entry in the runbook', async () => {
    const rig = rigWithSilence();
    await rig.run(230);
    const value = `${rig.settings.externalUrl}/docs/runbook.md#tandemclustersilent`;
    expect(rig.posts[0]?.alert.annotations).toContainEqual({ name: 'runbook', value });
  });

  test('has its alerts resolved once it counts as gone', async () => {
    const rig = rigWithSilence();
    await evaluateUntil(rig, 900, [DISK]);
    rig.write(snapshotAt(110, [{ ...DISK, resolves: 110 }], { cluster: 'eu', isFinal: true }));
    await rig.run(902);
    expect(rig.changes.at(-1)).toBe('901 resolved Disk,eu');
  });

  test('loses the alerts of a rule that is removed', async () => {
    const rig = rigWithSilence();
    await evaluateUntil(rig, 300, [DISK]);
    rig.isConfigured = (ruleKey) => ruleKey === undefined;
    await evaluateUntil(rig, 302, [DISK]);
    expect(rig.changes.at(-1)).toBe('301 resolved Disk,eu');
  });

  test('keeps its alerts when its group gets a lane for each cluster, and when that ends', async () => {
    const rig = new Rig();
    const episodes = [DISK, { ...DISK, labels: { cluster: 'us' }, resolves: 300 }];
    await rig.evaluate(100, episodes);
    await evaluateUntil(rig, 200, [DISK], Infinity);
    await rig.evaluate(400, episodes);
    expect(rig.changes).toEqual(['22 firing Disk,eu', '22 firing Disk,us', '302 resolved Disk,us']);
  });

  test('and returns while no instance runs has its alert resolved', async () => {
    const rig = rigWithSilence(310);
    await rig.evaluate(300, []);
    rig.kill();
    await rig.run(320);
    rig.start();
    await rig.evaluate(330, []);
    expect(rig.changes).toEqual([`220 firing ${SILENT}`, `321 resolved ${SILENT}`]);
    expect(JSON.stringify(rig.posts.map(({ alert }) => alert.labels))).not.toContain('"us"');
  });

  test('does not revive an alert that had resolved before, at a restart', async () => {
    const rig = rigWithSilence();
    await rig.evaluate(150, [{ ...DISK, resolves: 110 }]);
    rig.start();
    await rig.evaluate(200, [{ ...DISK, resolves: 110 }]);
    expect(rig.changes).toEqual(['22 firing Disk,eu', '112 resolved Disk,eu']);
  });
});

describe('no cluster is called silent', () => {
  test('unless dedup says so', async () => {
    const rig = rigWithSilence();
    rig.isDedupAway = true;
    await rig.evaluate(600, []);
    expect(rig.changes).toEqual([]);
  });

  test('if the alert is turned off', async () => {
    const rig = rigWithSilence(Infinity, { silent_cluster: { after: '0s' } });
    await rig.evaluate(600, []);
    expect(rig.changes).toEqual([]);
  });
});

describe('while the log is full', () => {
  test('the dead man’s switch ends although rules go on, and no cluster gets the blame', async () => {
    const rig = rigWithSilence(630);
    await rig.evaluate(100, [DISK, WATCHDOG]);
    rig.isLogFull = true;
    await rig.evaluate(600, [DISK, WATCHDOG]);
    rig.isLogFull = false;
    await rig.evaluate(800, [DISK, WATCHDOG]);
    expect(rig.changes.slice(2)).toEqual(['322 expired Watchdog,eu', '601 firing Watchdog,eu']);
  });

  test('a cluster that was silent before stays so', async () => {
    const rig = rigWithSilence();
    await rig.run(300);
    rig.isLogFull = true;
    await rig.run(900);
    expect(rig.changes).toEqual([`220 firing ${SILENT}`]);
  });
});
