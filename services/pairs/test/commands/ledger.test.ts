import { describe, expect, test } from '@jest/globals';
import { printed } from '@tandem/admin/test/printed';
import type { TallyRow } from '@tandem/dedup';
import type { OutgoingRecord } from '@tandem/log';
import { clusterKey, ledgerRowRecord, tallyRecord } from '@tandem/records';

import { clusterLedger as clusterLedgerAnswer } from '../../src/commands/ledger.ts';
import type { LedgerBy } from '../../src/ledger/ledger.ts';
import { clusterOutput, electionOutput, emptyLog, T0, TOPICS } from '../ha-log.ts';

const clusterLedger = printed(clusterLedgerAnswer);

const MINUTE = 60_000;
const ROW: TallyRow = {
  tenant: 't',
  cluster: 'prod',
  replica: 'a',
  minuteMs: T0,
  epoch: null,
  records: 1,
  samples: 10,
  emitted: 9,
  caughtUp: 0,
  filled: 0,
  markers: 0,
  held: 0,
  dropped: { repeat: 1 },
  widestSeamMs: 0,
};

function written(over: Partial<TallyRow>, throughOffset: number, partition = 0): OutgoingRecord {
  const row = { ...ROW, ...over };
  const record = ledgerRowRecord.encode({ ...row, sourcePartition: partition, throughOffset });
  return { topic: TOPICS.ledger, partition, key: clusterKey(row.tenant, row.cluster ?? ''), ...record };
}

function tallied(generation: number, index: number, rows: readonly Partial<TallyRow>[]): OutgoingRecord {
  const tally = { generation, index, lanes: [], rows: rows.map((row) => ({ ...ROW, ...row })) };
  return { topic: TOPICS.tallies, partition: 0, key: null, ...tallyRecord.encode(tally) };
}

async function ledgerOf(records: readonly OutgoingRecord[], by: LedgerBy = 'replica') {
  const log = await emptyLog();
  await log.append([clusterOutput(), ...records]);
  const query = { tenant: undefined, cluster: 'prod', json: true, rangeMs: 60 * MINUTE, nowMs: T0 + 5 * MINUTE, by };
  const { text } = await clusterLedger(log, TOPICS, query);
  const table = await clusterLedger(log, TOPICS, { ...query, json: false });
  return {
    ledger: JSON.parse(text) as { readonly rows: readonly unknown[]; readonly switches: readonly unknown[] },
    table,
  };
}

describe('tandem ha ledger', () => {
  test('sums ledger rows and open tallies by replica', async () => {
    const { ledger, table } = await ledgerOf([
      written({}, 100),
      written({ minuteMs: T0 + MINUTE, dropped: {} }, 200),
      written({ replica: 'b', emitted: 0, dropped: { standby: 10 } }, 200),
      written({ cluster: 'other' }, 200),
      tallied(200, 0, []),
      tallied(200, 1, [{ minuteMs: T0 + 2 * MINUTE }]),
    ]);
    expect(ledger.rows).toMatchObject([
      { replica: 'a', records: 3, samples: 30, emitted: 27, dropped: { repeat: 2 } },
      { replica: 'b', samples: 10, emitted: 0, dropped: { standby: 10 } },
    ]);
    expect(table.text).toMatch(/^a +3 +30 +27 +0 +0 +0 +repeat 2$/mu);
  });

  test('does not double-count tallies that are already in the ledger', async () => {
    const { ledger } = await ledgerOf([tallied(100, 0, [{}]), written({}, 200)]);
    expect(ledger.rows).toMatchObject([{ samples: 10 }]);
  });

  test('by minute: a row for each minute and replica', async () => {
    const { ledger, table } = await ledgerOf([written({}, 100), written({ minuteMs: T0 + MINUTE }, 200)], 'minute');
    expect(ledger.rows).toMatchObject([
      { minute: '2026-03-01T12:00:00.000Z', samples: 10 },
      { minute: '2026-03-01T12:01:00.000Z', samples: 10 },
    ]);
    expect(table.text).toContain('Total:');
  });

  test('shows the counts of each failover', async () => {
    const elected = { epoch: 2, replica: 'b', previousReplica: 'a', previousReceivedAtMs: T0, reason: 'failover' };
    const { ledger } = await ledgerOf([
      electionOutput({ ...elected, electedAtMs: T0 + MINUTE }),
      written({ replica: 'b', epoch: 2, emitted: 6, caughtUp: 5, markers: 1 }, 100),
    ]);
    expect(ledger.switches).toEqual([
      {
        epoch: 2,
        time: '2026-03-01T12:01:00.000Z',
        from: 'a',
        to: 'b',
        reason: 'failover',
        caught_up: 5,
        stale_markers: 1,
      },
    ]);
  });

  test('counts for a failover what the standby supplied before it was elected', async () => {
    const silent = { epoch: 2, replica: 'b', previousReplica: 'a', previousReceivedAtMs: T0 + 110_000 };
    const { ledger } = await ledgerOf([
      electionOutput({ ...silent, reason: 'failover', electedAtMs: T0 + 140_000 }),
      written({ replica: 'b', filled: 100 }, 100),
      written({ replica: 'b', minuteMs: T0 + MINUTE, filled: 4 }, 200),
      written({ replica: 'b', minuteMs: T0 + 2 * MINUTE, filled: 3 }, 300),
      written({ replica: 'b', minuteMs: T0 + 2 * MINUTE, epoch: 1, markers: 1 }, 300),
      written({ replica: 'a', minuteMs: T0 + 2 * MINUTE, filled: 100 }, 300),
    ]);
    expect(ledger.switches).toMatchObject([{ caught_up: 7, stale_markers: 1 }]);
  });

  test('reports an empty range', async () => {
    const { table } = await ledgerOf([]);
    expect(table.notes).toEqual(['nothing was counted in this range: try a longer --range']);
  });
});
