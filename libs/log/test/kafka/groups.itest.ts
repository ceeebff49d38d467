import { join } from 'node:path';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { whenAborted } from '@tandem/runtime/time';
import { acquireKafka, type Kafka, kafka, launch, type LaunchedProcess, uniquePrefix, until } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { parseAddress } from '../../src/kafka/cluster/brokers.ts';
import { Cluster } from '../../src/kafka/cluster/cluster.ts';
import { TransactionalProducer } from '../../src/kafka/group/transaction.ts';
import { LogError } from '../../src/log-error.ts';
import type { Claim, JoinRequest, Log } from '../../src/log.ts';
import { append, copyTopics, PARTITIONS, values } from './support/copy-topics.ts';
import { openOn } from './support/kafka-harness.ts';
import { SeverableSockets } from './support/severable-sockets.ts';

const describeWith = await requires(kafka);

describeWith('members of a group', () => {
  let broker: Kafka;
  const opened: Log[] = [];
  const processes: LaunchedProcess[] = [];

  beforeAll(async () => {
    broker = await acquireKafka();
  });

  afterAll(async () => {
    await Promise.all(processes.map((one) => one.kill()));
    await Promise.all(opened.map((log) => log.close()));
    await broker.stop();
  });

  function open(): Log {
    const log = openOn(broker, { sockets: new SeverableSockets().factory });
    opened.push(log);
    return log;
  }

  async function copier({
    input,
    output,
    group,
  }: {
    input: string;
    output: string;
    group: string;
  }): Promise<LaunchedProcess> {
    const started = await launch({
      name: 'copier',
      command: process.execPath,
      args: [join(import.meta.dirname, 'support/copier.ts'), broker.brokers.join(','), group, input, output],
    });
    processes.push(started);
    await started.waitForLine(/^joined/);
    return started;
  }

  async function copied(log: Log, names: { input: string; output: string }): Promise<boolean> {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const wanted = await values(log, names.input, partition);
      const got = await values(log, names.output, partition);
      if (got.length < wanted.length) return false;
      expect(got).toEqual(wanted);
    }
    return true;
  }

  test('write no duplicates when they resume after their session has expired', async () => {
    const log = open();
    const names = await copyTopics(log, 'paused');
    const first = await copier(names);
    await append(log, names.input, 0, 20);
    await until(() => copied(log, names), { what: 'the first copies' });
    first.pause();
    await append(log, names.input, 20, 20);
    const second = await copier(names);
    await until(() => copied(log, names), { what: 'the copies of the second' });
    first.resume();
    await append(log, names.input, 40, 20);
    await until(() => copied(log, names), { what: 'copies by both' });
    await first.waitForLine(/^error /);
    await append(log, names.input, 60, 20);
    await until(() => copied(log, names), { what: 'the last copies' });
    expect(first.running && second.running).toBe(true);
  });

  test('keep their handlers and write once, when they return from an outage one after the other', async () => {
    const log = open();
    const names = await copyTopics(log, 'outage');
    const claims: Claim[] = [];
    const evicted = new Set<SeverableSockets>();
    const members = [];
    for (const sockets of [new SeverableSockets(), new SeverableSockets()]) {
      const own = openOn(broker, { sockets: sockets.factory });
      opened.push(own);
      const onClaim = (claim: Claim): Promise<void> => {
        claims.push(claim);
        return whenAborted(claim.signal);
      };
      const onError = (error: unknown): void => {
        if (String(error).includes('stay in group')) evicted.add(sockets);
      };
      members.push({
        sockets,
        ...(await own.join({ ...names, topics: [names.input], keepsState: true, onClaim, onError })),
      });
    }
    const [first, second] = members;
    const held = (): readonly Claim[] => claims.filter(({ signal }) => !signal.aborted);
    const isShared = (): boolean =>
      [first, second].every((one) => one?.assignment().length === 1) && held().length === 2;
    await until(isShared, { what: 'a partition for each' });
    const before = held();
    const write = (value: string): Promise<unknown> =>
      Promise.all(
        before.map((claim) =>
          claim.commit(0, [{ topic: names.output, partition: claim.partition, key: null, value: Buffer.from(value) }]),
        ),
      );
    await write('before');

    for (const { sockets } of members) sockets.sever();
    const writing = write('meanwhile');
    await until(() => evicted.size === 2, { what: 'the evictions' });
    first?.sockets.mend();
    await until(() => first?.assignment().length !== 0, { what: 'the return of the first' });
    second?.sockets.mend();
    await writing;
    await until(isShared, { what: 'the return of the second' });

    expect(held()).toEqual(before);
    for (const partition of [0, 1]) expect(await values(log, names.output, partition)).toEqual(['before', 'meanwhile']);
  });

  test('fence the previous owner of a partition, whose commit the broker rejects', async () => {
    const log = open();
    const names = await copyTopics(log, 'fenced');
    const cluster = new Cluster(broker.brokers.map(parseAddress), {
      clientId: 'test',
      ssl: null,
      sasl: null,
      connectTimeoutMs: 2000,
      requestTimeoutMs: 5000,
      logger: NO_LOGGER,
    });
    const options = {
      transactionalId: `${names.group}.0`,
      transactionTimeoutMs: 10_000,
      timeoutMs: 10_000,
      guard: () => Promise.resolve(),
      signal: new AbortController().signal,
      logger: NO_LOGGER,
    };
    const commit = (next: number, value: string): Parameters<TransactionalProducer['commit']>[0] => ({
      group: names.group,
      source: { topic: names.input, partition: 0 },
      next,
      outputs: [{ topic: names.output, partition: 0, key: null, value: Buffer.from(value) }],
    });
    const first = await TransactionalProducer.open(cluster, options);
    await first.commit(commit(1, 'first'));
    const second = await TransactionalProducer.open(cluster, options);
    await expect(first.commit(commit(5, 'stale'))).rejects.toMatchObject({
      type: expect.stringMatching(/INVALID_PRODUCER_EPOCH|PRODUCER_FENCED/),
    });
    await second.commit(commit(2, 'second'));
    expect(await values(log, names.output, 0)).toEqual(['first', 'second']);
    expect(await log.committed(names.group, names.input, 0)).toBe(2);
    cluster.close();
  });

  test('divide the busy partitions between them', async () => {
    const log = open();
    const topic = `${uniquePrefix('uneven')}in`;
    await log.createTopics([{ name: topic, partitions: 4, policy: 'delete', maxRecordBytes: 100_000 }]);
    const records = Array.from({ length: 100 }, (_, i) => ({
      topic,
      partition: i % 2,
      key: null,
      value: Buffer.of(i),
    }));
    await until(() => log.append(records), { what: 'an append' });
    const request: JoinRequest = { group: topic, topics: [topic], onClaim: ({ signal }) => whenAborted(signal) };
    const first = await log.join(request);
    // The leader ignores the loads if the broker answers late, as on a busy machine. The test then joins again.
    const takesBusyPartition = async (): Promise<boolean> => {
      await until(() => first.assignment().length === 4, { what: 'all partitions at the first member' });
      const second = await open().join(request);
      await until(() => second.assignment().length === 2, { what: 'half of them at the second' });
      const busy = second.assignment().filter(({ partition }) => partition < 2);
      await second.leave();
      return busy.length === 1;
    };
    await expect(until(takesBusyPartition, { what: 'one busy partition for each member' })).resolves.toBe(true);
  });

  test('fail to join for a topic that does not exist', async () => {
    const joining = open().join({ group: 'g', topics: ['no-such-topic'], onClaim: () => Promise.resolve() });
    await expect(joining).rejects.toBeInstanceOf(LogError);
    await expect(joining).rejects.toMatchObject({ reason: 'unknown-topic' });
  });
});
