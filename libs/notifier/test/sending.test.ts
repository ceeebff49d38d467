import { describe, expect, test } from '@jest/globals';

import { type Episode, Rig, settingsOf, snapshotAt } from './rig.ts';

const LASTING: Episode = { name: 'Lasting', fires: 20 };

describe('in normal running', () => {
  test('an alert is sent when it fires, each minute, when it resolves, and for 15 minutes more', async () => {
    const rig = new Rig();
    await rig.evaluate(1500, [{ name: 'A', active: 10, fires: 30, resolves: 160 }]);
    const sent = rig.posts.map(({ second, alert }) => [second, alert.startsAtMs / 1000, alert.endsAtMs / 1000]);
    expect(sent).toEqual([
      ...[32, 92, 152].map((second) => [second, 30, second + 240]),
      ...Array.from({ length: 15 }, (_, minute) => [162 + minute * 60, 30, 160]),
    ]);
    expect(rig.posts[0]?.alert.generatorUrl).toMatch(
      /^http:\/\/tandem\/#\/rules\/why\?alert=A&id=[\da-f]{16}&tenant=\w+&at=\d{4}-/u,
    );
  });

  test('a resolution is not repeated once the alert is pending again', async () => {
    const rig = new Rig();
    await rig.evaluate(400, [
      { name: 'A', fires: 10, resolves: 20 },
      { name: 'A', active: 50, fires: 900 },
    ]);
    expect(rig.posts.map(({ second }) => second)).toEqual([12, 22]);
  });

  test('an alert that fired and resolved between two rounds is sent as both', async () => {
    const rig = new Rig();
    const short = [{ name: 'Short', fires: 11, resolves: 13 }];
    await rig.run(30, (second) => {
      if (second % 5 !== 0) return;
      for (let at = second - 5; at < second; at++) rig.write(snapshotAt(at, short, { intervalMs: 1000 }));
    });
    expect(rig.changes).toEqual(['15 firing Short', '17 resolved Short']);
  });

  test.each([75, 195])('evaluations that always come after %d s are sent at once', async (delay) => {
    const rig = new Rig();
    await rig.evaluate(1000, [{ name: 'A', fires: 300, resolves: 310 }], delay);
    expect(rig.changes).toEqual([`${300 + delay} firing A`, `${310 + delay} resolved A`]);
  });

  test('a group that moves to another partition is followed, also by the next process', async () => {
    const rig = new Rig();
    const episodes = [{ name: 'A', fires: 10, resolves: 60 }];
    await rig.evaluate(35, episodes);
    await rig.run(65, (second) => {
      if (second % 10 === 2) rig.write(snapshotAt(second - 2, episodes), 1);
    });
    rig.start();
    await rig.run(200);
    expect(rig.changes).toEqual(['12 firing A', '62 resolved A']);
  });

  test('the first snapshot after a change of layout ends the alerts that have resolved meanwhile', async () => {
    const rig = new Rig();
    await rig.run(45);
    await rig.evaluate(60, [{ name: 'A', fires: 10, resolves: 40 }]);
    expect(rig.posts).toMatchObject([{ second: 52, alert: { startsAtMs: 10_000, endsAtMs: 40_000 } }]);
  });

  test('a rule over its limit does not resolve its alerts', async () => {
    const rig = new Rig();
    await rig.evaluate(30, [LASTING]);
    await rig.run(600, (second) => {
      const snapshot = snapshotAt(second - 2, [LASTING]);
      const rules = snapshot.rules.map((rule) => ({ ...rule, error: 'exceeded limit', alerts: [] }));
      if (second % 10 === 2) rig.write({ ...snapshot, rules });
    });
    await rig.evaluate(610, []);
    expect(rig.changes).toEqual(['22 firing Lasting', '602 resolved Lasting']);
  });
});

