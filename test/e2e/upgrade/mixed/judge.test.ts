import { describe, expect, test } from '@jest/globals';

import type { TracedSample } from '../../../harness/data/traced-samples.ts';
import type { LogContents } from '../../../harness/judge/log/contents.ts';
import { SentLedger } from '../../../harness/load/ledger.ts';
import { NEWEST_COMMIT } from '../old-build.ts';
import { judge, type MixedRun } from './judge.ts';

/** The upgrade begins at the third scrape, and the rollback at the sixth. */
const TIMES_MS = [1000, 2000, 3000, 4000, 5000, 6000, 7000, 8000];
const HISTORY = { upgradeMs: 3000, rollbackMs: 6000, healedMs: 8000, missed: 1 };
const CLUSTERS = ['steady', 'late'];
const PAGES = ['Trouble firing', 'Trouble resolved'];
const LOAD = '-/load';
const SUM = '-/cluster:chaos:sum';

/** Returns what becomes of a sample. */
type Damage = (sample: TracedSample) => readonly TracedSample[];
type Damages = Partial<Record<'ingest' | 'dedup' | 'rollup' | 'forward', Damage>>;

const kept: Damage = (sample) => [sample];
const lost: Damage = () => [];
const repeated: Damage = (sample) => [sample, sample];
const doubled: Damage = (sample) => [sample, { ...sample, series: `${sample.series}-copy` }];
const off: Damage = (sample) => [{ ...sample, value: sample.value * 1.05 }];

function only(series: string, damage: Damage, timesMs: readonly number[] = TIMES_MS): Damage {
  return (sample) => (sample.series === series && timesMs.includes(sample.timestampMs) ? damage(sample) : [sample]);
}

function samplesOf(valuesAt: (scrape: number) => Readonly<Record<string, number>>): readonly TracedSample[] {
  return TIMES_MS.flatMap((timestampMs, scrape) =>
    Object.entries(valuesAt(scrape)).map(([series, value]) => ({ series, replica: '', timestampMs, value })),
  );
}

const SENT = samplesOf((scrape) => ({
  [LOAD]: 100 + scrape,
  'steady/scrape_number': scrape,
  'late/scrape_number': scrape,
}));
const RESULTS = samplesOf((scrape) => ({
  [SUM]: 100 + scrape,
  '-/cluster:chaos:samples': scrape + 1,
  '-/cluster:chaos:share': 1,
  'steady/number': scrape,
  'late/number': scrape,
}));

/** Each sample gets a record, which is appended at the sample's time. */
function recordsOf(samples: readonly TracedSample[]): LogContents['deduped'] {
  return samples.map((sample, offset) => {
    const before = samples[offset - 1];
    const headers = {
      tenant: sample.series.startsWith('-/') ? 'anonymous' : 'one',
      protocol: '1.0',
      samples: 1,
      receivedAtMs: sample.timestampMs,
      span: { minTimestampMs: sample.timestampMs, maxTimestampMs: sample.timestampMs },
      sourcePartition: 0,
      sourceOffset: offset,
      ...(before && { highTimestampMs: before.timestampMs }),
    } as const;
    return { partition: 0, offset, appendedMs: sample.timestampMs, headers, samples: [sample] };
  });
}

/** The services after a damaged one pass on what they get. */
function runWith({ ingest = kept, dedup = kept, rollup = kept, forward = kept }: Damages): MixedRun {
  const ledger = new SentLedger();
  ledger.sent(SENT.filter(({ series }) => series === LOAD));
  ledger.acknowledged(SENT);
  const logged = SENT.flatMap(ingest);
  const deduped = logged.flatMap(dedup);
  const results = RESULTS.flatMap(rollup);
  return {
    ...HISTORY,
    commit: NEWEST_COMMIT,
    ledger,
    numbered: CLUSTERS.map((cluster) => ({ cluster, scrapesMs: TIMES_MS, wasSilent: cluster === 'late' })),
    contents: {
      samples: recordsOf(logged).map((record) => ({ ...record, headers: { ...record.headers, downTargets: [] } })),
      deduped: recordsOf(deduped),
      rollups: recordsOf(results),
      watermarks: [
        { partition: 0, offset: 0, watermarkMs: 0 },
        { partition: 0, offset: deduped.length, watermarkMs: HISTORY.healedMs },
      ],
      elections: [],
      clusters: [],
      rejects: [],
    },
    deliveries: [{ samples: [...deduped, ...results].flatMap(forward) }],
    badRequests: [],
    pages: PAGES,
    duePages: PAGES,
  };
}

