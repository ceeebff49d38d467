import { describe, expect, test } from '@jest/globals';

import { ClusterSilences } from '../../src/election/cluster-silences.ts';
import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionSettings } from '../../src/election/settings.ts';
import { elections, recordsOf, type Sender, START_MS } from './senders.ts';
import { restored } from './stored.ts';

const CLUSTER = { tenant: 'user', clusterId: 'user/c' };
const ANNOUNCE_MS = 20_000;
const NODE = 4;
const EXPORTER = 8;
const NO_UP = { up: (): readonly [number, number] => [0, 0] };

function runOf(target: number, { samples = 0 }: JudgedRecord): string {
  return `${target.toString(36)},${samples.toString(36)}`;
}

/** A small pair. */
function own(seconds: number, more: Partial<Sender> = {}, target = NODE): readonly JudgedRecord[] {
  const senders = ['a', 'b'].map((replica, from) => ({ replica, from, every: 15, samples: () => 3, ...more }));
  return recordsOf(senders, seconds).map((record) => ({ ...record, targets: runOf(target, record) }));
}

/** Far more samples than the pair has. */
function guests(seconds: number, replicas = ['a', 'b'], from = 5): readonly JudgedRecord[] {
  const senders = replicas.map((replica, at) => ({ replica, from: from + at, every: 15, ...NO_UP }));
  return recordsOf(senders, seconds).map((record) => ({ ...record, isGuest: true, targets: runOf(EXPORTER, record) }));
}

function inOrder(records: readonly JudgedRecord[]): readonly JudgedRecord[] {
  return records.toSorted((a, b) => a.timestampMs - b.timestampMs);
}

interface Outcome {
  readonly table: ElectionTable;
  /** The seconds at which the cluster was found silent or alive again, in turn. */
  readonly changes: readonly number[];
}

interface PlayOptions {
  readonly settings?: ElectionSettings;
  /** A new owner goes on from the stored state after every record. */
  readonly isTakenOver?: boolean;
}

function play(records: readonly JudgedRecord[], options: PlayOptions = {}): Outcome {
  const table = new ElectionTable(options.settings ?? DEFAULT_ELECTION_SETTINGS);
  const silences = new ClusterSilences();
  const changes: number[] = [];
  for (const record of inOrder(records)) {
    table.advance(record.timestampMs);
    const before = table.get(CLUSTER.clusterId);
    if (before !== undefined && silences.advance(record.timestampMs)) {
      silences.look(CLUSTER.clusterId, before, ANNOUNCE_MS);
      const isSilent = silences.of(CLUSTER.clusterId, before) !== undefined;
      if (isSilent !== (changes.length % 2 === 1)) changes.push((record.timestampMs - START_MS) / 1000);
    }
    const { state } = table.judge(record);
    if (state !== undefined && options.isTakenOver === true) table.restore({ ...CLUSTER, state: restored(state) });
  }
  return { table, changes };
}

function hasOnlyGuests({ table }: Outcome): boolean {
  return table.get(CLUSTER.clusterId)?.own === null;
}

