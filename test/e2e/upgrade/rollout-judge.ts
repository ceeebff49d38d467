import { distinct, type Sample } from '../../harness/data/samples.ts';
import { Findings } from '../../harness/judge/findings.ts';
import type { Recorder } from '../../harness/servers/recorder.ts';
import { has, type OldCommit } from './old-build.ts';
import { CLUSTERS, type Scrapes } from './scrapes.ts';

/** What was sent, stored and paged while one build replaced another. */
export interface RolloutRun {
  readonly commit: OldCommit;
  readonly scrapes: Scrapes;
  readonly store: Pick<Recorder, 'samples' | 'disorder'>;
  /** Roll-ups are due at least up to this time, Unix ms. */
  readonly rolledUpMs: number;
  /** The notifications that came and those that were due, such as `Notified firing`. */
  readonly pages: readonly string[];
  readonly duePages: readonly string[];
}

/** The store has every scrape and roll-up once and in order, and each page has come once. */
export function judgeRollout({ commit, scrapes, store, rolledUpMs, pages, duePages }: RolloutRun): Findings {
  const findings = new Findings();
  const expected = scrapes.expected();
  for (const cluster of CLUSTERS) {
    const stored = store.samples(cluster);
    for (const series of new Set([...expected.keys(), ...stored.keys()])) {
      const difference = firstDifference(distinct(stored.get(series) ?? []), expected.get(series) ?? []);
      if (difference !== undefined)
        findings.add('not the samples that were sent', `${cluster} ${series} ${difference}`);
    }
  }

  const results = [...store.samples('').values()].flatMap((samples) => distinct(samples));
  const firstMs = results[0]?.timestampMs ?? rolledUpMs;
  const length = Math.max(results.length, Math.floor((rolledUpMs - firstMs) / 1000) + 1);
  const difference = firstDifference(results, scrapes.expectedRollups(firstMs, length));
  if (difference !== undefined) findings.add('not the results of the rule', difference);

  for (const sample of store.disorder) {
    if (has(commit, 'exactHandover')) findings.add('stored twice or out of order', sample);
    else findings.excuses.add('a sample that was sent again beside an early build');
  }
  if (pages.toSorted().join() !== duePages.toSorted().join())
    findings.add('not the pages that were due', `[${pages.join(', ')}]`);
  return findings;
}

function firstDifference(stored: readonly Sample[], expected: readonly Sample[]): string | undefined {
  const textOf = (sample: Sample | undefined): string => (sample ? `${sample.timestampMs}=${sample.value}` : 'nothing');
  for (let at = 0; at < Math.max(stored.length, expected.length); at++)
    if (textOf(stored[at]) !== textOf(expected[at])) return `has ${textOf(stored[at])}, not ${textOf(expected[at])}`;
  return undefined;
}
