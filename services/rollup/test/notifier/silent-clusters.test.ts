import { describe, expect, test } from '@jest/globals';

import { type Episode, Rig } from './rig.ts';

const SILENT = 'TandemClusterSilent,eu,critical';
/** Its series end five minutes after the last sample. */
const DISK: Episode = { name: 'Disk', labels: { cluster: 'eu' }, fires: 20, resolves: 400 };

/** The cluster eu is silent from second 100, and us never. */
function rigWithSilence(until = Infinity, alerting: object = {}): Rig {
  const rig = new Rig(alerting);
  rig.heard.set('eu', () => (rig.second < until ? Math.min(100, rig.second) : rig.second));
  rig.heard.set('us', () => rig.second - 15);
  return rig;
}

describe('a cluster that stops sending', () => {
  test('has one alert, and its own are held for the stated time, also through restarts', async () => {
    const rig = rigWithSilence(Infinity, { silent_cluster: { hold: '30m' } });
    const episodes = [DISK, { ...DISK, labels: { cluster: 'us' } }, { name: 'Global', fires: 20, resolves: 400 }];
    for (const second of [300, 500, 1600, 2300, 2500]) {
      await rig.evaluate(second, episodes);
      rig.start();
    }
    expect(rig.changes.slice(3)).toEqual([
      `221 firing ${SILENT}`,
      '402 resolved Disk,us',
      '402 resolved Global',
      '2202 resolved Disk,eu',
    ]);
  });

  test('loses its dead man’s switch', async () => {
    const rig = rigWithSilence();
    await rig.evaluate(500, [{ ...DISK, name: 'Watchdog', expression: 'vector(1)' }]);
    expect(rig.changes.at(-1)).toBe('402 resolved Watchdog,eu');
  });

  test('holds the alerts without a cluster if no other cluster sends', async () => {
    const rig = rigWithSilence();
    rig.heard.delete('us');
    await rig.evaluate(1000, [{ name: 'Global', fires: 20, resolves: 400 }]);
    expect(rig.changes).toEqual(['22 firing Global', `221 firing ${SILENT}`]);
  });

  test.each<[string, readonly Episode[], readonly string[]]>([
    ['resolves what is over', [DISK], ['662 resolved Disk,eu']],
    ['does not page again for what goes on', [DISK, { ...DISK, active: 620, fires: 900, resolves: 5000 }], []],
  ])('and returns %s', async (_, episodes, expected) => {
    const rig = rigWithSilence(600);
    await rig.evaluate(1200, episodes);
    expect(rig.changes.slice(2)).toEqual([`600 resolved ${SILENT}`, ...expected]);
  });

  test('keeps an alert that its silence has caused, and ends it once it returns', async () => {
    const rig = rigWithSilence(600);
    await rig.evaluate(700, [{ name: 'Absent', labels: { cluster: 'eu' }, fires: 160, resolves: 400 }]);
    expect(rig.changes.filter((change) => change.includes('Absent'))).toEqual([
      '162 firing Absent,eu',
      '600 resolved Absent,eu',
    ]);
  });

  test('and returns while no instance runs has its alert resolved', async () => {
    const rig = rigWithSilence(310);
    await rig.evaluate(300, []);
    rig.kill();
    await rig.run(320);
    rig.start();
    await rig.evaluate(330, []);
    expect(rig.changes).toEqual([`221 firing ${SILENT}`, `321 resolved ${SILENT}`]);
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
  test('while its samples may be waiting for dedup', async () => {
    const rig = rigWithSilence();
    rig.isDedupBehind = true;
    await rig.evaluate(600, []);
    expect(rig.changes).toEqual([]);
  });

  test('because Tandem itself was down', async () => {
    const rig = rigWithSilence(1030);
    await rig.evaluate(100, []);
    rig.kill();
    await rig.run(1000);
    rig.start();
    await rig.run(1300);
    expect(rig.changes).toEqual([]);
  });

  test('if the alert is turned off', async () => {
    const rig = rigWithSilence(Infinity, { silent_cluster: { after: '0s' } });
    await rig.evaluate(600, []);
    expect(rig.changes).toEqual([]);
  });
});