describe('labels', () => {
  test('keep tenants apart, whatever their series claim', async () => {
    const rig = new Rig();
    await rig.run(1, () => {
      rig.write(
        snapshotAt(0, [
          { name: 'A', fires: 0 },
          { name: 'B', fires: 0, labels: { tandem_tenant: 'one' } },
        ]),
      );
      rig.write(snapshotAt(0, [{ name: 'A', fires: 0, labels: { tandem_tenant: 'two' } }], { tenant: 'one' }));
    });
    expect(rig.changes).toEqual(['1 firing A', '1 firing B,default', '1 firing A,one']);
  });

  test('are completed and relabeled, and an alert made of several fires while any does', async () => {
    const rig = new Rig({
      external_labels: { region: 'eu', zone: 'other' },
      alert_relabel_configs: [
        { action: 'labeldrop', regex: 'instance' },
        { action: 'drop', source_labels: ['alertname', 'region'], regex: 'Noisy;eu' },
      ],
    });
    await rig.evaluate(100, [
      { name: 'A', labels: { instance: '1', zone: 'own' }, fires: 10, resolves: 30 },
      { name: 'A', labels: { instance: '2', zone: 'own' }, fires: 20, resolves: 60 },
      { name: 'Noisy', fires: 10 },
    ]);
    expect(rig.changes).toEqual(['12 firing A,eu,own', '62 resolved A,eu,own']);
  });

  test('that a reload changes end the alert under its old ones', async () => {
    const rig = new Rig();
    await rig.evaluate(30, [LASTING]);
    rig.settings = settingsOf({ external_labels: { region: 'eu' } });
    await rig.evaluate(40, [LASTING]);
    expect(rig.changes).toEqual(['22 firing Lasting', '31 firing Lasting,eu', '31 resolved Lasting']);
  });
});

describe('a destination that is down', () => {
  test('gets the present state when it returns, and what it has missed is counted', async () => {
    const rig = new Rig();
    const episodes = [
      { name: 'Ends', fires: 10, resolves: 60 },
      { name: 'Over', fires: 40, resolves: 50 },
      { name: 'New', fires: 70 },
    ];
    await rig.evaluate(30, episodes);
    rig.isDown = true;
    await rig.evaluate(200, episodes);
    rig.isDown = false;
    await rig.evaluate(300, episodes);
    expect(rig.changes).toEqual(['12 firing Ends', '201 firing New', '201 resolved Ends']);
    expect(rig.counts).toEqual({ over: 1 });
  });

  test('is not paged for an alert that ended just before it returns', async () => {
    const rig = new Rig();
    const episodes = [{ name: 'Over', fires: 10, resolves: 30 }];
    rig.isDown = true;
    await rig.evaluate(31, episodes);
    rig.isDown = false;
    await rig.evaluate(200, episodes);
    expect([rig.changes, rig.counts]).toEqual([[], { over: 1 }]);
  });
});

describe('evaluations that stop', () => {
  test('keep firing alerts alive for the tolerance, but not a dead man’s switch', async () => {
    const rig = new Rig({ outage_tolerance: '20m' });
    await rig.evaluate(30, [LASTING, { name: 'Watchdog', fires: 20, expression: 'vector(1)' }]);
    await rig.run(700);
    rig.start();
    await rig.run(2000);
    expect(rig.changes.slice(2)).toEqual(['262 expired Watchdog', '1421 expired Lasting']);
  });

  test('for a group that is no longer configured resolve its alerts', async () => {
    const rig = new Rig();
    await rig.evaluate(30, [LASTING]);
    rig.isConfigured = () => false;
    rig.start();
    await rig.run(100);
    expect(rig.changes).toEqual(['22 firing Lasting', '43 resolved Lasting']);
  });

  test('and go on later than before are sent once they keep pace', async () => {
    const rig = new Rig();
    const episodes = [{ name: 'A', fires: 40 }];
    await rig.evaluate(35, episodes);
    await rig.run(155);
    await rig.evaluate(300, episodes, 122);
    expect(rig.changes).toEqual(['177 firing A']);
  });

  const lagging = async (episodes: readonly Episode[]): Promise<Rig> => {
    const rig = new Rig();
    await rig.evaluate(35, episodes);
    await rig.run(155);
    await rig.evaluate(205, episodes, 122);
    return rig;
  };

  test('and keep lagging page even for an alert of one evaluation', async () => {
    const episodes = [{ name: 'A', fires: 100, resolves: 110 }];
    const rig = await lagging(episodes);
    await rig.evaluate(300, episodes, 122);
    expect(rig.changes).toEqual(['223 firing A', '233 resolved A']);
  });

  test.each([3, 100])('and lag, and then make up %d a second, page only for what still fires', async (perSecond) => {
    const episodes = [
      { name: 'Over', fires: 90, resolves: 150 },
      { name: 'New', fires: 100 },
    ];
    const rig = await lagging(episodes);
    await rig.catchUp(90, episodes, perSecond);
    expect([rig.changes, rig.counts]).toEqual([[`${rig.second} firing New`], { missed: 1 }]);
  });
});

