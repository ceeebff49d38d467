import { describe, expect, it } from '@jest/globals';
import type { Instance } from '@tandem/admin/status/instances';
import { instanceOf, NOW_MS } from '@tandem/admin/test/reports';
import type { OutgoingRecord, RecordReader } from '@tandem/log';
import { PairsReader, type PairsSnapshot } from '@tandem/pairs';
import {
  agentOutput,
  clusterOutput,
  electionOutput,
  emptyLog,
  storedReplica,
  T0,
  TOPICS,
} from '@tandem/pairs/test/ha-log';
import { type Cluster, clusterRecord, senderRecord } from '@tandem/records';

import { Site } from '../senders/site.ts';

const NOW = T0 + 600_000;
const { signal } = new AbortController();

function replica(name: string, lastRecordMs = NOW, pausesMs = [5000]): Cluster['replicas'][number] {
  return storedReplica(name, lastRecordMs, { pausesMs });
}

function pair(over: Partial<Cluster> = {}): OutgoingRecord {
  return clusterOutput({ heardAtMs: NOW, receivedAtMs: NOW, replicas: [replica('a'), replica('b')], ...over });
}

function failover(electedAtMs: number, reason = 'failover'): OutgoingRecord {
  return electionOutput({ electedAtMs, reason, previousReplica: 'b' });
}

async function read(
  records: readonly OutgoingRecord[],
  nowMs = NOW,
  reports: readonly Instance[] = [],
): Promise<PairsSnapshot> {
  const log = await emptyLog(() => NOW);
  await log.append(records);
  const instances = () => Promise.resolve({ instances: reports, problem: null, recent: () => [] });
  return new PairsReader({ log, topics: TOPICS, now: () => nowMs, signal, instances }).read();
}

const verdicts = ({ pairs }: PairsSnapshot): string[] => pairs.flatMap((one) => one.findings.map((f) => f.verdict));
function unheard(record: OutgoingRecord): OutgoingRecord {
  const decoded = clusterRecord.decode({ value: record.value, headers: {} });
  if (!decoded.ok) throw new Error(decoded.problem);
  return clusterOutput({ ...decoded.value, unheardMs: 60_000 });
}
const pods = (first: string, second: string): Partial<Cluster> => ({
  replica: first,
  replicas: [replica(first), replica(second)],
});
const judged = (verdict: string): Partial<Cluster> => ({
  verdicts: [{ replica: 'b', verdict, aheadMs: 7000 }],
});

