import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Report } from '@tandem/admin/terminal/output';
import { printed, type WithJson } from '@tandem/admin/test/printed';
import type { OutgoingRecord } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { clusterKey, forgottenKey, forgottenRecord } from '@tandem/records';

import { clusterHistory } from '../../src/commands/history.ts';
import { listClusters, type ListQuery } from '../../src/commands/list.ts';
import { showCluster, type ShowQuery } from '../../src/commands/show.ts';
import type { HistoryQuery } from '../../src/history/history.ts';
import { clusterOutput, electionOutput, emptyLog, storedReplica, T0, TOPICS } from '../ha-log.ts';

const MINUTE = 60_000;
const NOW = T0 + 3 * MINUTE;

let log: MemoryLog;
beforeEach(async () => {
  log = await emptyLog();
});
afterEach(() => log.close());

const list = (over: Partial<ListQuery & { json: boolean }> = {}): Promise<Report> =>
  printed(listClusters)(log, TOPICS, { tenant: undefined, json: false, nowMs: NOW, ...over });
const show = (cluster: string, over: Partial<ShowQuery & { json: boolean }> = {}): Promise<Report> =>
  printed(showCluster)(log, TOPICS, { tenant: undefined, cluster, json: false, nowMs: NOW, ...over });
const history = (cluster: string, over: Partial<WithJson<HistoryQuery>> = {}): Promise<Report> =>
  printed(clusterHistory)(log, TOPICS, {
    tenant: undefined,
    cluster,
    sinceMs: undefined,
    limit: 100,
    json: false,
    nowMs: NOW,
    ...over,
  });
const parsed = ({ text }: Report): unknown => JSON.parse(text);

const unreadable = (record: OutgoingRecord): OutgoingRecord => ({ ...record, value: Buffer.from('no Avro') });

/** Elections 1 to `count` of t/prod, a minute apart. */
const elections = (count: number): OutgoingRecord[] =>
  Array.from({ length: count }, (_, index) =>
    electionOutput({ epoch: index + 1, electedAtMs: T0 + index * MINUTE, sourceOffset: index }),
  );