test.each([
  ['pages for what fired meanwhile, if it was only for a series', 0, ['firing Brief', 'resolved Brief']],
  ['is a catch-up if the results then took long', 30, []],
])('a wait of a minute %s', async (_, seconds, expected) => {
  const episodes = [{ name: 'Brief', fires: 40, resolves: 70 }];
  const rig = new Rig();
  await rig.evaluate(35, episodes);
  await rig.run(100);
  for (let at = 40; at < 100; at += 10) rig.write(snapshotAt(at, episodes, { dueAtMs: (100 - seconds) * 1000 }));
  await rig.evaluate(130, episodes);
  expect(rig.changes.map((change) => change.replace(/^\d+ /u, ''))).toEqual(expected);
});

describe('after an outage', () => {
  const episodes: readonly Episode[] = [
    LASTING,
    { name: 'Ends', fires: 20, resolves: 50 },
    { name: 'Over', fires: 40, resolves: 70 },
    { name: 'Flaps', fires: 20, resolves: 40 },
    { name: 'Flaps', fires: 60 },
    { name: 'New', fires: 50 },
  ];
  const outage = async (rig: Rig, until: number): Promise<void> => {
    await rig.evaluate(35, episodes);
    rig.changes.length = 0;
    rig.kill();
    await rig.run(until);
    rig.start();
    await rig.run(until + 5);
  };
  const withoutTimes = ({ changes }: Rig): string[] => changes.map((change) => change.replace(/^\d+ /u, ''));

  test.each([
    [100, false],
    [1800, true],
  ])('until second %d nobody is paged for what is over, and nothing resolves by accident', async (until, survives) => {
    const rig = new Rig();
    rig.config = { ...rig.config, survive_outages: survives };
    rig.start();
    await outage(rig, until);
    await rig.catchUp(40, episodes);
    await rig.evaluate(until + 400, episodes);
    expect(withoutTimes(rig)).toEqual(['firing New', 'resolved Ends']);
    expect(rig.counts).toEqual({ missed: 1 });
  });

  test('alerts that have expired meanwhile page again only if they still fire', async () => {
    const rig = new Rig();
    await outage(rig, 1000);
    rig.changes.length = 0;
    await rig.catchUp(40, episodes);
    await rig.evaluate(1200, episodes);
    expect(withoutTimes(rig)).toEqual(['firing Lasting', 'firing Flaps', 'firing New']);
  });

  test('a single late evaluation is not taken for the present while the rest is on its way', async () => {
    const rig = new Rig();
    await outage(rig, 150);
    rig.write(snapshotAt(40, episodes));
    await rig.run(173);
    await rig.catchUp(50, episodes);
    expect(withoutTimes(rig)).toEqual(['firing New', 'resolved Ends']);
  });

  test('a catch-up that stalls or is killed is not taken for the present', async () => {
    const rig = new Rig();
    await outage(rig, 150);
    rig.write(snapshotAt(40, episodes));
    rig.write(snapshotAt(50, episodes));
    await rig.run(157);
    rig.kill();
    await rig.run(200);
    rig.start();
    await rig.run(260);
    await rig.catchUp(60, episodes);
    expect(withoutTimes(rig)).toEqual(['firing New', 'resolved Ends']);
  });
});
