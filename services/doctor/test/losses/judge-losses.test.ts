import { expect, test } from '@jest/globals';
import { instanceOf, type MetricFields, NOW_MS } from '@tandem/admin/test/reports';
import { emptyLog } from '@tandem/pairs/test/ha-log';
import { ledgerRowRecord } from '@tandem/records';

import { judgeLosses, type LossEvidence } from '../../src/losses/judge-losses.ts';
import { LedgerDrops } from '../../src/losses/ledger-drops.ts';
import { DAY_MS } from '../../src/losses/loss.ts';

type Change = Partial<LossEvidence>;

const HEALTHY: LossEvidence = {
  instances: [instanceOf({}, { startedAtMs: 0 })],
  problem: null,
  audits: new Map([['t/c', { faults: 0 }]]),
  ledger: { drops: [], isComplete: true },
  rejects: { rejects: [], isComplete: true },
  undelivered: [],
  nowMs: NOW_MS,
};

const counter = (name: string, labels: Record<string, string>, quiet = 600): MetricFields => ({
  [`tandem_${name}_total`]: [{ labels, value: 7, quiet }],
});
const counted = (...all: Parameters<typeof counter>): Change => ({ instances: [instanceOf(counter(...all))] });

function rejected(agoMs: number, detail = ''): Change {
  const row = { id: '0-0', by: 'forward/s', target: 's', reason: 'refused', detail, tenant: 't', cluster: 'c' };
  return { rejects: { rejects: [{ ...row, samples: 9, rejectedAtMs: NOW_MS - agoMs }], isComplete: true } };
}

function problemsWith(change: Change): readonly string[] {
  return judgeLosses({ ...HEALTHY, ...change }).findings.map(({ problem }) => problem);
}

test.each<[string, Change]>([
  ['the standby’s copies', counted('dedup_dropped_samples', { reason: 'standby' })],
  ['writes that senders retry', counted('ingest_refused_requests', { reason: 'log-unavailable' })],
  ['redirected writes', counted('http_requests_not_admitted', { route: '/api/v1/write', status: '307' })],
  ['samples that relabeling drops', counted('forward_dropped_samples', { reason: 'relabeled' })],
  ['rejects that were sent again', counted('forward_dropped_samples', { reason: 'refused' })],
  ['repeats that a store refuses', rejected(0, 'may be a repeat: HTTP 400')],
  ['the day before’s counts', counted('dedup_lost_to_retention_records', {}, 86_401)],
  ['the day before’s rejects', rejected(DAY_MS)],
])('%s are no loss', (_, change) => {
  expect(judgeLosses({ ...HEALTHY, ...change }).answer).toBe('No loss was found in the last 24 hours.');
});

test.each<[string, Change]>([
  ['The audit found 2 faults in t/c', { audits: new Map([['t/c', { faults: 2 }]]) }],
  ['1 record with up to 9 samples did not get into s (refused), last 3h', rejected(3 * 3_600_000)],
  ['up to 7 records that had not reached s, last 10m', counted('forward_lost_to_retention_records', { target: 's' })],
  ['denied to 7 writes (401)', counted('http_requests_not_admitted', { route: '/api/v1/write', status: '401' })],
  ['Dedup dropped 7 samples', counted('dedup_dropped_samples', { reason: 'too-many-clusters' })],
])('the answer has "%s"', (words, change) => {
  expect(problemsWith(change)).toEqual([expect.stringContaining(words)]);
});

test.each<[string, MetricFields, string]>([
  ['is still down', {}, 'Retention has removed up to 7,080 samples that have yet to reach s.'],
  [
    'has come to the gap',
    counter('forward_lost_to_retention_records', { target: 's' }),
    'up to 7 records that had not reached s',
  ],
])('a loss to retention is told once if the store %s', (_, counters, words) => {
  const metrics = { ...counters, tandem_forward_retention_loss: [{ labels: { target: 's' }, value: 7080 }] };
  expect(problemsWith({ instances: [instanceOf(metrics)] })).toEqual([expect.stringContaining(words)]);
});

test.each<[string, Change]>([
  ['Not read in full: the ledger', { ledger: { drops: [], isComplete: false } }],
  ['Not read in full: the audit, the rejects', { audits: undefined, rejects: undefined }],
  ['Not read in full: the counters', { instances: [] }],
  ['Not counted: 1 reject', rejected(0, 'may be a repeat: HTTP 400')],
  ['no result for 1 cluster', { audits: new Map([['t/c', null]]) }],
  ['only since a start 1h', { instances: [instanceOf({})] }],
])('the answer admits "%s"', (words, change) => {
  expect(judgeLosses({ ...HEALTHY, ...change }).limits).toEqual([expect.stringContaining(words)]);
});

test.each(['rate-limited', 'log-full'])(
  'a refusal as %s is a possible loss, because a sender may give up',
  (reason) => {
    const { answer, findings } = judgeLosses({
      ...HEALTHY,
      ...counted('ingest_refused_requests', { reason }),
    });
    expect([answer, findings.length]).toEqual(['Samples may have been lost in the last 24 hours.', 1]);
  },
);

test('a loss in the ledger is told once, however often it is read and counted, and for a day', async () => {
  const log = await emptyLog();
  const topic = 'tandem.ledger';
  const key = {
    tenant: 't',
    cluster: 'c',
    replica: 'a',
    minuteMs: NOW_MS,
    epoch: 1,
    sourcePartition: 0,
    throughOffset: 1,
  };
  const counts = { records: 1, samples: 12, emitted: 0, caughtUp: 0, filled: 0, markers: 0, held: 0, widestSeamMs: 0 };
  const row = ledgerRowRecord.encode({ ...key, ...counts, dropped: { standby: 5, 'series-limit': 7 } });
  await log.append([{ topic, partition: 0, key: null, ...row }]);
  const drops = new LedgerDrops(log, topic);
  const { signal } = new AbortController();
  await drops.read(NOW_MS, signal);
  const instances = ['ingest_refused_requests', 'ingest_dropped_samples', 'dedup_dropped_samples'].map((name) =>
    instanceOf(counter(name, { reason: 'series-limit' })),
  );
  const ledger = await drops.read(NOW_MS + DAY_MS, signal);
  expect(problemsWith({ instances, ledger })).toEqual([expect.stringContaining('dropped 7 samples (series-limit)')]);
  expect(problemsWith({ ledger: await drops.read(NOW_MS + DAY_MS + 1, signal) })).toEqual([]);
});

test('what a replaced store never got is listed, with the replay that sends it', () => {
  const undelivered = [{ target: 'old', successor: 'new', fromMs: 60_000, untilMs: 120_000 }];
  const { answer, findings } = judgeLosses({ ...HEALTHY, undelivered, nowMs: 180_000 });
  expect(answer).toBe('Samples may have been lost in the last 24 hours.');
  expect(findings).toEqual([
    {
      health: 'warning',
      problem: expect.stringContaining(
        'The samples since 1970-01-01T00:01:00.000Z were undelivered when the store old',
      ),
      remedy: expect.stringContaining(
        '"tandem replay --target=new --from=1970-01-01T00:01:00.000Z --to=1970-01-01T00:02:00.000Z"',
      ),
    },
  ]);
});