describe('tandem ha list', () => {
  it('has a line for every cluster of every partition, by tenant and cluster', async () => {
    await log.append([
      clusterOutput({ tenant: 'u', cluster: 'a', replica: 'r2', epoch: 12 }, 3),
      clusterOutput({ cluster: 'staging' }, 2),
      clusterOutput({ cluster: 'prod' }, 1),
    ]);
    const { text, notes } = await list();
    expect(text.split('\n')).toEqual([
      'TENANT  CLUSTER  ELECTED  EPOCH  ELECTED-SINCE                      LAST-HEARD                         FAILOVER-TIMEOUT  PARTITION  SENDERS',
      't       prod     a        1      2026-03-01T12:00:00.000Z (3m ago)  2026-03-01T12:00:01.000Z (2m ago)  30.0s             1          -',
      't       staging  a        1      2026-03-01T12:00:00.000Z (3m ago)  2026-03-01T12:00:01.000Z (2m ago)  30.0s             2          -',
      'u       a        r2       12     2026-03-01T12:00:00.000Z (3m ago)  2026-03-01T12:00:01.000Z (2m ago)  30.0s             3          -',
    ]);
    expect(notes).toEqual([]);
  });

  it('hides forgotten clusters', async () => {
    await log.append([
      { topic: TOPICS.clusters, partition: 0, key: forgottenKey('samples'), ...forgottenRecord.encode({ epoch: 7 }) },
      clusterOutput({ cluster: 'prod' }),
    ]);
    const { text, notes } = await list({ json: true });
    expect(JSON.parse(text)).toMatchObject([{ cluster: 'prod' }]);
    expect(notes).toEqual([]);
  });

  it('shows each cluster’s newest record and honours tombstones', async () => {
    await log.append([
      clusterOutput({ replica: 'a', epoch: 1 }),
      clusterOutput({ replica: 'b', epoch: 2 }),
      clusterOutput({ cluster: 'gone' }),
      { topic: TOPICS.clusters, partition: 0, key: clusterKey('t', 'gone'), value: null },
    ]);
    expect(parsed(await list({ json: true }))).toMatchObject([{ cluster: 'prod', elected: 'b', epoch: 2 }]);
  });

  it('shows a vacant cluster with dashes, or nulls in JSON', async () => {
    await log.append([
      clusterOutput({ replica: null, electedAtMs: null, receivedAtMs: null, failoverTimeoutMs: null, epoch: 4 }),
    ]);
    expect((await list()).text).toMatch(/^t +prod +- +4 +- +- +- +0 +-$/m);
    expect(parsed(await list({ json: true }))).toEqual([
      {
        tenant: 't',
        cluster: 'prod',
        elected: null,
        pinned: false,
        epoch: 4,
        elected_since: null,
        last_heard: null,
        failover_timeout_seconds: null,
        replicas: [],
        samples_from: null,
        shards: 1,
        partition: 0,
        offset: 7,
      },
    ]);
  });

  it('marks a pinned replica, as does ha show', async () => {
    await log.append([clusterOutput({ pinned: true })]);
    expect((await list()).text).toMatch(/^t +prod +a \(pinned\) +1 /m);
    expect((await show('prod')).text).toMatch(/^elected +a \(pinned: it stays elected until it is released\)$/m);
    expect(parsed(await list({ json: true }))).toMatchObject([{ elected: 'a', pinned: true }]);
  });

  it('filters by tenant', async () => {
    await log.append([clusterOutput(), clusterOutput({ tenant: 'u' })]);
    expect(parsed(await list({ json: true, tenant: 'u' }))).toMatchObject([{ tenant: 'u' }]);
    expect(await list({ tenant: 'v' })).toEqual({ text: '', notes: ['no clusters of this tenant'] });
    expect(parsed(await list({ json: true, tenant: 'v' }))).toEqual([]);
  });

  it('omits and counts a cluster whose newest record is unreadable', async () => {
    await log.append([clusterOutput(), unreadable(clusterOutput({ epoch: 2 })), clusterOutput({ cluster: 'other' })]);
    const { text, notes } = await list({ json: true });
    expect(JSON.parse(text)).toMatchObject([{ cluster: 'other' }]);
    expect(notes).toEqual(['1 record of tandem.clusters cannot be read and is skipped']);
  });

  it('escapes terminal control characters in names', async () => {
    await log.append([clusterOutput({ cluster: 'x\u001b[2J\ny', replica: '' })]);
    const { text } = await list();
    expect(text).toContain(String.raw`x\u{1b}[2J\u{a}y`);
    expect(text.split('\n')).toHaveLength(2);
    expect(text).toContain('  ""  ');
  });

  it('suggests a remedy if the topics are missing', async () => {
    const bare = new MemoryLog(new MemoryLogStorage());
    await expect(
      printed(listClusters)(bare, TOPICS, { tenant: undefined, json: false, nowMs: NOW }),
    ).rejects.toMatchObject({
      reason: 'unknown-topic',
      message: expect.stringContaining('stream.kafka.topic_prefix') as unknown,
    });
    await bare.close();
  });
});

