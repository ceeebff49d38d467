import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { alertsKey } from '@tandem/records';

export type EncodedRecord = Pick<OutgoingRecord, 'key' | 'value' | 'headers'>;

/** Builds and parses the keys of one alerts cluster. Several clusters can share a topic. */
export class ClusterKeys {
  readonly #cluster: string;
  readonly #prefix: string;
  readonly #decoder = new TextDecoder();

  constructor(cluster: string) {
    this.#cluster = cluster;
    this.#prefix = this.#decoder.decode(alertsKey(cluster, ''));
  }

  encode(name: string): Uint8Array {
    return alertsKey(this.#cluster, name);
  }

  tombstone(name: string): EncodedRecord {
    return { key: this.encode(name), value: null };
  }

  /** Returns the name in a key, or `undefined` if the key belongs to another cluster. */
  decode(key: Uint8Array | null): string | undefined {
    const text = key === null ? '' : this.#decoder.decode(key);
    return text.startsWith(this.#prefix) ? text.slice(this.#prefix.length) : undefined;
  }
}

export function partitionByKey(record: EncodedRecord, topic: string, partitions: number): OutgoingRecord {
  return { topic, partition: partitionOf(record.key ?? new Uint8Array(), partitions), ...record };
}
