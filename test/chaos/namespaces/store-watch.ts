import { until } from '@tandem/testing';

import { sampleKey } from '../../harness/data/traced-samples.ts';
import { type ChaosRun, WATERMARK_DELAY_MS } from '../run.ts';

/** Follows a run as its store sees it. */
export class StoreWatch {
  readonly #run: ChaosRun;
  readonly #newestMs = new Map<string, number>();
  readonly #seen = new Set<string>();
  #read = 0;
  #repeated = 0;

  constructor(run: ChaosRun) {
    this.#run = run;
  }

  /**
   * Waits until every series has a sample from after this call, and then until the rules are as far as usual. Notes
   * both times, and the samples that the store has received again since the last note.
   */
  async untilCurrent(when: string): Promise<void> {
    const startMs = Date.now();
    const timeTo = async (isWanted: (series: string) => boolean, fromMs: number): Promise<string> => {
      await this.#untilNewer(isWanted, fromMs, when);
      return `${((Date.now() - startMs) / 1000).toFixed(1)} s`;
    };
    const samples = await timeTo((series) => !isRecorded(series), startMs);
    const rules = await timeTo(isRecorded, startMs - WATERMARK_DELAY_MS);
    this.#run.note(`${when}: samples in ${samples}, rules in ${rules}, ${this.#repeated} samples repeated`);
    this.#repeated = 0;
  }

  async #untilNewer(isWanted: (series: string) => boolean, fromMs: number, when: string): Promise<void> {
    let behind: string[] = [];
    const isCurrent = (): boolean => {
      this.#readDeliveries();
      const wanted = [...this.#newestMs].filter(([series]) => isWanted(series));
      behind = wanted.filter(([, ms]) => ms < fromMs).map(([series]) => series);
      return wanted.length > 0 && behind.length === 0;
    };
    await until(isCurrent, {
      what: `new samples of all series in the store ${when}`,
      timeoutMs: 180_000,
      detail: () => `${behind.length} are behind, such as ${behind.slice(0, 5).join(', ')}\n${this.#run.describe()}`,
    });
  }

  #readDeliveries(): void {
    const { deliveries } = this.#run.receiver;
    for (const sample of deliveries.slice(this.#read).flatMap(({ samples }) => samples)) {
      if (this.#seen.has(sampleKey(sample))) this.#repeated += 1;
      this.#seen.add(sampleKey(sample));
      this.#newestMs.set(sample.series, Math.max(sample.timestampMs, this.#newestMs.get(sample.series) ?? 0));
    }
    this.#read = deliveries.length;
  }
}

function isRecorded(series: string): boolean {
  return series.includes('/cluster:');
}