function kindsIn(run: MixedRun): readonly string[] {
  return judge(run).lines.map((line) => line.split(':')[0] ?? '');
}

test('a whole run passes without an excuse', () => {
  const { lines, excuses } = judge(runWith({}));
  expect([...lines, ...excuses.lines]).toEqual([]);
});

describe.each([NEWEST_COMMIT, '3a42f4e'] as const)('the judge of a run beside %s', (commit) => {
  test.each<[string, Damages, string]>([
    ['a scrape that ingest loses', { ingest: only(LOAD, lost, [4000]) }, 'acknowledged, not in samples'],
    ['a scrape that dedup loses', { dedup: only(LOAD, lost, [4000]) }, 'not the samples of a sender without HA labels'],
    ['a scrape that forward loses', { forward: only(LOAD, lost, [4000]) }, 'never delivered'],
    ['a lost scrape of the silent cluster', { ingest: only('late/scrape_number', lost, [7000]) }, 'lost'],
    ['a series that dedup doubles', { dedup: only(LOAD, doubled) }, 'not the samples of a sender without HA labels'],
    ['a series that forward doubles', { forward: only(LOAD, doubled) }, 'delivery differs from deduped'],
    ['a series that rollup doubles', { rollup: only(SUM, doubled) }, 'unexpected evaluation in rollups'],
    ['a repeat in the upgrade', { rollup: only(SUM, repeated, [4000]) }, 'evaluation more than once in rollups'],
    ['samples that are 5 % off', { forward: only(LOAD, off) }, 'delivery differs from deduped'],
    ['a sum that is 5 % off', { rollup: only(SUM, off) }, 'evaluation with a wrong value'],
    ['a cluster’s results that are 5 % off', { rollup: only('late/number', off) }, 'a wrong value'],
    ['a lost sum', { rollup: only(SUM, lost, [7000]) }, 'evaluation missing in rollups'],
    ['a lost result of a cluster', { rollup: only('steady/number', lost, [7000]) }, 'a hole in a rule'],
    ['a rule that stops at the rollback', { rollup: only('steady/number', lost, [7000, 8000]) }, 'a hole in a rule'],
    ['a rule that begins late', { rollup: only('steady/number', lost, [1000, 2000, 3000]) }, 'a hole in a rule'],
    ['a rule without results', { rollup: only('late/number', lost) }, 'a series is missing'],
  ])('finds %s', (_, damages, kind) => {
    expect(kindsIn({ ...runWith(damages), commit })).toContain(kind);
  });

  test.each([
    ['lost', PAGES.slice(1)],
    ['doubled', ['Trouble firing', ...PAGES]],
  ])('finds a %s page', (_, pages) => {
    expect(kindsIn({ ...runWith({}), commit, pages })).toEqual(['not the pages that were due']);
  });
});

test.each<[string, Damages, string]>([
  [
    '1 × a result that an early build skipped for a silent cluster',
    { rollup: only('late/number', lost, [7000]) },
    'a hole in a rule',
  ],
  [
    '1 × a result that an early build recorded again',
    { rollup: only(SUM, repeated, [7000]) },
    'evaluation more than once in rollups',
  ],
  ['8 × a sample that was sent again beside an early build', { forward: only(LOAD, repeated) }, 'stored twice'],
  [
    '6 × a result from the start of the installation',
    { rollup: only(SUM, off, [2000]) },
    'evaluation with a wrong value',
  ],
])('7b0213ac is excused for %s, and the newest release is not', (excuse, damages, kind) => {
  const run = runWith(damages);
  expect(kindsIn(run)).toContain(kind);
  const { lines, excuses } = judge({ ...run, commit: '7b0213ac' });
  expect(lines).toEqual([]);
  expect(excuses.lines).toContain(excuse);
});
