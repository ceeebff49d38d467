import { describe, expect, test } from '@jest/globals';

import type { ClusterState } from '../../src/election/cluster-state.ts';
import { ElectionTable } from '../../src/election/election-table.ts';
import type { ReplicaLife } from '../../src/election/replica-life.ts';
import { Replicas } from '../../src/election/replicas.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { elections, recordsOf, type Sender, START_MS } from './senders.ts';

/** Returns the state after some seconds. */
function stateAfter(senders: readonly Sender[], seconds: number, maxReplicas = 16): ClusterState {
  const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, maxReplicas });
  elections(table, recordsOf(senders, seconds));
  table.advance(START_MS + seconds * 1000);
  const state = table.get('user/c');
  if (state === undefined) throw new Error('the cluster is unknown');
  return state;
}

const names = (lives: readonly ReplicaLife[]): string => lives.map(({ replica }) => replica).join(' ');
const sender = (replica: string, from: number, until = Infinity): Sender => ({ replica, every: 15, from, until });

describe('the replicas of a cluster', () => {
  test.each([
    [1800, 'a b'],
    [1900, 'a'],
  ])('a dead standby keeps its slot, and after %i s the merge waits for: %s', (seconds, present) => {
    const { replicas } = stateAfter([sender('a', 0), sender('b', 5, 60)], seconds);
    expect([names(replicas.slotted), names(replicas.present)]).toEqual(['a b', present]);
  });

  test('the merge still waits for the backlog of an evicted standby, until that is gone', () => {
    const senders = [sender('a', 0), sender('b', 5, 60), sender('c', 120)];
    const { replicas } = stateAfter(senders, 300, 2);
    expect([names(replicas.slotted), names(replicas.present)]).toEqual(['a c', 'a b c']);
    expect(names(stateAfter(senders, 1900, 2).replicas.all)).toBe('a c');
  });

  test('a backlog frees the slot of a standby that had ended by the time of its samples', () => {
    const senders = [sender('a', 0), sender('b', 5, 60), sender('c', 120)];
    const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, maxReplicas: 2 });
    const relayed = [...recordsOf(senders, 300)].map((record) => ({ ...record, timestampMs: START_MS + 3_600_000 }));
    elections(table, relayed);
    expect(names(table.get('user/c')?.replicas.slotted ?? [])).toBe('a c');
  });

  test('pods with new names at each restart never keep a live one from being elected', () => {
    const restarts = Array.from({ length: 60 }, (_, at) => sender(`pod-${at}`, at, at + 1));
    expect(stateAfter([...restarts, sender('live', 60)], 150)).toMatchObject({ replica: 'live' });
  });

  test('a vacancy keeps how far each replica has come, and nothing else', () => {
    const pair = [sender('a', 0, 300), sender('b', 5, 300)];
    expect(stateAfter(pair, 2400)).toMatchObject({ kind: 'vacant', replicas: { slotted: [] } });
    const { replicas } = stateAfter([...pair, sender('a', 2400)], 2401);
    expect(names(replicas.slotted)).toBe('a');
    expect(replicas.present).toMatchObject([
      { replica: 'a', pausesMs: [] },
      { replica: 'b', reachedMs: START_MS + 289_000, silentMs: 15_000 },
    ]);
  });

  test('a shard keeps its 16 newest replicas', () => {
    const replicas = new Replicas();
    for (let at = 10; at < 50; at++)
      replicas.hear({ replica: `r${at}`, timestampMs: at, maxTimestampMs: at }, undefined);
    expect([replicas.all.length, replicas.all[0]?.replica]).toEqual([16, 'r34']);
  });
});
