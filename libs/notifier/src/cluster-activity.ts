import type { LogRecord } from '@tandem/log';
import { vouchedAtMs } from '@tandem/prometheus/series';
import { agentRecord, clusterIdOf, clusterRecord, HEADER } from '@tandem/records';

/** When a cluster last sent, as far as dedup has stored it. */
export interface Activity {
  readonly tenant: string;
  readonly cluster: string;
  /** Log time, Unix ms. */
  readonly heardAtMs: number;
  /** For how long it has been silent, if dedup says that it is. */
  readonly unheardMs: number | undefined;
  /** Whether its senders have no replica label. */
  readonly isAgent?: true;
}

/** Only the clusters that have just gone can have an alert left to resolve. */
const MAX_GONE = 200;

const latin1 = new TextDecoder('latin1');

/** Follows the records of `clusters`. */
export class ClusterActivity {
  readonly #byKey = new Map<string, Activity>();
  readonly #gone: Activity[] = [];
  #byId: ReadonlyMap<string, Activity> | undefined;

  add(record: LogRecord, partition: number): void {
    const key = `${partition}/${latin1.decode(record.key ?? new Uint8Array())}`;
    if (agentRecord.is(record.headers)) this.#addAgent(key, record);
    if (record.headers[HEADER.kind] !== undefined) return;
    this.#byId = undefined;
    const decoded = record.value === null ? undefined : clusterRecord.decode(record);
    if (decoded?.ok !== true || !decoded.value.hasSenders) {
      this.#forget(key, record.timestampMs);
      return;
    }
    const { tenant, cluster, heardAtMs, own, upAtMs, unheardMs } = decoded.value;
    const aliveAtMs = vouchedAtMs(own?.heardAtMs ?? heardAtMs, upAtMs ?? undefined);
    this.#byKey.set(key, { tenant, cluster, heardAtMs: aliveAtMs, unheardMs: unheardMs ?? undefined });
  }

  /** The silent clusters that are no longer expected, by their id. Each counts as last heard when dedup said so. */
  get gone(): ReadonlyMap<string, Activity> {
    const all = this.#gone.map((each) => [clusterIdOf(each.tenant, each.cluster), each] as const);
    return new Map(all.filter(([id]) => !this.byId.has(id)));
  }

  #forget(key: string, atMs: number): void {
    const last = this.#byKey.get(key);
    this.#byKey.delete(key);
    if (last?.unheardMs === undefined) return;
    if (this.#gone.push({ ...last, heardAtMs: atMs, unheardMs: undefined }) > MAX_GONE) this.#gone.shift();
  }

  #addAgent(key: string, record: LogRecord): void {
    const decoded = agentRecord.decode(record);
    if (!decoded.ok) return;
    const { tenant, cluster, heardAtMs } = decoded.value;
    const unheardMs = decoded.value.unheardMs ?? undefined;
    this.#byId = undefined;
    const last = this.#byKey.get(key);
    // Dedup stores a retired agent once more, without its silence, before it deletes the record.
    if (last?.unheardMs !== undefined && unheardMs === undefined && heardAtMs === last.heardAtMs)
      this.#forget(key, record.timestampMs);
    else this.#byKey.set(key, { tenant, cluster, heardAtMs, unheardMs, isAgent: true });
  }

  /**
   * The clusters by their id. One whose shard count has changed has records in several partitions. If a pair and an
   * agent have one name, the longer silence counts, because the rules wait for both.
   */
  get byId(): ReadonlyMap<string, Activity> {
    if (this.#byId !== undefined) return this.#byId;
    const all = [...this.#byKey.values()].toSorted((a, b) => a.heardAtMs - b.heardAtMs);
    const byId = new Map<string, Activity>();
    for (const pair of all.filter(({ isAgent }) => isAgent !== true))
      byId.set(clusterIdOf(pair.tenant, pair.cluster), pair);
    for (const agent of all.filter(({ isAgent }) => isAgent === true)) {
      const id = clusterIdOf(agent.tenant, agent.cluster);
      if (!byId.has(id) || (agent.unheardMs ?? 0) > (byId.get(id)?.unheardMs ?? 0)) byId.set(id, agent);
    }
    return (this.#byId = byId);
  }
}
