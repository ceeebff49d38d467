import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { Report } from '@tandem/admin/terminal/output';
import { printed } from '@tandem/admin/test/printed';
import type { OutgoingRecord } from '@tandem/log';
import type { MemoryLog } from '@tandem/log/memory';
import { type Sender, senderKey, senderRecord } from '@tandem/records';

import { listClusters as listClustersAnswer } from '../../src/commands/list.ts';
import { showCluster as showClusterAnswer } from '../../src/commands/show.ts';
import { agentOutput, clusterOutput, emptyLog, storedReplica, T0, TOPICS } from '../ha-log.ts';

const listClusters = printed(listClustersAnswer);
const showCluster = printed(showClusterAnswer);

const MINUTE = 60_000;
const NOW = T0 + 3 * MINUTE;

let log: MemoryLog;
beforeEach(async () => {
  log = await emptyLog();
});
afterEach(() => log.close());

const list = ({ json = false } = {}): Promise<Report> =>
  listClusters(log, TOPICS, { tenant: undefined, json, nowMs: NOW });
const show = (cluster: string): Promise<Report> =>
  showCluster(log, TOPICS, { tenant: undefined, cluster, json: false, nowMs: NOW });
const parsed = ({ text }: Report): unknown => JSON.parse(text);

/** Builds the record of an unpaired sender first seen at T0. */
function senderOutput(over: Partial<Sender>): OutgoingRecord {
  const value: Sender = { tenant: 't', cluster: null, replica: null, sinceMs: T0, heardAtMs: T0 + MINUTE, ...over };
  const key = senderKey(value.tenant, value.cluster, value.replica);
  return { topic: TOPICS.clusters, partition: 0, key, ...senderRecord.encode(value) };
}

describe('sender verdicts', () => {
  it('say that a standby is silent, although dedup’s last verdict on it is ok', async () => {
    const heard = { a: T0 + MINUTE, b: T0 };
    const replicas = Object.entries(heard).map(([replica, lastRecordMs]) => storedReplica(replica, lastRecordMs));
    const verdicts = replicas.map(({ replica }) => ({ replica, verdict: 'ok', aheadMs: 0 }));
    await log.append([clusterOutput({ heardAtMs: heard.a, replicas, verdicts })]);
    expect((await list()).text).toMatch(/ b: silent$/mu);
    expect((await show('prod')).text).toMatch(/^b .* silent$/mu);
    expect(parsed(await list({ json: true }))).toMatchObject([
      { replicas: [{ verdict: 'ok' }, { verdict: 'silent' }] },
    ]);
  });

  it('are shown for a cluster’s replicas', async () => {
    const seen = ['a', 'b', 'c'].map((replica) => storedReplica(replica, T0));
    const verdict = (replica: string, said: string, aheadMs = 0) => ({
      replica,
      verdict: said,
      aheadMs,
    });
    const some = [verdict('a', 'ok'), verdict('b', 'shared'), verdict('c', 'clock-ahead', 21_000)];
    await log.append([
      clusterOutput({ heardAtMs: T0, replicas: seen, verdicts: some }),
      clusterOutput({
        cluster: 'well',
        heardAtMs: T0,
        replicas: seen,
        verdicts: [verdict('a', 'ok'), verdict('b', 'ok')],
      }),
    ]);
    const { text } = await list();
    expect(text).toMatch(/^t +prod .* 0 +b: shared, c: clock-ahead by 21.0s$/m);
    expect(text).toMatch(/^t +well .* 0 +ok$/m);
    expect((await show('prod')).text).toMatch(/^c .* clock-ahead by 21.0s$/m);
    expect(parsed(await list({ json: true }))).toMatchObject([
      {
        replicas: [
          { replica: 'a', verdict: 'ok', ahead_seconds: 0 },
          { replica: 'b', verdict: 'shared' },
          { replica: 'c', verdict: 'clock-ahead', ahead_seconds: 21 },
        ],
      },
      { replicas: [{ verdict: 'ok' }, { verdict: 'ok' }, { verdict: null }] },
    ]);
  });

  it('are shown for unpaired senders that were seen recently', async () => {
    await log.append([
      senderOutput({ cluster: 'prod', replica: null }),
      senderOutput({ cluster: null, replica: 'r1' }),
      senderOutput({ cluster: 'gone', replica: null }),
      { topic: TOPICS.clusters, partition: 0, key: senderKey('t', 'gone', null), value: null },
      senderOutput({ cluster: 'silent', replica: null, heardAtMs: NOW - 3_600_000 }),
    ]);
    const { text, notes } = await list();
    expect(text).toMatch(
      /^t +prod +- +replica-label-missing +2026-03-01T12:00:00.000Z \(3m ago\) +2026-03-01T12:01:00.000Z/m,
    );
    expect(text).toMatch(/^t +- +r1 +cluster-label-missing /m);
    expect(text).not.toMatch(/gone|silent/);
    expect(notes).toEqual(['no clusters']);
    expect(parsed(await list({ json: true }))).toMatchObject([
      {
        tenant: 't',
        cluster: 'prod',
        replica: null,
        verdict: 'replica-label-missing',
        since: '2026-03-01T12:00:00.000Z',
      },
      { tenant: 't', cluster: null, replica: 'r1', verdict: 'cluster-label-missing' },
    ]);
  });
});

it('lists every single agent once, with the time of its last request', async () => {
  const agent = (cluster: string, heardAtMs: number): OutgoingRecord => agentOutput(cluster, { heardAtMs });
  const reported = senderOutput({ cluster: 'us', replica: null });
  await log.append([reported, agent('us', NOW), agent('eu', NOW), agent('silent', NOW - 60 * MINUTE)]);
  const verdict = 'replica-label-missing';
  expect(parsed(await list({ json: true }))).toMatchObject([
    { cluster: 'eu', replica: null, verdict, last_heard: '2026-03-01T12:03:00.000Z' },
    { cluster: 'silent', replica: null, verdict, last_heard: '2026-03-01T11:03:00.000Z' },
    { cluster: 'us', replica: null, verdict, last_heard: '2026-03-01T12:03:00.000Z' },
  ]);
  expect((await list()).notes).toEqual([]);
});
