import { singleKey } from '@tandem/records';

import type { JudgedRecord } from '../election/election-table.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import type { Transaction } from '../output/transaction.ts';
import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';
import { Hosts } from './hosts.ts';
import { SeriesGate } from './series-gate.ts';

/** A tenant gets elections for this many names without an `up` in each partition. */
export const MAX_NAMES_WITHOUT_UP = 100;

/** Stands for a stream. What is known of its hosts goes with this object. */
type FollowedStream = object;

/** Emits the samples of pairs that no election passes on, one copy of each series (README.md). */
export class GuestKeeper {
  readonly #options: OutputOptions;
  readonly #filter: RecordFilter;
  readonly #hosts = new WeakMap<FollowedStream, Hosts>();
  /** The tenants that a warning has named. */
  readonly #named = new Set<string>();

  constructor(options: OutputOptions, filter: RecordFilter) {
    this.#options = options;
    this.#filter = filter;
  }

  /**
   * Returns a record whose name has no election and gets none, as a guest's under the key that it would have without a
   * replica label. Returns `undefined` for any other.
   */
  unelected({ record, headers }: ReplicaRecord, judged: JudgedRecord): ReplicaRecord | undefined {
    const { settings, state } = this.#options;
    const { tenant, pair, shard } = headers;
    if (pair === undefined || shard !== undefined || !state.elections.isBeyond(MAX_NAMES_WITHOUT_UP, judged))
      return undefined;
    if (settings.roleOf?.(pair.cluster) === 'cluster') return undefined;
    this.#warn(tenant, pair.cluster);
    const { isLabel: _isLabel, ...rest } = headers;
    return {
      record: { ...record, key: singleKey(tenant, pair.cluster) },
      headers: { ...rest, pair: { ...pair, isGuest: true } },
    };
  }

  /** Notes a record of a stream's elected replica. */
  hearElected(stream: FollowedStream, { headers }: ReplicaRecord): void {
    const host = hostOf(headers);
    const hosts =
      host === undefined ? this.#hosts.get(stream) : this.#hosts.getOrInsertComputed(stream, () => new Hosts());
    hosts?.hearElected(host, this.#options.state.elections.nowMs);
  }

  /** Checks whether a standby's record has guests that the elected replica may not send. */
  mayLack(stream: FollowedStream, { headers }: ReplicaRecord): boolean {
    const host = hostOf(headers);
    return host !== undefined && (this.#hosts.get(stream)?.isLacking(host) ?? true);
  }

  /**
   * Emits those series of a record that no other replica supplies. Returns a promise only if it has to read the log.
   *
   * @param epoch is 0 for a name without an election
   */
  pass({ record, headers }: ReplicaRecord, transaction: Transaction, epoch = 0): Promise<void> | undefined {
    const gate = new SeriesGate(this.#options.state.index, tableKeyOf(record.key), headers.pair?.replica ?? '');
    return this.#filter.pass({ record, headers, transaction, epoch }, { gates: [gate], reachedMs: -Infinity });
  }

  #warn(tenant: string, cluster: string): void {
    if (this.#named.has(tenant)) return;
    this.#named.add(tenant);
    const message =
      'too many values of the cluster label have no up, further ones are deduplicated series by series: list real clusters in dedup.names.clusters';
    this.#options.logger.warn({ tenant, cluster, partition: this.#options.partition }, message);
  }
}

function hostOf({ pair, host = '' }: ReplicaRecord['headers']): string | undefined {
  return pair?.isGuest === true ? host : undefined;
}
