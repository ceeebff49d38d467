// Reads the samples of chosen series from all servers.
import { labelsKey } from '@tandem/promql';

import type { LabelledCopy } from '../servers/server.ts';
import type { Joined, Sides } from '../servers/sides.ts';
import type { Part } from './parts.ts';

export type ReadSeries = Joined<LabelledCopy>;

const MAX_SAMPLES = 20_000_000;

export class Sample {
  readonly #sides: Sides;
  readonly #onProgress: (series: number) => void;
  readonly #read = new Set<string>();
  #samples = 0;
  #isCut = false;

  constructor(sides: Sides, onProgress: (series: number) => void) {
    this.#sides = sides;
    this.#onProgress = onProgress;
  }

  /** Whether something was left unread to bound the memory. */
  get isCut(): boolean {
    return this.#isCut;
  }

  /** Returns the series that no earlier call has returned. */
  async read(parts: Iterable<Part> | AsyncIterable<Part>): Promise<readonly ReadSeries[]> {
    const found: ReadSeries[] = [];
    for await (const { selector, wanted } of parts) {
      this.#isCut = this.#samples > MAX_SAMPLES;
      if (this.#isCut) break;
      const keys = new Set(wanted.map(labelsKey).filter((key) => !this.#read.has(key)));
      if (keys.size === 0) continue;
      for await (const some of this.#sides.gather(selector, { ask: (server, matchers) => server.read(matchers) })) {
        for (const series of some.filter(({ scraped }) => keys.has(labelsKey(scraped)))) {
          found.push(series);
          for (const { timesMs } of [...series.references, ...series.stored]) this.#samples += timesMs.length;
        }
      }
      for (const key of keys) this.#read.add(key);
      this.#onProgress(this.#read.size);
    }
    return found;
  }
}
