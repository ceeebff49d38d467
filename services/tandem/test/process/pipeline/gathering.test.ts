import { expect, test } from '@jest/globals';
import type { NamedSender } from '@tandem/ingest';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { until } from '@tandem/testing';

import { Gathering } from '../../../src/process/pipeline/gathering.ts';

const AGENT: NamedSender = { tenant: 'anonymous', cluster: 'shop', hasReplica: false };
const PAIR: NamedSender = { ...AGENT, hasReplica: true };

/** Each move lasts until the test fails it, or the process stops. */
function gatheringWith(known: readonly NamedSender[] | Error): { gathering: Gathering; moves: (() => void)[] } {
  const moves: (() => void)[] = [];
  const gathering = new Gathering({
    logger: NO_LOGGER,
    knownSenders: () => (known instanceof Error ? Promise.reject(known) : Promise.resolve(known)),
    gather: (signal) =>
      new Promise((_, reject) => {
        const fail = (): void => reject(new Error('the store is down'));
        moves.push(fail);
        signal.addEventListener('abort', fail);
      }),
  });
  return { gathering, moves };
}

test.each<[string, readonly NamedSender[] | Error, NamedSender, boolean]>([
  ['an agent that stays one', [AGENT], AGENT, true],
  ['a pair that stays one', [PAIR], PAIR, true],
  ['a pair with the name of another tenant’s agent', [{ ...AGENT, tenant: 'other' }], PAIR, true],
  ['a pair whose past cannot be read', new Error('the partition is offline'), PAIR, true],
  ['a pair that was an agent', [AGENT], PAIR, false],
  ['an agent that was a pair', [PAIR], AGENT, false],
])('%s', async (_, known, sender, isAdmitted) => {
  const { gathering, moves } = gatheringWith(known);
  expect(await gathering.admits(sender)).toBe(isAdmitted);
  expect(moves).toHaveLength(isAdmitted ? 0 : 1);
  await gathering.stop();
});

test('a standby waits although dedup has not stored its agent yet, and nobody else does', async () => {
  const { gathering } = gatheringWith([]);
  const admitted = [];
  for (const sender of [AGENT, PAIR, AGENT, { ...PAIR, cluster: 'edge' }])
    admitted.push(await gathering.admits(sender));
  expect(admitted).toEqual([true, false, true, true]);
  await gathering.stop();
});

test('a sender is let in for good once its move has failed', async () => {
  const { gathering, moves } = gatheringWith([AGENT]);
  expect(await Promise.all([gathering.admits(PAIR), gathering.admits(PAIR)])).toEqual([false, false]);
  moves[0]?.();
  await until(() => gathering.admits(PAIR), { what: 'the admission' });
  expect(await gathering.admits(PAIR)).toBe(true);
  expect(moves).toHaveLength(1);
});
