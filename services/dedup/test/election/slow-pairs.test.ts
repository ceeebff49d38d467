import { describe, expect, test } from '@jest/globals';
import { decodeSamplesHeaders, encodeSamplesHeaders } from '@tandem/records';

import { ElectionTable, type JudgedRecord } from '../../src/election/election-table.ts';
import { DEFAULT_ELECTION_SETTINGS } from '../../src/election/settings.ts';
import { judgedRecord } from '../../src/replica-record.ts';
import { merge, scrapes } from '../merge/pair.ts';
import { SETTINGS } from '../support/pipeline.ts';
import { elections, type ElectionSummary, outage, recordsOf, type Sender, START_MS } from './senders.ts';

function changes(records: readonly JudgedRecord[]): readonly ElectionSummary[] {
  return elections(new ElectionTable(DEFAULT_ELECTION_SETTINGS), records).slice(1);
}

/** Returns a pair with one target, which the standby scrapes this many seconds after the elected replica. */
function pair(every: number, phase: number, more: Partial<Sender> = {}): readonly Sender[] {
  return [
    { replica: 'a', every, ...more },
    { replica: 'b', every, from: phase },
  ];
}

/** Returns the wait for a batch deadline, which is 0 to 5 s and differs between requests. */
function batching(seed: number): (at: number) => number {
  return (at) => ((Math.imul(Math.round(at) + seed, 0x9e3779b1) >>> 16) % 5001) / 1000;
}

/** Returns the record as dedup reads it if it has the header `resumed`. */
function resumed(record: JudgedRecord): JudgedRecord {
  const sent = { tenant: 'user', pair: { cluster: 'c', replica: 'b' }, samples: 0, receivedAtMs: 0, downTargets: [] };
  const decoded = decodeSamplesHeaders(encodeSamplesHeaders({ ...sent, protocol: '1.0', resumed: true }));
  if (!decoded.ok) throw new Error(decoded.problem);
  return { ...judgedRecord(decoded.headers, 0), ...record };
}

describe('a pair that sends less often than the failover timeout', () => {
  test.each([
    [60, 9, 69],
    [60, 30, 90],
    [60, 59, 119],
    [300, 9, 309],
    // At 63 s the elected replica could still be waiting for its batch deadline.
    [60, 3, 123],
  ])('every %i s, with the standby %i s later, fails over %i s after the last request', (every, phase, after) => {
    for (const last of [0, every, 20 * every]) {
      const records = recordsOf(pair(every, phase, { until: last + 1 }), 30 * every);
      expect(changes(records)).toEqual([[last + after, 'b', 'failover']]);
    }
  });

  test.each([
    [3, 124],
    [9, 70],
    [45, 106],
    [59, 120],
  ])(
    'every 60 s, with the standby %i s later, continues its series within %i s of the last scrape',
    async (phase, after) => {
      const last = 600;
      const hasContinuedBy = async (seconds: number): Promise<boolean> => {
        const ofA = scrapes('a', 'x', { every: 60, from: 0, until: last + 1 });
        const ofB = scrapes('b', 'x', { every: 60, from: phase, until: last + seconds });
        const output = await merge(
          [...ofA, ...ofB],
          SETTINGS,
          1,
          last + seconds - Math.max(last + 0.2, ofB.at(-1)?.at ?? 0),
        );
        return output.get('x')?.at(-1)?.replica === 'b';
      };
      expect([await hasContinuedBy(after - 2), await hasContinuedBy(after)]).toEqual([false, true]);
    },
  );

  test.each([30, 60, 300])('every %i s never switches, whatever the phase and the batching', (every) => {
    for (let phase = 5.1; phase < every + 5; phase += every / 60) {
      const senders = pair(every, phase).map((sender, i) => ({ ...sender, jitter: batching(i) }));
      expect([phase, changes(recordsOf(senders, 40 * every))]).toEqual([phase, []]);
    }
  });

  test('keeps an elected replica that scrapes its two targets together while the standby spreads them', () => {
    const senders = [...pair(60, 140), { replica: 'a', every: 60, from: 5 }, { replica: 'b', every: 60, from: 165 }];
    expect(changes(recordsOf(senders, 3600))).toEqual([]);
  });

  test.each([65, 100, 600])('does not switch after an outage of %i s if the standby returns first', (seconds) => {
    for (const phase of [1, 9, 20, 40, 59]) {
      const records = recordsOf(pair(60, phase), 2400);
      for (let from = 1200.5; from < 1260; from += 5) {
        const delayed = outage(outage(records, 'b', from, from + seconds), 'a', from, from + seconds + 10);
        expect([phase, from, changes(delayed)]).toEqual([phase, from, []]);
      }
    }
  });

  test('does not switch if Tandem is back for the standby’s request, before the elected replica retries', () => {
    const records = outage(recordsOf(pair(60, 20), 2400), 'a', 1195, 1224);
    const marked = records.map((record) => (record.timestampMs === START_MS + 1_220_000 ? resumed(record) : record));
    expect([changes(records), changes(marked)]).toEqual([[[1220, 'b', 'failover']], []]);
  });
});

describe('a pair of collectors that pass on pushes once a minute', () => {
  /** Each service has its own moment, and its push becomes two batches with one timestamp and no `up`. */
  function collector(replica: string, moments: readonly number[], until = Infinity): readonly Sender[] {
    const wait = batching(replica === 'a' ? 0 : 77);
    return moments.flatMap((from) =>
      [8192, 300].map((size, batch) => ({
        replica,
        every: 60,
        from,
        until,
        samples: () => size,
        up: () => [0, 0] as const,
        jitter: (at: number) => (at === 0 && replica === 'a' ? 0 : 0.01 + wait(at + batch) / 5),
      })),
    );
  }

  const SERVICES = [[0], [0, 2], [0, 20], [0, 44], [0, 7, 50], [0, 15, 30, 45]].map((moments) => ({ moments }));

  test.each(SERVICES)('at $moments s never switches, however much later the standby pushes', ({ moments }) => {
    for (const later of [0, 1, 9, 25, 31, 46, 59]) {
      const ofB = moments.map((moment) => moment + later);
      const records = recordsOf([...collector('a', moments), ...collector('b', ofB)], 3600);
      expect([later, changes(records)]).toEqual([later, []]);
    }
  });

  test.each(SERVICES)('at $moments s switches once when the elected one stops', ({ moments }) => {
    const records = recordsOf([...collector('a', moments, 1190), ...collector('b', moments)], 3600);
    expect(changes(records)).toEqual([[expect.any(Number), 'b', 'failover']]);
    expect(changes(records)[0]?.[0]).toBeLessThan(1190 + 120);
  });
});