describe('tandem ha show', () => {
  it('shows a cluster with its last five elections, the oldest first', async () => {
    await log.append([clusterOutput({ epoch: 7 }), ...elections(7)]);
    const { text } = await show('prod');
    expect(text).toMatch(/^elected since +2026-03-01T12:00:00.000Z \(3m ago\)$/m);
    expect(text).toMatch(/^partition\/offset +0\/7$/m);
    expect([...text.matchAll(/^(\d+) +2026/gm)].map(([, epoch]) => Number(epoch))).toEqual([3, 4, 5, 6, 7]);
    expect(parsed(await show('prod', { json: true }))).toMatchObject({
      cluster: 'prod',
      epoch: 7,
      elections: [{ epoch: 3 }, { epoch: 4 }, { epoch: 5 }, { epoch: 6 }, { epoch: 7 }],
    });
  });

  it('shows the replicas’ health and the failover timeout', async () => {
    const seen = storedReplica('b', T0, { highMs: T0 - 90_000, lagMs: 90_000, upSamples: 10, downSamples: 5 });
    await log.append([clusterOutput({ heardAtMs: T0, replicas: [seen] })]);
    const { text } = await show('prod');
    expect(text).toMatch(/^failover timeout +30.0s$/m);
    expect(text).toMatch(/^b +2026-03-01T12:00:00.000Z \(3m ago\) +1m30s +100 % +50 % +0.25 +-$/m);
    expect(parsed(await show('prod', { json: true }))).toMatchObject({
      failover_timeout_seconds: 30,
      replicas: [{ replica: 'b', lag_seconds: 90, score: 0.25, freshness: 0.5, completeness: 1, targets_up: 0.5 }],
    });
  });

  it('notes when the elections have expired', async () => {
    await log.append([clusterOutput()]);
    expect((await show('prod')).text).toContain('The log retains no elections of this cluster.');
  });

  it.each([
    ['prdo', undefined, 1, 'cannot find cluster "prdo": did you mean "prod"?'],
    ['nothing-like-it', undefined, 1, 'cannot find cluster "nothing-like-it": see "tandem ha list"'],
    ['both', undefined, 2, 'cluster "both" exists in several tenants: name one with --tenant: "t", "u"'],
    ['prod', 'u', 1, 'cannot find cluster "prod" of tenant "u": it belongs to tenant "t"'],
    ['bth', 'u', 1, 'cannot find cluster "bth" of tenant "u": did you mean "both"?'],
  ])('for cluster %s of tenant %s, exits with %d: %s', async (cluster, tenant, exitCode, message) => {
    await log.append([
      clusterOutput({ cluster: 'prod' }),
      clusterOutput({ cluster: 'both' }),
      clusterOutput({ cluster: 'both', tenant: 'u' }, 1),
    ]);
    await expect(show(cluster, { tenant })).rejects.toMatchObject({ exitCode, message });
  });

  it('distinguishes clusters of the same name by tenant', async () => {
    await log.append([
      clusterOutput({ replica: 'a' }),
      electionOutput({ replica: 'a' }),
      clusterOutput({ tenant: 'u', replica: 'z' }, 1),
      electionOutput({ tenant: 'u', replica: 'z' }, 1),
    ]);
    expect(parsed(await show('prod', { tenant: 'u', json: true }))).toMatchObject({
      tenant: 'u',
      elected: 'z',
      elections: [{ tenant: 'u', replica: 'z' }],
    });
  });
});

