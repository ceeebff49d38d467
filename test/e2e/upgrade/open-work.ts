import { compress, encode, REQUEST_HEADERS } from '@tandem/remote-write';

import { post } from '../../harness/load/write-request.ts';
import type { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';

/** In `seam` the elected replica dies, and in `fill` it loses its target. */
export const FAULTY_CLUSTERS = ['seam', 'fill'] as const;
/** The standby scrapes this much later, so its samples can be told from the elected replica's. */
const STANDBY_LATER_MS = 300;
/** One series is in every eighth scrape only, so the old build stops before it has continued that series. */
export const SLOW_EVERY = 8;
/** The one sample of `early` is this old, so rollup moves it to the topic `windows`. */
const EARLY_MS = 6_000_000;

export const SUBQUERY_STEPS = 240;

/** The results of the first rule are 1 while the long window has its sample. Those of the second count its steps. */
export const LATER_RULES = `
  - name: later
    interval: 1s
    rules:
      - { record: 'all:early', expr: 'sum(count_over_time(early[3h]))', labels: { cluster: window } }
      - { record: 'all:steps', expr: 'count_over_time(sum(scrape_number)[4m:1s])', labels: { cluster: subquery } }
`;

export interface Faults {
  /** The numbers of the first scrape with the faults, and of the first after the target has recovered. */
  readonly firstScrape: number;
  readonly recoveredScrape: number;
}

type Series = Parameters<typeof encode>[1][number];

/** Scrapes that leave a failover seam, a fill and a long window open when the old build stops. */
export class OpenWork {
  faults: Faults;

  constructor(faults: Faults = { firstScrape: Infinity, recoveredScrape: Infinity }) {
    this.faults = faults;
  }

  async send(url: string, number: number, timestampMs: number): Promise<void> {
    const sendOf = async (cluster: string): Promise<void> => {
      for (const replica of ['a', 'b']) {
        const atMs = timestampMs + (replica === 'b' ? STANDBY_LATER_MS : 0);
        const series = this.#scrape(cluster, replica, number, atMs);
        if (series.length === 0) continue;
        const { status, text } = await post(url, compress(encode('v1', series)), REQUEST_HEADERS.v1);
        if (status !== 204) throw new Error(`cannot send scrape ${number} of ${cluster}: ${status} ${text}`);
      }
    };
    await settleAll(FAULTY_CLUSTERS.map(sendOf));
  }

  #scrape(cluster: string, replica: string, number: number, timestampMs: number): readonly Series[] {
    const series = (name: string, sample: Partial<Series['samples'][number]> = {}): Series => ({
      labels: Object.entries({ __name__: name, __replica__: replica, cluster, instance: 'node', job: 'node' }).map(
        ([name, value]) => ({ name, value }),
      ),
      samples: [{ timestampMs, value: number, ...sample }],
    });
    const { firstScrape, recoveredScrape } = this.faults;
    const isFaulty = replica === 'a' && number >= firstScrape;
    if (cluster === 'seam') {
      if (isFaulty) return [];
      const early = number === 0 && replica === 'a' ? [series('early', { timestampMs: timestampMs - EARLY_MS })] : [];
      return [...early, series('fast'), ...(number % SLOW_EVERY === 0 ? [series('slow')] : [])];
    }
    if (!isFaulty || number >= recoveredScrape) return [series('fast'), series('up', { value: 1 })];
    return [
      ...(number === firstScrape ? [series('fast', { value: NaN, stale: true })] : []),
      series('up', { value: 0 }),
    ];
  }
}

/** Returns the numbers of the scrapes that a store has of a series, in order of arrival. */
export function scrapesIn(store: Recorder, cluster: string, name: string): readonly number[] {
  const [, samples = []] = [...store.samples(cluster)].find(([series]) => series.includes(name)) ?? [];
  return samples.map(({ value }) => value);
}
