import { describe, expect, test } from '@jest/globals';

import type { TracedSample } from '../../data/traced-samples.ts';
import { Findings } from '../../judge/findings.ts';
import { auditRollups } from '../../judge/log/audit-rollups.ts';
import type { BodyRecord, LogContents } from '../../judge/log/contents.ts';

type Rollups = LogContents['rollups'];
type Record = Rollups[number];

const HEADERS = { tenant: 'anonymous', protocol: '1.0', samples: 1, receivedAtMs: 0 } as const;

function record(partition: number, offset: number, samples: readonly (readonly [string, number, number])[]): Record {
  const opened = samples.map(([series, timestampMs, value]): TracedSample => ({
    series,
    replica: '',
    timestampMs,
    value,
  }));
  const timeMs = samples[0]?.[1] ?? 0;
  const span = { minTimestampMs: timeMs, maxTimestampMs: timeMs };
  const headers = { ...HEADERS, span, sourcePartition: partition, sourceOffset: 0 };
  return { partition, offset, appendedMs: 0, headers, samples: opened } satisfies BodyRecord<unknown>;
}

/** There are two partitions. No watermark follows the last sample of the first. */
const DEDUPED = [
  record(0, 1, [['c0/s', 900, 10]]),
  record(0, 3, [['c0/s', 1900, 20]]),
  record(0, 5, [['c0/s', 2900, 30]]),
  record(1, 1, [['-/t', 950, 30]]),
];
const WATERMARKS = [0, 1].flatMap((partition) => [
  { partition, offset: 0, watermarkMs: 500 },
  { partition, offset: 2, watermarkMs: 1000 },
  { partition, offset: 4, watermarkMs: 2100 },
]);

function evaluation(timeMs: number, sum: number, samples: number): readonly Record[] {
  return [
    record(0, timeMs, [
      ['c0/cluster:chaos:sum', timeMs, sum],
      ['c0/cluster:chaos:samples', timeMs, samples],
      ['c0/cluster:chaos:share', timeMs, sum / (sum + 30)],
    ]),
    record(1, timeMs, [
      ['-/cluster:chaos:sum', timeMs, 30],
      ['-/cluster:chaos:samples', timeMs, 1],
      ['-/cluster:chaos:share', timeMs, 30 / (sum + 30)],
    ]),
  ];
}

const FIRST = evaluation(1000, 10, 1);
const SECOND = evaluation(2000, 20, 2);

function findingsOf(rollups: Rollups): readonly string[] {
  const findings = new Findings();
  const evaluations = auditRollups({ deduped: DEDUPED, watermarks: WATERMARKS, rollups }, findings);
  return [String(evaluations), ...findings.lines.map((line) => line.split(':')[0] ?? '')];
}

describe('the audit of rollups', () => {
  test('accepts a complete run of evaluations, wherever it starts', () => {
    expect(findingsOf([...FIRST, ...SECOND])).toEqual(['2']);
    expect(findingsOf(SECOND)).toEqual(['1']);
  });

  test('finds missing, duplicate and unexpected evaluations', () => {
    expect(findingsOf(FIRST)).toEqual(['2', 'evaluation missing in rollups']);
    expect(findingsOf([...FIRST, ...SECOND, ...SECOND.slice(1)])).toEqual([
      '2',
      'evaluation more than once in rollups',
    ]);
    expect(findingsOf([...FIRST, ...SECOND, ...evaluation(4000, 30, 3)])).toEqual([
      '2',
      'unexpected evaluation in rollups',
    ]);
  });

  test('checks an evaluation that runs ahead of the watermark against all samples', () => {
    expect(findingsOf([...FIRST, ...SECOND, ...evaluation(3000, 30, 3)])).toEqual(['3']);
    expect(findingsOf([...FIRST, ...SECOND, ...evaluation(3000, 20, 2)])).toEqual([
      '3',
      'evaluation with a wrong value',
    ]);
  });

  test('finds an evaluation over the wrong samples', () => {
    expect(findingsOf([...FIRST, ...evaluation(2000, 20, 1)])).toEqual(['2', 'evaluation with a wrong value']);
    expect(findingsOf([...FIRST, ...evaluation(2000, 30, 2)])).toEqual(['2', 'evaluation with a wrong value']);
  });

  test('finds sums that are always 5 % off, and a run without results', () => {
    const high = [...evaluation(1000, 10.5, 1), ...evaluation(2000, 21, 2)];
    expect(findingsOf(high)).toEqual(['2', 'evaluation with a wrong value']);
    expect(findingsOf([])).toEqual(['2', 'evaluation missing in rollups']);
  });

  test('counts the evaluations that it leaves out at either end', () => {
    const findings = new Findings();
    const deduped = [...DEDUPED, record(1, 5, [['-/t', 5000, 30]])];
    auditRollups({ deduped, watermarks: WATERMARKS, rollups: SECOND }, findings);
    expect(findings.excuses.lines).toEqual([
      '1 × an evaluation before the first that all partitions have',
      '3 × an evaluation after the last watermark',
    ]);
  });

  test('finds results that stop because the watermarks do', () => {
    const findings = new Findings();
    const deduped = [...DEDUPED, record(1, 5, [['-/t', 160_000, 30]])];
    auditRollups({ deduped, watermarks: WATERMARKS, rollups: [...FIRST, ...SECOND] }, findings);
    expect(findings.lines).toEqual([expect.stringContaining('evaluations stop while samples go on')]);
  });
});
