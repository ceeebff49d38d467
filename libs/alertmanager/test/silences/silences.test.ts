import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { SilenceTable } from '../../src/silences/silence-table.ts';
import {
  checkSilence,
  expireSilence,
  newerSilence,
  type RequestedSilence,
  setSilence,
  type Silence,
  silenceMatches,
  silenceState,
} from '../../src/silences/silence.ts';
import { labels, matcher } from '../fixtures.ts';

const sets = [[matcher('=', 'a', '1')]];
const silence = (own: Partial<Silence> = {}): Silence => ({
  id: 's1',
  matcherSets: sets,
  startsAtMs: 10_000,
  endsAtMs: 20_000,
  updatedAtMs: 5000,
  createdBy: 'somebody',
  comment: '',
  annotations: new Map(),
  ...own,
});
const wanted = (own: Partial<RequestedSilence> = {}): RequestedSilence => ({
  matcherSets: [[{ type: '=', name: 'a', value: '1' }]],
  startsAtMs: 10_000,
  endsAtMs: 20_000,
  createdBy: 'somebody',
  comment: '',
  annotations: new Map(),
  ...own,
});

describe('a requested silence', () => {
  it.each([
    [{ matcherSets: [] }, 'at least one matcher set required'],
    [{ matcherSets: [[]] }, 'matcher set 0: at least one matcher required'],
    [
      { matcherSets: [[{ type: '=', name: 'a', value: '' }]] },
      'matcher set 0: at least one matcher must not match the empty string',
    ],
    [
      { matcherSets: [[{ type: '=~', name: 'a', value: '.*' }]] },
      'matcher set 0: at least one matcher must not match the empty string',
    ],
    [
      { matcherSets: [[{ type: '=', name: '', value: 'x' }]] },
      'invalid label matcher 0 in set 0: invalid label name ""',
    ],
    [
      { matcherSets: [[{ type: '=~', name: 'a', value: '(' }]] },
      'invalid label matcher 0 in set 0: invalid regular expression "(": error parsing regexp: missing closing ): `(`',
    ],
    [{ startsAtMs: 2, endsAtMs: 1 }, 'end time must not be before start time'],
  ] as const)('is rejected with Alertmanager’s messages (Z1): %#', (own, error) => {
    expect(checkSilence(wanted(own), 'default')).toEqual({ ok: false, error });
  });

  it.each(['!=', '!~'] as const)('is accepted when its only matcher is %s', (type) => {
    const matcherSets = [[{ type, name: 'alertname', value: 'Watchdog' }]];
    expect(checkSilence(wanted({ matcherSets }), 'default').ok).toBe(true);
  });

  it('is accepted when one matcher does not match the empty string', () => {
    const checked = checkSilence(
      wanted({
        matcherSets: [
          [
            { type: '!=', name: 'a', value: 'x' },
            { type: '=', name: 'b', value: '1' },
          ],
        ],
      }),
      'default',
    );
    expect(checked.ok).toBe(true);
  });

  const other = [[matcher('=', 'a', '2')]];
  it.each([
    // The columns are the time, the change and whether it happens in place.
    [5000, { endsAtMs: 30_000 }, true],
    [5000, { startsAtMs: 6000 }, true],
    [5000, { startsAtMs: 4000 }, false],
    [5000, { matcherSets: other }, false],
    [15_000, { endsAtMs: 30_000 }, true],
    [15_000, { startsAtMs: 10_999 }, true],
    [15_000, { startsAtMs: 11_000 }, false],
    [15_000, { endsAtMs: 15_000 }, true],
    [15_000, { endsAtMs: 14_999 }, false],
    [15_000, { matcherSets: other }, false],
    [25_000, { endsAtMs: 30_000 }, false],
  ])('at %d with %j is updated in place: %s', (nowMs, change, inPlace) => {
    const known = silence();
    const { silence: result, expired } = setSilence(known, { ...known, ...change }, nowMs, 's2');
    expect(result).toMatchObject({ id: inPlace ? 's1' : 's2', updatedAtMs: nowMs });
    expect(expired).toEqual(inPlace ? undefined : expireSilence(known, nowMs));
    const earliest = inPlace ? ((change as Partial<Silence>).startsAtMs ?? known.startsAtMs) : nowMs;
    expect(result.startsAtMs).toBeGreaterThanOrEqual(earliest);
  });
});

