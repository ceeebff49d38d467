import { Refused } from '@tandem/admin/refused';
import { formatMatcher, type Matcher } from '@tandem/alertmanager';
import { type Silence, SILENCE_CHOICES, type SilenceList } from '@tandem/api/alerts';

import { matchersOf } from '../../api/matcher-views.ts';
import type { SilenceView } from '../../api/views.ts';
import { inSlices } from '../../time/slices.ts';
import type { AlertSearch } from './alert-search.ts';
import { countOf, filterOf, hasWords } from './parameters.ts';

const FIRST_ROWS = 25;

/** Filters the silences, and returns the first ones. @throws {Refused} if a parameter is invalid */
export async function listSilences(
  silences: readonly SilenceView[],
  search: AlertSearch,
  query: URLSearchParams,
): Promise<SilenceList> {
  const { matchers, words } = filterOf(query);
  const limit = countOf(query, 'limit', FIRST_ROWS);
  const choice = SILENCE_CHOICES.find((name) => name === (query.get('state') ?? 'current'));
  if (choice === undefined) throw new Refused(400, `cannot read state: expected ${SILENCE_CHOICES.join(', ')}`);
  const found: SilenceView[] = [];
  await inSlices(silences, (silence) => {
    const texts = (): string[] => [
      silence.id,
      silence.createdBy,
      silence.comment,
      ...silence.matchers.map(({ value }) => value),
    ];
    if (matchers.every((matcher) => concerns(silence, matcher)) && hasWords(words, texts)) found.push(silence);
  });
  const current = found.filter(({ status }) => status.state !== 'expired');
  const covers = new Map<SilenceView, number>();
  for (const silence of current) covers.set(silence, await search.countCovered(silence));
  const inState = (state: string): readonly SilenceView[] => found.filter(({ status }) => status.state === state);
  const active = inState('active');
  const pending = inState('pending');
  const expired = inState('expired');
  const unused = active.filter((silence) => covers.get(silence) === 0);
  const chosen = { current, active, pending, unused, expired }[choice];
  return {
    counts: {
      current: current.length,
      active: active.length,
      pending: pending.length,
      unused: unused.length,
      expired: expired.length,
    },
    total: chosen.length,
    silences: chosen.slice(0, limit).map((silence) => ({ ...silenceOf(silence), covers: covers.get(silence) ?? null })),
  };
}

/** A silence is found by one of its own matchers, or by a matcher that accepts a value that it names. */
function concerns({ matchers }: SilenceView, wanted: Matcher): boolean {
  return matchersOf(matchers.filter(({ name }) => name === wanted.name)).some(
    ({ type, value }) => (type === wanted.type && value === wanted.value) || (type === '=' && wanted.matches(value)),
  );
}

export function silenceOf({
  id,
  status,
  matchers,
  startsAt,
  endsAt,
  createdBy,
  comment,
  warning,
}: SilenceView): Silence {
  return {
    id,
    state: status.state === 'active' || status.state === 'pending' ? status.state : 'expired',
    matchers: matchersOf(matchers).map(formatMatcher),
    startsAtMs: Date.parse(startsAt),
    endsAtMs: Date.parse(endsAt),
    createdBy,
    comment,
    warning,
  };
}
