import type { LogRecord } from '@tandem/log';
import { clusterIdOf, clusterRecord, HEADER } from '@tandem/records';

/** A sender's pauses vary, and so does the time that its samples take to reach dedup. */
const GAP_MARGIN = 1.5;
const MIN_GAP_MS = 3000;

/** When a cluster last sent, as far as dedup has stored it. */
export interface Activity {
  readonly tenant: string;
  readonly cluster: string;
  readonly partition: number;
  /** Log time, Unix ms. */
  readonly heardAtMs: number;
  /** A pause of this length between its requests is nothing unusual. */
  readonly usualGapMs: number;
}

const latin1 = new TextDecoder('latin1');

/** Follows the records of `clusters`. */
export class ClusterActivity {
  readonly #byKey = new Map<string, Activity>();
  #byId: ReadonlyMap<string, Activity> | undefined;

  add(record: LogRecord, partition: number): void {
    const key = `${partition}/${latin1.decode(record.key ?? new Uint8Array())}`;
    if (record.headers[HEADER.kind] !== undefined) return;
    this.#byId = undefined;
    const decoded = record.value === null ? undefined : clusterRecord.decode(record);
    // Epoch 0 marks a forgotten cluster.
    if (decoded?.ok !== true || decoded.value.epoch === 0) {
      this.#byKey.delete(key);
      return;
    }
    const { tenant, cluster, heardAtMs, receivedAtMs, replicas } = decoded.value;
    // The median counts, so that one long pause does not hide the next.
    const gaps = replicas.flatMap(({ health }) => health.gapsMs).toSorted((a, b) => a - b);
    const gapMs = gaps[Math.floor((gaps.length - 1) / 2)] ?? 0;
    const usualGapMs = Math.max(MIN_GAP_MS, gapMs * GAP_MARGIN);
    const lastMs = Math.max(heardAtMs ?? receivedAtMs ?? 0, ...replicas.map(({ lastRecordMs }) => lastRecordMs));
    this.#byKey.set(key, {
      tenant,
      cluster,
      partition,
      heardAtMs: lastMs === 0 ? record.timestampMs : lastMs,
      usualGapMs,
    });
  }

  /** The clusters by their id. One whose shard count has changed has records in several partitions. */
  get byId(): ReadonlyMap<string, Activity> {
    this.#byId ??= new Map(
      [...this.#byKey.values()]
        .toSorted((a, b) => a.heardAtMs - b.heardAtMs)
        .map((activity) => [clusterIdOf(activity.tenant, activity.cluster), activity]),
    );
    return this.#byId;
  }
}
