import { describe, expect, test } from '@jest/globals';

import type { ClusterState } from '../../src/election/cluster-state.ts';
import { ElectionTable } from '../../src/election/election-table.ts';
import type { ReplicaLife } from '../../src/election/replica-life.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { elections, recordsOf, type Sender, START_MS } from './senders.ts';
import { restored } from './stored.ts';

/** Returns the state after some seconds, which has to come back unchanged from `clusters`. */
function stateAfter(senders: readonly Sender[], seconds: number, maxReplicas = 16): ClusterState {
  const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, maxReplicas });
  elections(table, recordsOf(senders, seconds));
  table.advance(START_MS + seconds * 1000);
  const state = table.get('user/c');
  if (state === undefined) throw new Error('the cluster is unknown');
  expect(restored(state).replicas).toEqual(state.replicas);
  return state;
}

const names = (lives: readonly ReplicaLife[]): string => lives.map(({ replica }) => replica).join(' ');
const sender = (replica: string, from: number, until = Infinity): Sender => ({ replica, every: 15, from, until });

describe('the replicas of a cluster', () => {
  test('a dead standby keeps its slot until another needs it', () => {
    const senders = [sender('a', 0), sender('b', 5, 60), sender('c', 1900)];
    expect([1900, 2000].map((seconds) => names(stateAfter(senders, seconds, 2).replicas.all))).toEqual(['a b', 'a c']);
  });

  test('a backlog frees the slot of a standby that had ended by the time of its samples', () => {
    const senders = [sender('a', 0), sender('b', 5, 60), sender('c', 120)];
    const table = new ElectionTable({ ...DEFAULT_ELECTION_SETTINGS, maxReplicas: 2 });
    const relayed = [...recordsOf(senders, 300)].map((record) => ({ ...record, timestampMs: START_MS + 3_600_000 }));
    elections(table, relayed);
    expect(names(table.get('user/c')?.replicas.all ?? [])).toBe('a c');
  });

  test('pods with new names at each restart never keep a live one from being elected', () => {
    const restarts = Array.from({ length: 60 }, (_, at) => sender(`pod-${at}`, at, at + 1));
    expect(stateAfter([...restarts, sender('live', 60)], 150)).toMatchObject({ replica: 'live' });
  });

  test('a vacancy forgets the replicas', () => {
    const pair = [sender('a', 0, 300), sender('b', 5, 300)];
    expect(stateAfter(pair, 2400)).toMatchObject({ kind: 'vacant', replicas: { all: [] } });
    expect(stateAfter([...pair, sender('a', 2400)], 2401).replicas.all).toMatchObject([{ replica: 'a', pausesMs: [] }]);
  });
});
