import { describe, expect, test } from '@jest/globals';
import {
  agentRecord,
  clusterRecord,
  commandRecord,
  electionRecord,
  encodeSamplesNote,
  isSettings,
  rejectRecord,
  unpairedKey,
} from '@tandem/records';
import { createMetrics } from '@tandem/runtime/telemetry';

import { command } from '../support/command.ts';
import {
  createInstance,
  emitted,
  isSettled,
  recordOf,
  runToEnd,
  T0,
  type TestRequest,
  TOPICS,
  waitFor,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const request = (replica: string, at: number): TestRecord =>
  recordOf({ at, replica, samples: [['x', at]] } satisfies TestRequest);

/** Processes each group of records with a new instance. */
async function runDedup(...instances: readonly (readonly TestRecord[])[]) {
  const storage = new SimulatedStorage();
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  for (const records of instances) {
    storage.append(TOPICS.samples, 0, records);
    const log = new SimulatedLog(storage);
    await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), metrics }), log);
  }
  const outcomes = storage
    .records(TOPICS.commands)
    .filter(({ headers }) => !isSettings(headers))
    .map((record) => {
      const decoded = commandRecord.decode(record);
      if (!decoded.ok) throw new Error(decoded.problem);
      const { id, outcome, epoch, sourceOffset } = decoded.value;
      return { id, outcome, epoch, sourceOffset };
    });
  return { storage, outcomes };
}

describe('operator commands', () => {
  test('a manual failover loses and repeats nothing', async () => {
    const pairs = (from: number, to: number): readonly TestRecord[] =>
      Array.from({ length: to - from }, (_, i) => [request('a', from + i), request('b', from + i + 0.5)]).flat();
    const { storage, outcomes } = await runDedup([...pairs(0, 5), command(5, 'failover', 'b'), ...pairs(5, 8)]);
    expect(outcomes).toEqual([{ id: 'failover@5', outcome: 'elected', epoch: 2, sourceOffset: 10 }]);
    expect(emitted(storage)).toEqual([0, 1, 2, 3, 4, 4.5, 5.5, 6.5, 7.5].map((second) => `x@${second}`));
    const elections = storage.records(TOPICS.elections).map((record) => electionRecord.decode(record));
    expect(elections.at(-1)).toMatchObject({ value: { reason: 'operator', previousReplica: 'a', replica: 'b' } });
  });

  test('a cluster is retired only once it is silent, and returns under a new epoch, whoever reads the log', async () => {
    const sent = [0, 10, 20].flatMap((at) => [request('a', at), request('b', at + 1)]);
    const commands = [60, 200, 210].map((at) => command(at, 'retire', null));
    const records = [...sent, ...commands, request('b', 300)];
    for (const instances of [[records], records.map((record) => [record])]) {
      const { storage, outcomes } = await runDedup(...instances);
      expect(outcomes.map(({ outcome }) => outcome)).toEqual(['not-silent', 'retired', 'no-cluster']);
      expect(storage.records(TOPICS.elections).map((record) => electionRecord.decode(record))).toMatchObject([
        { value: { epoch: 1, replica: 'a' } },
        { value: { epoch: 2, replica: 'b', reason: 'first-seen' } },
      ]);
      expect(emitted(storage)).toEqual(expect.arrayContaining(['x@0', 'x@10', 'x@20', 'x@300']));
    }
  });

  test('a pin survives a restart', async () => {
    const silence = Array.from({ length: 10 }, (_, i) => request('b', 10 + i * 10));
    const { storage, outcomes } = await runDedup([request('a', 0), command(1, 'pin', 'a')], silence, [
      command(120, 'release', null),
      request('b', 121),
    ]);
    expect(outcomes.map(({ outcome }) => outcome)).toEqual(['pinned', 'released']);
    expect(storage.records(TOPICS.elections)).toHaveLength(2);
    expect(emitted(storage).slice(0, 2)).toEqual(['x@0', 'x@10']);
  });

  test('a silent pinned replica is reported and not replaced', async () => {
    const storage = new SimulatedStorage();
    const log = new SimulatedLog(storage);
    const service = createInstance({ log, leases: new ScriptedLeases() });
    const degradedAfter = async (...records: readonly TestRecord[]): Promise<readonly string[]> => {
      storage.append(TOPICS.samples, 0, records);
      await waitFor(() => isSettled(storage, service), 'everything to be committed');
      return service.status().degraded;
    };
    await service.start(new AbortController().signal);
    expect(await degradedAfter(request('a', 0), command(1, 'pin', 'a'), request('b', 29))).toEqual([]);
    expect(await degradedAfter(request('b', 31))).toEqual([
      'cluster "c" of tenant "t" cannot fail over: "a" is silent but pinned (tandem ha release)',
    ]);
    expect(await degradedAfter(request('a', 32))).toEqual([]);
    await service.stop();
  });

  test('a pair that has been dismissed is not missed, although it has only just sent', async () => {
    const hasSenders = async (...records: readonly TestRecord[]): Promise<unknown> => {
      const { storage } = await runDedup([request('a', 0), request('b', 1), ...records]);
      return storage
        .records(TOPICS.clusters)
        .map((record) => clusterRecord.decode(record))
        .findLast(({ ok }) => ok);
    };
    expect(await hasSenders(command(2, 'dismiss-agent', null))).toMatchObject({ value: { hasSenders: true } });
    expect(await hasSenders(command(2, 'dismiss-pair', null))).toMatchObject({ value: { hasSenders: false } });
  });

  test('an agent that has been dismissed ends', async () => {
    const note = encodeSamplesNote({ tenant: 't', agent: 'c', agentNews: 'up', receivedAtMs: T0 });
    const up = { timestampMs: T0, key: unpairedKey('t', 0), ...note };
    const { storage, outcomes } = await runDedup([up, command(2, 'dismiss-agent', null)]);
    expect(outcomes).toMatchObject([{ outcome: 'retired' }]);
    const stored = storage.records(TOPICS.clusters).findLast(({ headers }) => agentRecord.is(headers));
    expect(stored && agentRecord.decode(stored)).toMatchObject({ value: { standing: 'ended' } });
  });

  test('commands without effect are recorded too', async () => {
    const { outcomes } = await runDedup([command(0, 'pin', 'a'), request('a', 1), command(2, 'failover', 'a')]);
    expect(outcomes).toMatchObject([
      { outcome: 'no-cluster', epoch: null },
      { outcome: 'unchanged', epoch: 1 },
    ]);
  });

  test('an unreadable command is rejected and processing continues', async () => {
    const { storage } = await runDedup([
      request('a', 0),
      command(1, 'explode', 'a'),
      { ...command(1, 'pin', 'a'), value: Buffer.from('garbage') },
      request('a', 2),
    ]);
    const reasons = storage.records(TOPICS.rejects).map((record) => rejectRecord.decode(record));
    expect(reasons).toMatchObject([{ value: { reason: 'bad-command' } }, { value: { reason: 'bad-command' } }]);
    expect(emitted(storage)).toEqual(['x@0', 'x@2']);
  });
});
