import { afterEach, describe, expect, test } from '@jest/globals';
import { Rig } from '@tandem/notifier/test/rig';
import { Heirs } from '@tandem/rules/alerts';
import { primaryPartitionOf } from '@tandem/rules/groups';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from '../pipeline.ts';
import { feed, minuteOf, snapshotsIn } from './alerting-pipeline.ts';

const BUSY = { alert: 'Busy', expr: 'load > 0', labels: { team: 'a' } };
const SLOW = { alert: 'Slow', expr: 'load > 0', for: '7m' };
const SOON = { alert: 'Soon', expr: 'load > 0', for: '2m' };
const SUM = { record: 'load:sum', expr: 'sum(load)' };
const STEADY = { name: 'steady', rules: [{ record: 'load:max', expr: 'max(load)' }] };
const EDITED_AT = 3;
const CALM_AT = 10;
const ON_TIME = ['1 firing Busy,c,a', '10 resolved Busy,c,a', '10 resolved Slow,c', '8 firing Slow,c'];
const ENDED = ['10 Busy firing', '10 Slow firing', '8 Slow pending'];

type Group = Readonly<Record<string, unknown>>;
const group = (name: string, ...rules: readonly object[]): Group => ({ name, rules });
const HOSTS = group('hosts', BUSY, SLOW, SUM);

const primaryOf = (name: string): number =>
  primaryPartitionOf(planOf({ groups: [group(name, BUSY)] })[0] ?? {}, PARTITIONS);
const NEAR = Array.from('abcdefghij').find((name) => primaryOf(name) === primaryOf('hosts')) ?? '';
const FAR = Array.from('abcdefghij').find((name) => primaryOf(name) !== primaryOf('hosts')) ?? '';

/** Rules and a notifier on a host that is loaded until it calms down. The group `each` runs for each cluster. */
class Installation extends Pipeline {
  readonly rig = new Rig();
  readonly #seen = new Set<string>();

  constructor(groups: readonly Group[]) {
    super({ groups: [] });
    this.change(groups);
    this.rig.second = START_MS / 1000;
  }

  override change(groups: readonly Group[]): void {
    const planned = planOf({ groups: [STEADY, ...groups] }, undefined, 'each');
    this.groups = planned;
    this.rig.heirs = new Heirs(planned);
    this.rig.isConfigured = (_, name) => planned.some((each) => each.group.name === name);
  }

  async restart(): Promise<void> {
    await this.endInstance('killed');
    await this.startInstance();
  }

  /** Sources look for other rules at each tick of their own. */
  async reloadAndWait(): Promise<void> {
    const checks = this.idleChecks;
    this.reload();
    await until(() => this.idleChecks > checks + 10 * PARTITIONS, { what: 'the sources', intervalMs: 5 });
  }