describe('the reader of pairs', () => {
  it.each<[string, OutgoingRecord[]]>([
    ['while dedup knows it', [pair({ replicas: [replica('a'), replica('b', NOW - 60_000)] })]],
    ['after dedup has forgotten it', [pair({ replicas: [replica('a')] }), failover(NOW - 400_000)]],
  ])('names the dead replica %s', async (_name, records) => {
    expect((await read(records)).findings[0]?.problem).toMatch(/has only one replica that sends, and b is silent\.$/u);
  });

  it.each<[string, Partial<Cluster>, string[]]>([
    ['a healthy pair', {}, []],
    ['a usual pause', { silentMs: 7000 }, []],
    ['a longer pause', { silentMs: 8000 }, ['overdue']],
    ['a longer pause than the first few have been', { silentMs: 14_000, electedAtMs: NOW - 20_000 }, []],
    ['a pause of most of the timeout in a new pair', { silentMs: 19_000, electedAtMs: NOW - 20_000 }, ['overdue']],
    ['a single replica', { replicas: [replica('a')] }, ['no standby']],
    ['a single replica that has just begun', { replicas: [replica('a')], electedAtMs: NOW - 5000 }, []],
    ['a standby that is gone', { replicas: [replica('a'), replica('b', NOW - 30_000)] }, ['no standby']],
    [
      'a failover from a dead replica',
      { electedAtMs: NOW, replicas: [replica('a'), replica('b', NOW - 10_000)] },
      ['no standby'],
    ],
    ['a handover from a live replica', { electedAtMs: NOW, replicas: [replica('a'), replica('b', NOW - 5000)] }, []],
    ['a shared name', judged('shared'), ['shared name']],
    ['other targets', judged('other-targets'), ['other targets']],
    ['two shards of the Operator', pods('prometheus-k8s-0', 'prometheus-k8s-shard-1-0'), ['several shards']],
    ['the pair of one shard', pods('prometheus-k8s-shard-1-0', 'prometheus-k8s-shard-1-1'), []],
    ['a fast clock', judged('clock-ahead'), ['clock ahead']],
    ['a pin', { pinned: true, silentMs: 8000 }, ['pinned']],
    ['a pin on a silent replica', { pinned: true, silentMs: 30_000 }, ['pinned and silent', 'pinned']],
    ['a vacancy', { replica: null, replicas: [] }, ['vacant']],
  ])('judges %s', async (_name, over, expected) => {
    expect(verdicts(await read([pair(over)]))).toEqual(expected);
  });

  it('says how far a cluster that is behind is complete, until it falls silent', async () => {
    const behind = (behindMs: number): OutgoingRecord[] => [pair({ behindMs })];
    expect((await read(behind(T0))).findings.map(({ problem }) => problem)).toEqual([
      `Cluster t/prod has fallen behind, and is complete up to ${new Date(T0).toISOString()}.`,
    ]);
    expect((await read(behind(NOW - 30_000))).pairs).toMatchObject([{ behindMs: NOW - 30_000, health: 'ok' }]);
    expect(verdicts(await read(behind(T0).map(unheard)))).toEqual(['silent']);
  });

  it.each([
    [NOW, 7, ['waiting']],
    [NOW, 0, []],
    [T0, 7, ['behind']],
  ])(
    'does not take what dedup holds for a backlog that is still being sent: %i, %i',
    async (newestMs, value, expected) => {
      const own = replica('a');
      const behind = pair({
        behindMs: T0,
        replicas: [
          { ...own, highTimestampMs: newestMs, health: { ...own.health, lagMs: NOW - newestMs } },
          replica('b'),
        ],
      });
      const holds = { tandem_dedup_cluster_waiting_samples: [{ labels: { user: 't', cluster: 'prod' }, value }] };
      expect(verdicts(await read([behind], NOW, [instanceOf(holds)]))).toEqual(expected);
    },
  );

  it('calls a cluster silent if dedup does, and blames Tandem if dedup has long said nothing', async () => {
    const silent = await read([unheard(pair())]);
    expect([verdicts(silent), silent.pairs[0]?.replicas[1]?.role]).toEqual([['silent'], 'gone']);
    expect(verdicts(await read([pair()], NOW + 30_000))).toEqual([]);
    expect(verdicts(await read([pair()], NOW + 200_000))).toEqual(['unwatched']);
    // Dedup may have heard further scrapes since, and then calls the cluster silent only after about 75 s.
    const young = ['a', 'b'].map((name) => replica(name, NOW, []));
    expect(verdicts(await read([pair({ replicas: young })], NOW + 70_000))).toEqual([]);
    const slow = ['a', 'b'].map((name) => replica(name, NOW, [60_000, 60_000, 60_000, 60_000]));
    expect(verdicts(await read([pair({ replicas: slow })], NOW + 200_000))).toEqual([]);
  });

  it.each([
    ['all', [], /relabel_configs drop all/u],
    ['some', [{ quiet: 1 }], /gone silent.*tandem ha retire.*relabel_configs/u],
  ])('names the relabeling for a silent cluster while that drops %s samples', async (_share, kept, text) => {
    const dropped = [{ quiet: 1 }];
    const ingest = instanceOf({
      tandem_ingest_relabel_dropped_samples_total: dropped,
      tandem_ingest_samples_total: kept,
    });
    expect(JSON.stringify((await read([unheard(pair())], NOW, [ingest])).findings)).toMatch(text);
  });

  it.each<[string, Partial<Cluster>, number, boolean]>([
    ['are new', { electedAtMs: NOW - 10_000 }, 3600, false],
    ['have just been found by ingest', {}, 10, false],
    ['have standbys that ingest has not sampled', { replicas: [replica('a'), replica('b')] }, 3600, false],
    ['have lost their standbys', { replicas: [replica('a'), replica('b', T0)] }, 3600, true],
    ['stay alone', {}, 3600, true],
  ])('judges whether clusters with equal targets are one pair if they %s', async (_name, state, uptime, isDoubled) => {
    const clusters = ['eu', 'us'];
    const headers = { 'x-scope-orgid': 't' };
    const site = new Site(clusters.map((cluster) => ({ labels: { cluster, __replica__: 'a' }, headers })));
    for (let second = 0; second < 40; second++) await site.advance();
    const reports = (await site.advance()).map((one) => ({
      ...one,
      report: { ...one.report, startedAtMs: NOW_MS - uptime * 1000 },
    }));
    const stored = clusters.map((cluster) => pair({ cluster, electedAtMs: T0, replicas: [replica('a')], ...state }));
    const { strays } = await read(stored, NOW, reports);
    expect(strays.some(({ problem }) => problem.includes('write the same series'))).toBe(isDoubled);
  });

  it.each([15, 30])('names a shared name at an interval of %d s, and never a missing standby', async (interval) => {
    const labels = { cluster: 'prod', __replica__: 'a' };
    const verdictsAt = async (senders: number): Promise<ReadonlyMap<string, number>> => {
      const site = new Site(
        Array.from({ length: senders }, () => ({ labels, interval, headers: { 'x-scope-orgid': 't' } })),
        NOW,
      );
      const first = new Map<string, number>();
      for (let second = 1; second <= 60; second++) {
        const instances = await site.advance();
        const nowMs = NOW + second * 1000;
        const log = await emptyLog(() => nowMs);
        await log.append([
          pair({ electedAtMs: NOW, heardAtMs: nowMs, receivedAtMs: nowMs, replicas: [replica('a', nowMs)] }),
        ]);
        const reports = () => Promise.resolve({ instances, problem: null, recent: () => [] });
        const snapshot = await new PairsReader({
          log,
          topics: TOPICS,
          now: () => nowMs,
          signal,
          instances: reports,
        }).read();
        for (const verdict of verdicts(snapshot)) first.set(verdict, first.get(verdict) ?? second);
      }
      return first;
    };
    expect([...(await verdictsAt(2)).keys()]).toEqual(['shared name']);
    expect([...(await verdictsAt(1))]).toEqual([['no standby', 36]]);
  });

  it('says that a replica is down right after the failover that it has caused', async () => {
    const site = new Site([{ labels: { cluster: 'prod', __replica__: 'a' }, headers: { 'x-scope-orgid': 't' } }]);
    for (let second = 0; second < 40; second++) await site.advance();
    const failedOver = pair({ electedAtMs: NOW, replicas: [replica('a'), replica('b', NOW - 30_000)] });
    expect(verdicts(await read([failedOver], NOW, await site.advance()))).toEqual(['no standby']);
  });

  it('gives no score to a standby that is gone, nor to any replica of a silent cluster', async () => {
    const scores = ({ pairs }: PairsSnapshot): unknown => pairs[0]?.replicas.map(({ score }) => score);
    expect(scores(await read([pair({ replicas: [replica('a'), replica('b', NOW - 30_000)] })]))).toEqual([
      expect.any(Number),
      null,
    ]);
    expect(scores(await read([pair()], NOW + 600_000))).toEqual([null, null]);
  });

  it('counts no replica of a pair that is silent, not even the elected one', async () => {
    const { counts } = await read([unheard(pair({ cluster: 'dead' })), pair()]);
    expect(counts).toMatchObject({ clusters: 2, replicas: 2 });
  });

  it('counts down from the silence that dedup has counted', async () => {
    expect((await read([pair({ silentMs: 12_000 })])).pairs[0]?.failoverAtMs).toBe(NOW + 18_000);
  });

  it('counts the failovers of a day, and calls four automatic ones in half an hour flapping', async () => {
    const calm = [pair(), electionOutput(), failover(NOW - 90_000_000), failover(NOW - 2_000_000)];
    calm.push(failover(NOW, 'operator'), failover(NOW), failover(NOW), failover(NOW));
    const snapshot = await read(calm);
    expect([snapshot.counts, verdicts(snapshot)]).toEqual([{ clusters: 1, replicas: 2, failoversIn24h: 5 }, []]);
    expect(verdicts(await read([...calm, failover(NOW)]))).toEqual(['flapping']);
  });

  it('counts more failovers than it keeps', async () => {
    const snapshot = await read([pair(), ...Array.from({ length: 150 }, (_, index) => failover(T0 + index))]);
    const { elections } = snapshot.electionsOf({ tenant: 't', cluster: 'prod' });
    expect([snapshot.counts.failoversIn24h, elections.length, elections[0]?.electedAtMs]).toEqual([150, 100, T0 + 50]);
  });

  it('summarises many findings of a kind, and names senders that lack a label', async () => {
    const sender = senderRecord.encode({ tenant: 't', cluster: 'x', replica: null, sinceMs: T0, heardAtMs: NOW });
    const { findings } = await read([
      ...['c', 'd', 'e', 'f'].map((cluster) => pair({ cluster, pinned: true })),
      unheard(pair({ cluster: 'a/\u202e' })),
      { topic: TOPICS.clusters, partition: 0, key: Buffer.from('t//sender/x'), ...sender },
    ]);
    expect(findings.map(({ problem, link }) => [problem, link])).toEqual([
      ['Cluster t/a/\uFFFD has gone silent.', '#/pairs/t/a%2F%E2%80%AE'],
      ['4 clusters have a pin, which prevents failovers.', '#/pairs?verdict=pinned'],
      [expect.stringMatching(/^A sender of cluster t\/x lacks the replica label, so those series are not/u), '#/pairs'],
    ]);
  });

  it('says that nobody is paged for a single sender that is no agent, as when it drops up', async () => {
    const sender = senderRecord.encode({ tenant: 't', cluster: 'x', replica: null, sinceMs: T0, heardAtMs: NOW });
    const record = { topic: TOPICS.clusters, partition: 0, key: Buffer.from('t//sender/x'), ...sender };
    expect((await read([record])).findings).toMatchObject([
      { problem: expect.stringContaining('nobody is paged'), remedy: expect.stringMatching(/"up".*\?cluster=/u) },
    ]);
  });

  it('names a single agent only while it is silent, or shares its cluster with a pair', async () => {
    const agent = (cluster: string, unheardMs: number | null = null): OutgoingRecord =>
      agentOutput(cluster, { heardAtMs: NOW, unheardMs });
    const lacking = (cluster: string): OutgoingRecord => ({
      topic: TOPICS.clusters,
      partition: 0,
      key: Buffer.from(`t//sender/${cluster}`),
      ...senderRecord.encode({ tenant: 't', cluster, replica: null, sinceMs: T0, heardAtMs: NOW }),
    });
    const besidePair = [pair(), agent('prod'), lacking('prod')];
    const { findings } = await read([agent('live'), lacking('live'), agent('edge', 200_000), ...besidePair]);
    expect(findings.map(({ problem }) => problem)).toEqual([
      'The agent of cluster t/edge has gone silent.',
      'A sender of cluster t/prod lacks the replica label, so those series are not deduplicated.',
    ]);
  });

  it('applies each record once, and drops a forgotten cluster', async () => {
    const log = await emptyLog(() => NOW);
    const reader = new PairsReader({ log, topics: TOPICS, now: () => NOW, signal });
    await log.append([pair(), pair({ cluster: 'old' }), failover(NOW)]);
    await reader.read();
    await log.append([{ ...pair({ cluster: 'old' }), value: null }, failover(NOW)]);
    expect((await reader.readToEnd()).counts).toEqual({ clusters: 1, replicas: 2, failoversIn24h: 2 });
  });

  it('answers from a recent state while the log is slow, but not from an old one', async () => {
    const log = await emptyLog(() => NOW);
    let nowMs = NOW;
    const reader = new PairsReader({ log, topics: TOPICS, now: () => nowMs, signal, timeoutMs: 1000 });
    const first = await reader.read();
    log.partitions = () => new Promise(() => undefined);
    nowMs += 2000;
    expect(await reader.read()).toBe(first);
    nowMs += 2000;
    await expect(reader.read()).rejects.toThrow('the log has not delivered them');
  });

  it('says so when the log does not answer', async () => {
    const log = { partitions: () => new Promise(() => undefined) } as unknown as RecordReader;
    const reader = new PairsReader({ log, topics: TOPICS, now: () => NOW, signal, timeoutMs: 1 });
    await expect(reader.read()).rejects.toThrow('the log has not delivered them');
  });
});