describe('a stored silence', () => {
  it('is active at its start and expired at its end', () => {
    expect([9999, 10_000, 19_999, 20_000].map((nowMs) => silenceState(silence(), nowMs))).toEqual([
      'pending',
      'active',
      'active',
      'expired',
    ]);
  });

  it('can be expired only once', () => {
    expect(expireSilence(silence(), 15_000)).toMatchObject({
      startsAtMs: 10_000,
      endsAtMs: 15_000,
      updatedAtMs: 15_000,
    });
    expect(expireSilence(silence(), 5000)).toMatchObject({ startsAtMs: 5000, endsAtMs: 5000 });
    expect(expireSilence(silence(), 20_001)).toBeUndefined();
  });

  it('applies to alerts that match all matchers of any set', () => {
    const meant = silence({
      matcherSets: [[matcher('=', 'a', '1'), matcher('=', 'b', '2')], [matcher('=~', 'c', 'x+')]],
    });
    expect(silenceMatches(meant, labels({ a: '1' }))).toBe(false);
    expect(silenceMatches(meant, labels({ a: '1', b: '2' }))).toBe(true);
    expect(silenceMatches(meant, labels({ c: 'xx' }))).toBe(true);
  });

  it('converges on the latest update, in any arrival order', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.nat(1000), { minLength: 1, maxLength: 6 }), (times) => {
        const last = times.map((updatedAtMs) => silence({ updatedAtMs })).reduce((a, b) => newerSilence(a, b));
        expect(last.updatedAtMs).toBe(Math.max(...times));
      }),
    );
  });
});

describe('SilenceTable', () => {
  const MATCHERS = [
    matcher('=', 'a', '1'),
    matcher('=', 'a', '2'),
    matcher('=', 'b', ''),
    matcher('!=', 'a', '1'),
    matcher('=~', 'a', '1|2'),
  ];

  it('agrees with a full scan after any inserts, updates and deletes', async () => {
    const step = fc.record({
      id: fc.constantFrom('s1', 's2', 's3'),
      matchers: fc.array(fc.constantFrom(...MATCHERS), { minLength: 1, maxLength: 2 }),
      others: fc.array(fc.constantFrom(...MATCHERS), { minLength: 1, maxLength: 2 }),
      startsAtMs: fc.nat(100),
      length: fc.nat(100),
      deleted: fc.boolean(),
      asked: fc.constantFrom('1', '2'),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
        const table = new SilenceTable();
        for (const [index, { id, matchers, others, startsAtMs, length, deleted, asked }] of steps.entries()) {
          if (deleted) table.delete(id);
          else {
            const matcherSets = [matchers, others];
            table.put(silence({ id, matcherSets, startsAtMs, endsAtMs: startsAtMs + length, updatedAtMs: index + 1 }));
          }
          const alertLabels = labels({ a: asked });
          const expected = [...table.values()]
            .filter((known) => silenceMatches(known, alertLabels) && silenceState(known, 50) === 'active')
            .map((known) => known.id);
          expect(table.silencedBy(asked, alertLabels, 50)).toEqual(expected.toSorted());
        }
      }),
    );
  });

  it('collects silences once the retention has passed since their end', () => {
    const table = new SilenceTable();
    table.put(silence());
    expect(table.pastRetention(20_999, 1000)).toEqual([]);
    expect(table.pastRetention(21_000, 1000)).toEqual(['s1']);
  });
});
