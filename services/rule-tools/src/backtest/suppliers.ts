import type { Label } from '@tandem/prometheus/series';
import type { DedupedHeaders } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';

/** An alert across many clusters has more suppliers than anyone would read. */
const MAX_SUPPLIERS = 1000;

/** A replica whose samples rules have selected. Its names are empty for senders that are no pair. Times are Unix ms. */
export interface Supplier {
  readonly cluster: string;
  readonly replica: string;
  readonly samples: number;
  readonly firstMs: number;
  readonly lastMs: number;
  /** The series of its last sample. */
  readonly series: readonly Label[];
}

/** Whether no label has another value than the wanted one. It may be missing, because rules add and remove labels. */
export function agreesWith(labels: readonly Label[], wanted: readonly Label[]): boolean {
  return wanted.every(({ name, value }) => (labels.find((label) => label.name === name)?.value ?? value) === value);
}

/** Counts the samples of the selected series that agree with some labels, by the replica that sent them. */
export class Suppliers {
  readonly #about: readonly Label[];
  readonly #byReplica = new Map<string, Supplier>();

  constructor(about: readonly Label[]) {
    this.#about = about;
  }

  get all(): readonly Supplier[] {
    return [...this.#byReplica.values()];
  }

  /** Wraps the reader of one record. */
  watching(
    reader: SampleReader,
    pair: DedupedHeaders['pair'],
    [fromMs, toMs]: readonly [number, number],
  ): SampleReader {
    const { cluster = '', replica = '' } = pair ?? {};
    const key = JSON.stringify([cluster, replica]);
    let current: readonly Label[] | undefined;
    const count = (timeMs: number): void => {
      const known = this.#byReplica.get(key);
      const isFull = known === undefined && this.#byReplica.size >= MAX_SUPPLIERS;
      if (current === undefined || timeMs < fromMs || timeMs > toMs || isFull) return;
      const { samples = 0, firstMs = timeMs } = known ?? {};
      const last = known !== undefined && known.lastMs > timeMs ? known : { lastMs: timeMs, series: current };
      this.#byReplica.set(key, { ...last, cluster, replica, samples: samples + 1, firstMs: Math.min(firstMs, timeMs) });
    };
    return {
      ...reader,
      series: (high, low, labels, hasEnded) => {
        const id = reader.series(high, low, labels, hasEnded);
        const own = id < 0 ? undefined : labels();
        current = own && agreesWith(own, this.#about) ? own : undefined;
        return id;
      },
      sample: (series, timeMs, value) => {
        count(timeMs);
        reader.sample(series, timeMs, value);
      },
      histogram: (series, timeMs, message) => {
        count(timeMs);
        reader.histogram(series, timeMs, message);
      },
    };
  }
}
