import type { LogRecord } from '@tandem/log';
import { clusterIdOf, clusterRecord, HEADER, readHeader } from '@tandem/records';

/** When a cluster last sent, as far as dedup has stored it. */
export interface Activity {
  readonly tenant: string;
  readonly cluster: string;
  /** Log time, Unix ms. */
  readonly heardAtMs: number;
  /** For how long it has been silent, if dedup says that it is. */
  readonly unheardMs: number | undefined;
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
    const ownMs = readHeader(record.headers, 'ownHeardAtMs');
    // Epoch 0 marks a forgotten cluster. One that has only guests has no sender that could be missed.
    if (decoded?.ok !== true || decoded.value.epoch === 0 || ownMs === 0) {
      this.#byKey.delete(key);
      return;
    }
    const { tenant, cluster, heardAtMs, receivedAtMs, replicas } = decoded.value;
    const lastMs =
      ownMs ?? Math.max(heardAtMs ?? receivedAtMs ?? 0, ...replicas.map(({ lastRecordMs }) => lastRecordMs));
    const unheardMs = readHeader(record.headers, 'unheardMs');
    this.#byKey.set(key, { tenant, cluster, heardAtMs: lastMs === 0 ? record.timestampMs : lastMs, unheardMs });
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