  async runMinute(minute: number): Promise<void> {
    const timeMs = START_MS + minute * MINUTE;
    const load = [{ __name__: 'load', cluster: 'c' }, Number(minute < CALM_AT)] as const;
    await feed(this, minute, { default: [load, [{ __name__: 'up', cluster: 'c' }, 1]] });
    const isRecorded = async (): Promise<boolean> =>
      (await this.progress()).every((groups) => Math.max(...groups.values()) === timeMs);
    if (minute > 0) await this.untilInRollups(`minute ${minute}`, isRecorded);
    if (minute > 0 && (minute < EDITED_AT || minute > EDITED_AT + 3)) await this.untilRecorded(timeMs);
    for (const snapshot of snapshotsIn(this)) {
      const text = JSON.stringify(snapshot);
      if (!this.#seen.has(text)) this.rig.write(snapshot, snapshot.partition);
      this.#seen.add(text);
    }
    await this.rig.run(timeMs / 1000 + 60);
  }

  /** What the receiver has heard, as `minute state labels`. */
  get heard(): readonly string[] {
    const inMinutes = (second: string): string => String(minuteOf(Number(second) * 1000));
    return this.rig.changes.map((change) => change.replace(/^\d+/u, inMinutes)).toSorted();
  }

  /** The minute of each value of a metric. */
  minutesOf(metric: string): readonly number[] {
    return [...this.recorded()]
      .filter(([key]) => key.includes(` ${metric} `))
      .flatMap(([key, values]) => values.filter((value) => value !== 'stale').map(() => Number.parseFloat(key)))
      .toSorted((a, b) => a - b);
  }

  /** The stale markers of `ALERTS`, as `minute name state`. */
  get ended(): readonly string[] {
    return [...this.recorded()]
      .filter(([key, values]) => key.includes(' ALERTS ') && values.includes('stale'))
      .map(([key]) => key.split(' '))
      .map(([minute, , , , name, , state]) => `${Math.round(Number(minute))} ${name} ${state}`)
      .toSorted();
  }
}

let tandem: Installation;
afterEach(() => tandem.endAll());

type How = 'reload' | 'restart';

async function runWith(how: How, before: readonly Group[], ...edits: readonly (readonly Group[])[]): Promise<void> {
  tandem = new Installation(before);
  await tandem.startInstance();
  for (let minute = 0; minute <= CALM_AT; minute++) {
    const edit = edits[minute - EDITED_AT];
    if (edit !== undefined) {
      tandem.change(edit);
      if (how === 'restart') await tandem.restart();
      else await tandem.reloadAndWait();
    }
    await tandem.runMinute(minute);
  }
}

test('a removed group stops as early as the changes of a rule set begin', async () => {
  tandem = new Installation([group('hosts', SUM), group(FAR, BUSY)]);
  await tandem.startInstance();
  for (let minute = 0; minute < EDITED_AT; minute++) await tandem.runMinute(minute);
  tandem.change([group(FAR, BUSY, SUM)]);
  tandem.groups = tandem.groups.map((planned) => ({ ...planned, headStartMs: 10_000 }));
  await tandem.reloadAndWait();
  for (let minute = EDITED_AT; minute <= 7; minute++) await tandem.runMinute(minute);
  expect(tandem.minutesOf(SUM.record)).toEqual([1, 2, 3, 4, 5, 6, 7]);
});

describe.each<How>(['reload', 'restart'])('at a %s', (how) => {
  const TEMPLATED = { team: '{{ "a" }}' };

  test.each<[string, readonly Group[], ...(readonly Group[])[]]>([
    ['a group is renamed', [HOSTS], [{ ...HOSTS, name: NEAR }]],
    ['a renamed group gets another primary', [HOSTS], [{ ...HOSTS, name: FAR }]],
    ['a rename is taken back', [HOSTS], [{ ...HOSTS, name: FAR }], [HOSTS]],
    [
      'a name comes back for another group before its rename has begun',
      [group('hosts', BUSY, SUM), group(NEAR, SLOW)],
      [group(FAR, BUSY, SUM), group('each', SLOW)],
      [group(FAR, BUSY, SUM), group('hosts', SLOW)],
    ],
    ['a group is split', [HOSTS], [group('hosts', SUM), group(NEAR, BUSY), group(FAR, SLOW)]],
    ['groups are merged', [group(NEAR, BUSY), group(FAR, SLOW)], [HOSTS]],
    ['groups swap rules', [group(NEAR, BUSY), group(FAR, SLOW)], [group(NEAR, SLOW), group(FAR, BUSY)]],
    ['a group comes to run for each cluster', [HOSTS], [{ ...HOSTS, name: 'each' }]],
    ['a group ceases to run for each cluster', [{ ...HOSTS, name: 'each' }], [HOSTS]],
    ['a rule is edited as it moves', [HOSTS], [group('hosts', SLOW), group(FAR, { ...BUSY, expr: 'load >= 1' })]],
    [
      'labels are spelt in another way',
      [HOSTS],
      [group('hosts', { ...BUSY, labels: TEMPLATED }, { ...SLOW, labels: { cluster: 'c' } })],
    ],
  ])('alerts page once and on time if %s', async (_, before, ...edits) => {
    await runWith(how, before, ...edits);
    expect(tandem.heard).toEqual(ON_TIME);
    expect(tandem.ended).toEqual(ENDED);
  });

  const narrowed = (matcher: string): readonly object[] =>
    [BUSY, SLOW].map((rule) => ({ ...rule, expr: `load{${matcher}} > 0` }));
  const WITH = narrowed('cluster="c"');
  const WITHOUT = narrowed('cluster!="c"');

  test.each<[string, readonly Group[]]>([
    ['within their group', [group('hosts', ...WITHOUT, ...WITH)]],
    ['within a new group', [group(FAR, ...WITHOUT, ...WITH)]],
    ['between their group and a new one', [group('hosts', ...WITHOUT), group(FAR, ...WITH)]],
    ['and stay in their group', [group('hosts', ...WITH), group(FAR, ...WITHOUT)]],
    ['between new groups', [group(FAR, ...WITHOUT), group('each', ...WITH)]],
  ])('alerts go on if their rules are divided by selectors %s', async (_, edit) => {
    await runWith(how, [HOSTS], edit);
    expect(tandem.heard).toEqual(ON_TIME);
    expect(tandem.ended).toEqual(ENDED);
  });

  const kept = (matcher: string): object => ({ ...BUSY, expr: `load{${matcher}} > 0`, keep_firing_for: '3m' });

  test.each([
    ['goes on in the other group', 'cluster="c"', []],
    ['keeps firing for that time if no part yields it', 'cluster="d"', [expect.stringMatching(/^([6-9]|10) /u)]],
  ])('an alert whose rule has keep_firing_for and is divided %s', async (_, matcher, ends) => {
    await runWith(how, [group('hosts', kept(''))], [group('hosts', kept('cluster!="c"')), group(FAR, kept(matcher))]);
    expect(tandem.heard.filter((change) => change !== '1 firing Busy,c,a')).toEqual(ends);
    expect(tandem.ended).toEqual(ends);
  });

  test('an alert resolves if no part of its divided rule yields it', async () => {
    await runWith(how, [HOSTS], [group('hosts', ...WITHOUT), group(FAR, ...narrowed('cluster="d"'))]);
    expect(tandem.heard).toEqual(['1 firing Busy,c,a', expect.stringMatching(/^[3-7] resolved/u)]);
    expect(tandem.ended).toEqual([expect.stringMatching(/Busy firing/u), expect.stringMatching(/Slow pending/u)]);
  });

  const READER = { name: 'reader', interval: '30s', rules: [{ alert: 'High', expr: 'load:sum > 0' }] };

  test.each<[string, readonly Group[]]>([
    ['to a new group', [READER, group('hosts', BUSY), group(FAR, SUM)]],
    ['out of a group that is removed', [READER, group('other', BUSY, SUM)]],
  ])('an alert goes on if the rule that it reads moves %s', async (_, edit) => {
    await runWith(how, [READER, group('hosts', SUM), group('other', BUSY)], edit);
    expect(tandem.heard.filter((change) => change.endsWith('High'))).toEqual([expect.stringMatching(/firing/u)]);
  });

  test.each<[string, readonly Group[]]>([
    ['into a running group', [group(FAR, BUSY, SUM, SOON)]],
    ['into two new groups', [group(FAR, BUSY), group(NEAR, SUM), group('each', SOON)]],
  ])('rules do not pause if those of a removed group move %s', async (_, edit) => {
    await runWith(how, [group('hosts', SUM, SOON), group(FAR, BUSY)], edit);
    expect(tandem.minutesOf(SUM.record)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
    expect(tandem.ended).toContain('3 Soon pending');
    expect(tandem.isChanging).toBe(false);
  });

  test('a rule does not pause if it moves on before its new group has begun', async () => {
    await runWith(how, [HOSTS], [group('hosts', BUSY), group(FAR, SUM)], [group('hosts', SUM)]);
    expect(tandem.minutesOf(SUM.record)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test('the series that a changed group no longer records end once, and no others', async () => {
    const rules = [{ record: 'dropped', expr: 'load' }, SUM, { record: 'kept', expr: 'load' }];
    await runWith(how, [{ name: 'hosts', rules }], [group('hosts', SUM, { record: 'kept', expr: 'load * 2' })]);
    const markers = [...tandem.recorded()].flatMap(([key, values]) =>
      values.filter((v) => v === 'stale').map(() => key),
    );
    expect(markers).toEqual([expect.stringMatching(/^[3-6] __name__ dropped/u)]);
  });

  test.each([
    ['is removed', [group(FAR, SLOW)]],
    ['gives it other labels', [group(FAR, SLOW, { ...BUSY, labels: { team: 'b' } })]],
    ['no longer yields it', [group(FAR, SLOW, { ...BUSY, expr: 'load > 5' })]],
  ])('an alert of a renamed group resolves if its rule %s', async (_, edit) => {
    await runWith(how, [HOSTS], edit);
    expect(tandem.heard.filter((change) => change.endsWith('Busy,c,a'))).toEqual([
      '1 firing Busy,c,a',
      expect.stringMatching(/^[3-7] resolved/u),
    ]);
    expect(tandem.ended).toContainEqual(expect.stringMatching(/^[3-7] Busy firing/u));
  });

  test('an alert of a removed group resolves although another group has a rule of its name', async () => {
    const other = group(FAR, { ...BUSY, expr: 'load > 5' });
    await runWith(how, [group('hosts', BUSY), other], [other]);
    expect(tandem.heard).toEqual(['1 firing Busy,c,a', expect.stringMatching(/^[34] resolved/u)]);
  });
});
