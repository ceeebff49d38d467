// A guest's `up` goes to the stream of its host, so only ingest sees it beside the guest's stale markers.
import { type GroupKey, isUpKey, type RunScrapes, upKeyOf } from '@tandem/remote-write';

/** The series of one request that have the same key. */
export interface ScrapedPart {
  readonly key: GroupKey;
  readonly runs: { readonly keys: readonly number[]; readonly scrapes: RunScrapes };
}

/** Returns the guests that have stale markers, if the request shows that none of those is from a failed scrape. */
export function guestsWithTrueEnds(
  guests: readonly ScrapedPart[],
  all: readonly ScrapedPart[],
): ReadonlySet<ScrapedPart> {
  const ending = guests.filter(({ runs }) => runs.scrapes.some((scrape) => scrape?.content === 'markers'));
  if (ending.length === 0) return new Set();
  const sound = soundScrapesIn(all);
  const hasTrueEnds = ({ key, runs }: ScrapedPart): boolean =>
    runs.keys.every((target, run) => {
      const scrape = runs.scrapes[run];
      if (scrape === undefined) return false;
      const isSound = (witness: number): boolean => sound.has(nameOf(key, witness, scrape.timestampMs));
      return scrape.content !== 'markers' || isSound(target) || isSound(upKeyOf(target));
    });
  return new Set(ending.filter(hasTrueEnds));
}

/** A failed scrape has an `up` of 0, and only markers for its series. A removed target has a marker for its `up`. */
function soundScrapesIn(parts: readonly ScrapedPart[]): ReadonlySet<string> {
  const sound = new Set<string>();
  for (const { key, runs } of parts) {
    for (const [run, target] of runs.keys.entries()) {
      const scrape = runs.scrapes[run];
      if (scrape !== undefined && scrape.content !== (isUpKey(target) ? 'zeros' : 'markers'))
        sound.add(nameOf(key, target, scrape.timestampMs));
    }
  }
  return sound;
}

function nameOf(key: GroupKey, target: number, timestampMs: number): string {
  return `${target} ${timestampMs} ${key.kind === 'pair' ? key.replica : ''}`;
}
