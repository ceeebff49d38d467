// Judges a copy that changes its replica by the replicas that have scraped throughout.
import { Excuses } from '@tandem/testing';

import type { Sample, Samples, Span } from '../data/samples.ts';
import { isMarker, neighbours } from './promise.ts';

export interface SeamBounds {
  /** The widest allowed step within a series. */
  readonly spacingMs: number;
  /** Their samples of the same span as the copy's. */
  readonly replicas: readonly Samples[];
}

export interface SeamOutcome {
  readonly faults: readonly string[];
  readonly excuses: Excuses;
}

/** Dedup fills a hole only after the third sample, so a replica must have been steady for this many steps before. */
const LEARNING_STEPS = 3;
/** A copy with this many times a replica's scrapes has those of two. */
const DOUBLED = 1.75;

/** Finds holes, doubled series and counter resets that no replica's own copy has. */
export function judgeSeams(copy: Samples, { spacingMs, replicas }: SeamBounds): SeamOutcome {
  const faults = replicas.some(({ size }) => size > 0) ? [] : ['no replica has a sample'];
  const excuses = new Excuses();
  for (const series of new Set([copy, ...replicas].flatMap((samples) => [...samples.keys()]))) {
    const list = copy.get(series) ?? [];
    // A store may drop samples whose value is NaN.
    const originals = replicas.map((replica) => (replica.get(series) ?? []).filter((sample) => !isMarker(sample)));
    for (const hole of holesOf(timesWithEnds(list, originals), spacingMs)) {
      const around = { fromMs: hole.fromMs - LEARNING_STEPS * spacingMs, toMs: hole.toMs + spacingMs };
      if (originals.every((own) => isSteady(own, around, spacingMs)))
        faults.push(`${series}: a hole of ${hole.toMs - hole.fromMs} ms`);
      else excuses.add('a hole where the replica has skipped a scrape too');
    }
    for (const own of originals.filter((each) => each.length > LEARNING_STEPS)) {
      const span = { fromMs: (own[0]?.timestampMs ?? 0) - spacingMs / 2, toMs: own.at(-1)?.timestampMs ?? 0 };
      const scrapes = new Set(timesOf(list).filter((atMs) => atMs >= span.fromMs && atMs <= span.toMs)).size;
      if (scrapes > DOUBLED * own.length && isSteady(own, span, spacingMs))
        faults.push(`${series}: has ${scrapes} scrapes for ${own.length}`);
    }
    if (isCounter(series) && falls(list) && !originals.some(falls)) faults.push(`${series}: falls`);
  }
  return { faults, excuses };
}

/** Adds the times at which the replicas begin and end, so that a missing beginning or end is a hole too. */
function timesWithEnds(list: readonly Sample[], originals: readonly (readonly Sample[])[]): number[] {
  if (originals.some((own) => own.length <= LEARNING_STEPS)) return timesOf(list);
  const fromMs = Math.max(...originals.map((own) => own[0]?.timestampMs ?? Infinity));
  const toMs = Math.min(...originals.map((own) => own.at(-1)?.timestampMs ?? -Infinity));
  return [fromMs, ...timesOf(list), toMs];
}

function holesOf(timesMs: readonly number[], spacingMs: number): Span[] {
  return neighbours(timesMs).flatMap(([fromMs, toMs]) => (toMs - fromMs > spacingMs ? { fromMs, toMs } : []));
}

function isSteady(own: readonly Sample[], { fromMs, toMs }: Span, spacingMs: number): boolean {
  return own.length > 1 && !holesOf(timesOf(own), spacingMs).some((hole) => hole.toMs > fromMs && hole.fromMs < toMs);
}

function timesOf(list: readonly Sample[]): number[] {
  return list.map(({ timestampMs }) => timestampMs);
}

function isCounter(series: string): boolean {
  return /"__name__":"\w+_(total|count|sum|bucket)"/.test(series);
}

function falls(list: readonly Sample[]): boolean {
  return list.some(({ value }, i) => value < (list[i - 1]?.value ?? -Infinity));
}
