import { DEDUP_METRICS } from '@tandem/dedup';
import { FORWARD_METRICS } from '@tandem/forward';
import type { Metrics } from '@tandem/runtime/telemetry';

const TAKING_OVER = DEDUP_METRICS.takingOver.name;
const BYTES = DEDUP_METRICS.datedBytes.name;
const BYTE_SECONDS = DEDUP_METRICS.ageByteSeconds.name;
const REREAD = DEDUP_METRICS.reread.name;
const FORWARD_LAG = FORWARD_METRICS.lagSeconds.name;

/** How far dedup and each target are behind, in seconds. */
export type Delays = ReadonlyMap<string, number>;

/**
 * Measures the delays over all threads. Dedup's is the mean age of the samples that it has committed since the last
 * reading. Its lag would not do, because after a downtime the backlog is at the senders and not in the log.
 */
export class DelayMeter {
  readonly #metrics: Pick<Metrics, 'read'>;
  #before = { bytes: Infinity, byteSeconds: 0, rereadBytes: Infinity };

  constructor(metrics: Pick<Metrics, 'read'>) {
    this.#metrics = metrics;
  }

  /**
   * While a partition's state is rebuilt, nobody knows how far it is behind. It is also `rebuilding` while dedup reads
   * more again than it commits, as when many pods fail. A partition that moved then would have to read all that anew.
   */
  async read(): Promise<Delays | 'rebuilding'> {
    const series = await this.#metrics.read([TAKING_OVER, REREAD, BYTES, BYTE_SECONDS, FORWARD_LAG]);
    const bytes = series.get(BYTES)?.[0]?.value ?? 0;
    const byteSeconds = series.get(BYTE_SECONDS)?.[0]?.value ?? 0;
    const rereadBytes = series.get(REREAD)?.[0]?.value ?? 0;
    const before = this.#before;
    this.#before = { bytes, byteSeconds, rereadBytes };
    if ((series.get(TAKING_OVER)?.[0]?.value ?? 0) > 0) return 'rebuilding';
    if (rereadBytes - before.rereadBytes > bytes - before.bytes) return 'rebuilding';
    const delays = new Map<string, number>();
    if (bytes > before.bytes) delays.set('dedup', (byteSeconds - before.byteSeconds) / (bytes - before.bytes));
    for (const { labels, value } of series.get(FORWARD_LAG) ?? []) {
      const consumer = `forward to ${labels['target'] ?? ''}`;
      delays.set(consumer, Math.max(value, delays.get(consumer) ?? 0));
    }
    return delays;
  }

  /** Leaves out a reading, so that the next one does not average over the time in between. */
  skip(): Delays {
    this.#before = { bytes: Infinity, byteSeconds: 0, rereadBytes: Infinity };
    return new Map();
  }
}
