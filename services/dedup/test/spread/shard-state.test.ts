import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { decideShard, NEW_SHARD, type ShardInput, type ShardState } from '../../src/spread/shard-state.ts';

const following = (epoch: number, replica: string): ShardState => ({ kind: 'following', epoch, replica });
const waiting = (epoch: number, fromOffset?: number): ShardState => ({
  kind: 'waiting',
  epoch,
  ...(fromOffset === undefined ? {} : { fromOffset }),
});
const record = (replica: string, offset: number): ShardInput => ({ kind: 'record', replica, offset });
const barrier = (epoch: number, replica: string): ShardInput => ({ kind: 'barrier', epoch, replica });
const end = (epoch: number): ShardInput => ({ kind: 'barrier', epoch });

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
      barrier(3, 'a'),
      { verdict: 'follow', state: following(3, 'a') },
    ],
    [
      'accepts the replica it follows',
      following(1, 'a'),
      record('a', 9),
      { verdict: 'accept', state: following(1, 'a') },
    ],
    [
      'drops a standby’s record',
      following(1, 'a'),
      record('b', 9),
      { verdict: 'drop', reason: 'standby', state: following(1, 'a') },
    ],
    ['follows the next epoch', following(1, 'a'), barrier(2, 'b'), { verdict: 'follow', state: following(2, 'b') }],
    [
      'follows a later epoch even if it missed the end of its epoch',
      following(1, 'a'),
      barrier(3, 'b'),
      { verdict: 'follow', state: following(3, 'b') },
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

  const input = fc.oneof(
    fc.record({
      kind: fc.constant('record' as const),
      replica: fc.constantFrom('a', 'b'),
      offset: fc.nat(50),
    }),
    fc.record(
      {
        kind: fc.constant('barrier' as const),
        epoch: fc.integer({ min: 1, max: 6 }),
        replica: fc.constantFrom('a', 'b'),
      },
      { requiredKeys: ['kind', 'epoch'] },
    ),
  );

  test('never returns to an earlier epoch and accepts one replica per epoch', async () => {
    await fc.assert(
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

  test('keeps the offset of its waiting records until a barrier releases them', async () => {
    await fc.assert(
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
