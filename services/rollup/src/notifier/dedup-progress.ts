import type { ConsumerGroups, RecordReader } from '@tandem/log';
import { type Clock, sleep } from '@tandem/runtime/time';

/** Dedup is usually no further behind than this. */
const USUAL_LAG_MS = 10_000;
/** The records that dedup wrote to `clusters` in the same transaction have been read after this time. */
const READ_DELAY_MS = 500;

interface DedupProgressOptions {
  readonly log: Pick<RecordReader, 'offsetAt'> & Pick<ConsumerGroups, 'committed'>;
  readonly group: string;
  /** Full name of the topic `samples`. */
  readonly topic: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onError: (error: unknown) => void;
}

/** Tells a silent cluster from one whose samples wait for dedup. */
export class DedupProgress {
  readonly #options: DedupProgressOptions;
  /** The log time before which dedup has read everything, by partition. */
  readonly #readUntilMs = new Map<number, number>();
  readonly #looking = new Set<number>();

  constructor(options: DedupProgressOptions) {
    this.#options = options;
  }

  /** Answers from what is known, and looks again in the background. */
  hasRead(partition: number, timeMs: number): boolean {
    const untilMs = this.#readUntilMs.get(partition) ?? -Infinity;
    const wantedMs = Math.max(timeMs, this.#options.clock.now() - USUAL_LAG_MS);
    if (!this.#looking.has(partition) && (untilMs < timeMs || untilMs < wantedMs - USUAL_LAG_MS)) {
      void this.#look(partition, wantedMs);
    }
    return untilMs >= timeMs;
  }

  async #look(partition: number, timeMs: number): Promise<void> {
    const { log, group, topic, clock, signal, onError } = this.#options;
    this.#looking.add(partition);
    let hasRead = false;
    try {
      const wanted = await log.offsetAt(topic, partition, timeMs);
      hasRead = ((await log.committed(group, topic, partition)) ?? 0) >= wanted;
    } catch (error) {
      if (!signal.aborted) onError(error);
    }
    await sleep(READ_DELAY_MS, signal, clock);
    if (hasRead) this.#readUntilMs.set(partition, timeMs);
    this.#looking.delete(partition);
  }
}
