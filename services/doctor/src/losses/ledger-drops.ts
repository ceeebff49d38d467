import { readTopic } from '@tandem/admin/read-topic';
import type { LogRecord, RecordReader } from '@tandem/log';
import { ledgerRowRecord } from '@tandem/records';

import { DAY_MS, LOSING_DROPS } from './loss.ts';

/** What dedup has dropped for one reason in one minute. */
export interface Drop {
  readonly reason: string;
  readonly minuteMs: number;
  samples: number;
  /** The first few, as `tenant/cluster`. */
  readonly clusters: Set<string>;
}

export interface Drops {
  readonly drops: readonly Drop[];
  readonly isComplete: boolean;
}

const MAX_CLUSTERS = 3;

/** Keeps a day of the ledger's losses, and reads each record only once. */
export class LedgerDrops {
  readonly #log: RecordReader;
  readonly #topic: string;
  readonly #positions = new Map<number, number>();
  readonly #drops = new Map<string, Drop>();
  #readAtMs = 0;

  constructor(log: RecordReader, topic: string) {
    this.#log = log;
    this.#topic = topic;
  }

  /** Reads on until the end of the topic or the signal. Calls must not overlap. @throws {LogError} */
  async read(nowMs: number, signal: AbortSignal): Promise<Drops> {
    const fromMs = Math.max(0, nowMs - DAY_MS);
    if (this.#readAtMs < fromMs) this.#positions.clear();
    this.#readAtMs = nowMs;
    const apply = (record: LogRecord): void => this.#apply(record);
    await readTopic(this.#log, { topic: this.#topic, fromMs, positions: this.#positions, signal, apply });
    for (const [key, { minuteMs }] of this.#drops) if (minuteMs < fromMs) this.#drops.delete(key);
    return { drops: [...this.#drops.values()], isComplete: !signal.aborted };
  }

  #apply(record: LogRecord): void {
    const row = ledgerRowRecord.decode(record);
    if (!row.ok) return;
    const { tenant, cluster, minuteMs, dropped } = row.value;
    for (const reason of LOSING_DROPS) {
      const samples = dropped[reason] ?? 0;
      if (samples === 0) continue;
      const key = `${reason} ${minuteMs}`;
      const drop = this.#drops.get(key) ?? { reason, minuteMs, samples: 0, clusters: new Set<string>() };
      this.#drops.set(key, drop);
      drop.samples += samples;
      if (drop.clusters.size < MAX_CLUSTERS) drop.clusters.add(cluster === null ? tenant : `${tenant}/${cluster}`);
    }
  }
}
