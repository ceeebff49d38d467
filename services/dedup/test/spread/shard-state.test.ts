import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';

import {
  decideShard,
  DOUBT_MS,
  NEW_SHARD,
  type ShardInput,
  type ShardState,
  withoutDoubt,
} from '../../src/spread/shard-state.ts';

const following = (epoch: number, replica: string): ShardState => ({ kind: 'following', epoch, replica });
const waiting = (epoch: number, fromOffset?: number): ShardState => ({
  kind: 'waiting',
  epoch,
  ...(fromOffset === undefined ? {} : { fromOffset }),
});
const record = (replica: string, offset: number, followsHole = false): ShardInput => ({
  kind: 'record',
  replica,
  offset,
  timestampMs: 2000,
  followsHole,
});
const doubting = (epoch: number, replica: string, fromOffset: number): ShardState => ({
  kind: 'following',
  epoch,
  replica,
  doubt: { fromOffset, untilMs: 2000 + DOUBT_MS },
});
const barrier = (epoch: number, replica: string, previousReceivedAtMs?: number): ShardInput => ({
  kind: 'barrier',
  epoch,
  replica,
  electedAtMs: 1000,
  ...(previousReceivedAtMs === undefined ? {} : { previousReceivedAtMs }),
});
const end = (epoch: number): ShardInput => ({ kind: 'barrier', epoch, electedAtMs: 1000 });

describe('a shard', () => {
  test.each<[string, ShardState, ShardInput, object]>([
    [
      'stores the offset while it waits for its first barrier',
      NEW_SHARD,
      record('a', 7),
      { verdict: 'drop', reason: 'unelected', state: waiting(0, 7) },
    ],
    [
      'keeps the offset of the first waiting record',
      waiting(0, 7),
      record('b', 8),
      { verdict: 'drop', reason: 'unelected', state: waiting(0, 7) },
    ],
    [
      'applies its first barrier from the first waiting record',
      waiting(0, 7),
      barrier(1, 'a'),
      { verdict: 'follow', state: following(1, 'a'), fromOffset: 7 },
    ],
    [
      'applies a barrier with no waiting records',
      NEW_SHARD,
      barrier(3, 'a', 500),
      { verdict: 'follow', state: following(3, 'a') },
    ],
    [
      'accepts the replica it follows',
      following(1, 'a'),
      record('a', 9),
      { verdict: 'accept', state: following(1, 'a') },
    ],
    [
      'waits for the elector when its replica has lost scrapes',
      following(1, 'a'),
      record('a', 9, true),
      { verdict: 'drop', reason: 'unelected', state: doubting(1, 'a', 9) },
    ],
    [
      'ignores a standby’s lost scrapes',
      following(1, 'a'),
      record('b', 9, true),
      { verdict: 'drop', reason: 'standby', state: following(1, 'a') },
    ],
    [
      'defers its replica’s records while in doubt',
      doubting(1, 'a', 9),
      record('a', 12, true),
      { verdict: 'drop', reason: 'unelected', state: doubting(1, 'a', 9) },
    ],
    [
      'opens a seam for a replica elected while in doubt',
      doubting(1, 'a', 9),
      barrier(2, 'b', 500),
      { verdict: 'follow', state: following(2, 'b'), previous: { heardAtMs: 500, highMs: null } },
    ],
    [
      'keeps deferred records when its epoch ends',
      doubting(1, 'a', 9),
      end(1),
      { verdict: 'wait', state: waiting(1, 9) },
    ],
    [
      'drops a standby’s record',
      following(1, 'a'),
      record('b', 9),
      { verdict: 'drop', reason: 'standby', state: following(1, 'a') },
    ],
    [
      'opens a seam at the next epoch',
      following(1, 'a'),
      barrier(2, 'b', 500),
      { verdict: 'follow', state: following(2, 'b'), previous: { heardAtMs: 500, highMs: null } },
    ],
    [
      'opens a seam even if it missed the end of its epoch',
      following(1, 'a'),
      barrier(3, 'b'),
      { verdict: 'follow', state: following(3, 'b'), previous: { heardAtMs: 1000, highMs: null } },
    ],
    ['waits when its epoch ends', following(2, 'b'), end(2), { verdict: 'wait', state: waiting(2) }],
    [
      'keeps waiting records when an epoch it never followed ends',
      waiting(0, 7),
      end(2),
      { verdict: 'wait', state: waiting(2, 7) },
    ],
    [
      'ignores a barrier of its current epoch',
      following(2, 'b'),
      barrier(2, 'a'),
      { verdict: 'void', state: following(2, 'b') },
    ],
    ['ignores the end of an earlier epoch', following(2, 'b'), end(1), { verdict: 'void', state: following(2, 'b') }],
    ['ignores a repeated end of an epoch', waiting(2), end(2), { verdict: 'void', state: waiting(2) }],
    [
      'ignores an old barrier while it waits',
      waiting(2, 9),
      barrier(2, 'b'),
      { verdict: 'void', state: waiting(2, 9) },
    ],
  ])('%s', (_, state, input, decision) => {
    expect(decideShard(state, input)).toEqual(decision);
  });

  test('P15: stays in doubt only as long as heartbeats may take', () => {
    const until = 2000 + DOUBT_MS;
    expect(withoutDoubt(doubting(1, 'a', 9), until - 1)).toBeUndefined();
    expect(withoutDoubt(doubting(1, 'a', 9), until)).toEqual(following(1, 'a'));
    for (const state of [following(1, 'a'), waiting(1, 9)]) expect(withoutDoubt(state, until)).toBeUndefined();
  });

  const input = fc.oneof(
    fc.record({
      kind: fc.constant('record' as const),
      replica: fc.constantFrom('a', 'b'),
      offset: fc.nat(50),
      timestampMs: fc.nat(20_000),
      followsHole: fc.boolean(),
    }),
    fc.record(
      {
        kind: fc.constant('barrier' as const),
        epoch: fc.integer({ min: 1, max: 6 }),
        replica: fc.constantFrom('a', 'b'),
        electedAtMs: fc.nat(1000),
      },
      { requiredKeys: ['kind', 'epoch', 'electedAtMs'] },
    ),
  );

  test('P2, P6: never returns to an earlier epoch and accepts one replica per epoch', () => {
    fc.assert(
      fc.property(fc.array(input), (inputs) => {
        const accepted = new Set<string>();
        const epochs: number[] = [];
        let state: ShardState = NEW_SHARD;
        for (const each of inputs) {
          const decision = decideShard(state, each);
          state = decision.state;
          epochs.push(state.epoch);
          if (decision.verdict === 'accept' && each.kind === 'record') accepted.add(`${state.epoch} ${each.replica}`);
        }
        expect(epochs).toEqual(epochs.toSorted((one, other) => one - other));
        expect(new Set(Array.from(accepted, (text) => text.split(' ')[0])).size).toBe(accepted.size);
      }),
    );
  });

  test('P3: keeps the offset of its waiting records until a barrier releases them', () => {
    fc.assert(
      fc.property(fc.array(input), (inputs) => {
        let state: ShardState = NEW_SHARD;
        for (const each of inputs) {
          const before: ShardState = state;
          const decision = decideShard(state, each);
          state = decision.state;
          if (before.kind !== 'waiting' || before.fromOffset === undefined) continue;
          const kept = state.kind === 'waiting' && state.fromOffset === before.fromOffset;
          expect(kept || (decision.verdict === 'follow' && decision.fromOffset === before.fromOffset)).toBe(true);
        }
      }),
    );
  });
});