describe('tandem ha history', () => {
  const failover = {
    epoch: 2,
    replica: 'b',
    reason: 'failover',
    electedAtMs: T0 + MINUTE,
    fromTimestampMs: T0 + MINUTE - 50,
    previousReplica: 'a',
    previousReceivedAtMs: T0 + MINUTE - 31_200,
    sourcePartition: 2,
    sourceOffset: 99,
  };

  it('prints a line per election, with the previous replica’s silence', async () => {
    await log.append([electionOutput({}, 2), electionOutput(failover, 2)]);
    const [head = '', first = '', second = '', ...rest] = (await history('prod')).text.split('\n');
    expect(head.split(/ +/)).toEqual([
      'EPOCH',
      'TIME',
      'REPLICA',
      'REASON',
      'PREVIOUS',
      'PREVIOUS-LAST-HEARD',
      'SILENCE',
      'SAMPLE-INTERVAL-FROM',
      'PARTITION/OFFSET',
    ]);
    expect(first.split(/  +/)).toEqual([
      '1',
      '2026-03-01T12:00:00.000Z (3m ago)',
      'a',
      'first-seen',
      '-',
      '-',
      '-',
      '-',
      '0/7',
    ]);
    expect(second.split(/  +/)).toEqual([
      '2',
      '2026-03-01T12:01:00.000Z (2m ago)',
      'b',
      'failover',
      'a',
      '2026-03-01T12:00:28.800Z',
      '31.2s',
      '2026-03-01T12:00:59.950Z',
      '2/99',
    ]);
    expect(rest).toEqual([]);
  });

  it('shows the measure in which the previous replica scored worse', async () => {
    await log.append([electionOutput({ ...failover, reason: 'score', detail: 'lagging' })]);
    expect((await history('prod')).text).toContain('  score (lagging)  ');
  });

  it('prints JSON with RFC 3339 times and the silence in seconds', async () => {
    await log.append([electionOutput(failover)]);
    expect(parsed(await history('prod', { json: true }))).toEqual([
      {
        kind: 'election',
        tenant: 't',
        cluster: 'prod',
        epoch: 2,
        time: '2026-03-01T12:01:00.000Z',
        replica: 'b',
        reason: 'failover',
        detail: null,
        previous: 'a',
        previous_last_heard: '2026-03-01T12:00:28.800Z',
        silence_seconds: 31.2,
        samples_from: '2026-03-01T12:00:59.950Z',
        partition: 2,
        offset: 99,
      },
    ]);
  });

  it('keeps the newest elections up to --limit and reports the total', async () => {
    await log.append(elections(5));
    const { text, notes } = await history('prod', { limit: 2, json: true });
    expect(JSON.parse(text)).toMatchObject([{ epoch: 4 }, { epoch: 5 }]);
    expect(notes).toEqual(['the newest 2 of 5 elections: raise --limit to see more']);
  });

  it('applies --since to the election time, even if elections were recorded late', async () => {
    // All records are appended at T0, at least ten minutes late.
    await log.append(
      [-14, -12, -11, -10].map((minutes, index) =>
        electionOutput({ epoch: index + 1, electedAtMs: T0 + minutes * MINUTE }),
      ),
    );
    const rows = parsed(await history('prod', { sinceMs: 12 * MINUTE, nowMs: T0, json: true }));
    expect(rows).toMatchObject([{ epoch: 2 }, { epoch: 3 }, { epoch: 4 }]);
  });

  it('does not read records appended before --since', async () => {
    await log.append([clusterOutput(), ...elections(3)]);
    const unread = unreadable(electionOutput());
    await log.append([unread]);
    const report = await history('prod', { sinceMs: MINUTE, nowMs: T0 + 60 * MINUTE });
    expect(report).toEqual({ text: '', notes: ['no elections'] });
  });

  it('sorts elections from several partitions by time', async () => {
    await log.append([
      electionOutput({ epoch: 2, electedAtMs: T0 + MINUTE }, 0),
      electionOutput({ epoch: 3, electedAtMs: T0 + 2 * MINUTE }, 1),
      electionOutput({ epoch: 1, electedAtMs: T0 }, 3),
    ]);
    const rows = parsed(await history('prod', { json: true }));
    expect(rows).toMatchObject([{ epoch: 1 }, { epoch: 2 }, { epoch: 3 }]);
  });

  it('prints unknown reasons verbatim', async () => {
    await log.append([electionOutput({ reason: 'operator-pin' })]);
    expect((await history('prod')).text).toContain('  operator-pin  ');
  });

  it('skips and counts unreadable records', async () => {
    const broken = { topic: TOPICS.elections, partition: 1, key: null, value: Buffer.from('no Avro') };
    await log.append([...elections(2), unreadable(electionOutput({ epoch: 3 })), broken]);
    const { text, notes } = await history('prod', { json: true });
    expect(JSON.parse(text)).toHaveLength(2);
    expect(notes).toEqual(['2 records of tandem.elections cannot be read and are skipped']);
  });

  it('distinguishes a cluster without elections from an unknown cluster', async () => {
    await log.append([clusterOutput(), electionOutput({ cluster: 'forgotten' })]);
    expect(await history('prod')).toEqual({ text: '', notes: ['no elections'] });
    expect((await history('forgotten')).notes).toEqual([]);
    await expect(history('forgoten')).rejects.toMatchObject({ exitCode: 1, message: /did you mean "forgotten"/ });
  });
});