describe.each([
  ['the same', ['a', 'b']],
  ['other', ['x', 'y']],
])('guests with %s replica names', (_names, replicas) => {
  test.each([
    ['with up', {}],
    ['without up', NO_UP],
  ])('do not hide the death of a small cluster %s, not even beyond the idle timeout', (_up, more) => {
    const records = [...own(600, more), ...guests(7200, replicas)];
    const { changes } = play(records);
    expect(changes).toHaveLength(1);
    expect(changes[0]).toBeGreaterThan(600);
    expect(changes[0]).toBeLessThan(660);
    expect(play(records, { isTakenOver: true }).changes).toEqual(changes);
  });

  test('do not make a slow cluster silent, once it has shown its pace', () => {
    const { changes } = play([...own(7200, { every: 300 }), ...guests(7200, replicas)]);
    expect(changes.filter((at) => at > 320)).toEqual([]);
    expect(changes.length % 2).toBe(0);
  });

  test('do not make a cluster silent that shrinks to one series', () => {
    const samples = (at: number): number => (at < 600 ? 5000 : 1);
    const up = (at: number): readonly [number, number] => [at < 600 ? 50 : 1, 0];
    expect(play([...own(3600, { samples, up }), ...guests(3600, replicas)]).changes).toEqual([]);
  });

  test('do not displace the elected replica of a small cluster', () => {
    const table = new ElectionTable(DEFAULT_ELECTION_SETTINGS);
    expect(elections(table, inOrder([...own(3600), ...guests(3600, replicas)]))).toEqual([[0, 'a', 'first-seen']]);
  });

  test('do not hide the return of the cluster', () => {
    const back = own(1500).filter(({ timestampMs }) => timestampMs >= START_MS + 1_200_000);
    expect(play([...own(600), ...back, ...guests(1500, replicas)]).changes).toEqual([expect.any(Number), 1205]);
  });

  test('let a dead cluster be retired, and not a live one', () => {
    const retire = ({ table }: Outcome): string => table.applyOperatorCommand(CLUSTER, { kind: 'retire' }).outcome;
    expect(retire(play([...own(900), ...guests(900, replicas)]))).toBe('not-silent');
    const dead = play([...own(600), ...guests(900, replicas)]);
    expect(retire(dead)).toBe('retired');
    elections(dead.table, guests(1200, replicas, 905));
    expect(hasOnlyGuests(dead)).toBe(true);
  });

  test('let a dead cluster be forgotten on time', () => {
    const settings = { ...DEFAULT_ELECTION_SETTINGS, forgetAfterMs: 7_200_000 };
    expect(hasOnlyGuests(play([...own(600), ...guests(7700, replicas)], { settings }))).toBe(false);
    expect(hasOnlyGuests(play([...own(600), ...guests(7900, replicas)], { settings }))).toBe(true);
  });
});

describe('a name whose up stops while other series go on', () => {
  const records = own(3600, { up: (at) => [at < 600 ? 1 : 0, 0] });
  const until = (seconds: number): readonly JudgedRecord[] =>
    records.filter(({ timestampMs }) => timestampMs < START_MS + seconds * 1000);

  test.each([false, true])('is silent after the slowest scrape (takeovers: %s)', (isTakenOver) => {
    const [silentAt, ...later] = play(records, { isTakenOver }).changes;
    expect([Math.floor((silentAt ?? 0) / 60), later]).toEqual([16, []]);
  });

  test('is a cluster without up once it has been retired', () => {
    const { table } = play(until(1200));
    expect(table.applyOperatorCommand(CLUSTER, { kind: 'retire' }).outcome).toBe('retired');
    elections(table, records.slice(until(1200).length));
    expect(table.applyOperatorCommand(CLUSTER, { kind: 'retire' }).outcome).toBe('not-silent');
  });
});

describe('a name that only an exporter uses', () => {
  test.each([false, true])('is no dead cluster if ingest recognised its guests late (takeovers: %s)', (isTakenOver) => {
    const outcome = play([...own(300, NO_UP, EXPORTER), ...guests(900, ['a', 'b'], 300)], { isTakenOver });
    expect(outcome.changes).toEqual([]);
    expect(hasOnlyGuests(outcome)).toBe(true);
  });
});

describe('with a limit of two clusters', () => {
  /** A name that ends in `?` comes with guests. Returns the names whose samples are dropped. */
  function dropped(names: string): readonly string[] {
    const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, maxClusters: 2 });
    table.advance(START_MS + 10_000);
    return names.split(' ').filter((name) => {
      const first = (name.endsWith('?') ? guests(10) : own(10)).slice(0, 1);
      return first.some((record) => table.judge({ ...record, clusterId: `user/${name[0]}` }).verdict === 'drop');
    });
  }

  test.each([
    ['guests leave both places to senders', 'x? y? a b c', ['c']],
    ['senders leave room for any number of guests', 'a b x? y? z?', []],
    ['a name of guests takes a place once it has a sender', 'x? x a b', ['b']],
    ['a sender gets no third place under a name of guests', 'a b x? x x?', ['x']],
  ])('%s', (_, names, expected) => {
    expect(dropped(names)).toEqual(expected);
  });
});
