import { type AdminContext, oncePerProcess } from '@tandem/admin/context';
import { readTopic } from '@tandem/admin/read-topic';
import { type Instance, type Instances, seriesOf } from '@tandem/admin/status/instances';
import { counted } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';
import type { Pair, PairAudit } from '@tandem/api/pairs';
import { decodeActiveSettings } from '@tandem/dedup';
import { DEFAULT_ELECTION_SETTINGS } from '@tandem/dedup/election';
import { LogError, type LogRecord, type RecordReader } from '@tandem/log';
import { clusterIdOf, isSettings } from '@tandem/records';
import { withTimeout } from '@tandem/runtime/time';

import { AuditResults } from '../audit/results.ts';
import type { ClusterName } from '../clusters/cluster-name.ts';
import { type ClusterState, ClusterTable, hasOwnSenders, isStillSending } from '../clusters/read-clusters.ts';
import { judgeSenders } from '../senders/judge-senders.ts';
import { relabeledOf } from '../senders/relabeling.ts';
import { haTopics, type HaTopics } from '../topics.ts';
import { agentFindings, pairFindings, senderFindings } from './findings.ts';
import { judgePair, mayHavePeer } from './judge-pair.ts';
import { type ClusterElections, DAY_MS, RecentElections } from './recent-elections.ts';

export interface PairsSnapshot {
  /** Sorted by tenant, then by cluster. */
  readonly pairs: readonly Pair[];
  /** Only replicas that are still heard count. */
  readonly counts: { readonly clusters: number; readonly replicas: number; readonly failoversIn24h: number };
  /** The number of further clusters, which have only senders without a replica label. */
  readonly agents: number;
  /** The worst come first, and many of one kind are summarised. */
  readonly findings: readonly Finding[];
  /** The findings that belong to no cluster. They are among `findings` too. */
  readonly strays: readonly Finding[];
  readonly electionsOf: (name: ClusterName) => ClusterElections;
  readonly auditOf: (name: ClusterName) => PairAudit | null;
}

interface PairsReaderOptions {
  readonly log: RecordReader;
  readonly topics: Pick<HaTopics, 'clusters' | 'elections' | 'commands'>;
  /** Unix ms. */
  readonly now: () => number;
  readonly signal: AbortSignal;
  /** Returns the reports in which ingest has sampled its senders. */
  readonly instances?: () => Promise<Instances>;
  /** The longest wait for the log. */
  readonly timeoutMs?: number;
}

const FRESH_MS = 500;
/** A click must not wait for a busy log, so a state of this age is returned if a newer one does not come at once. */
const USABLE_MS = 3000;
const PATIENCE_MS = 25;
const TIMEOUT_MS = 10_000;
/** After a longer pause the topics are read anew, because compaction may have removed tombstones meanwhile. */
const MAX_PAUSE_MS = 600_000;

/**
 * Keeps `clusters` and a day of elections and audits in memory. Each call reads only what is new, so the reader costs nothing
 * while nobody asks, and needs no closing.
 */
export class PairsReader {
  readonly #options: PairsReaderOptions;
  #topics = emptyTopics();
  #latest: { readonly snapshot: PairsSnapshot; readonly atMs: number } | undefined;
  #reading: Promise<PairsSnapshot> | undefined;

  constructor(options: PairsReaderOptions) {
    this.#options = options;
  }

  /** Returns a state that is a few seconds old at most. @throws {LogError} if the log is away or lacks the topics */
  async read(): Promise<PairsSnapshot> {
    const latest = this.#latest;
    const ageMs = this.#options.now() - (latest?.atMs ?? -Infinity);
    if (latest === undefined || ageMs < 0 || ageMs > USABLE_MS) return this.#join();
    if (ageMs < FRESH_MS) return latest.snapshot;
    return withTimeout(this.#join(), PATIENCE_MS, () => latest.snapshot);
  }

  /** Returns a state with everything that was committed before the call. @throws {LogError} */
  async readToEnd(): Promise<PairsSnapshot> {
    if (this.#reading !== undefined) await this.#join();
    return this.#join();
  }

  /** Callers share one read. It stalls during an outage, and goes on after they have given up. */
  #join(): Promise<PairsSnapshot> {
    const { timeoutMs = TIMEOUT_MS } = this.#options;
    const reading = (this.#reading ??= this.#catchUp().finally(() => (this.#reading = undefined)));
    const message = `cannot read the clusters: the log has not delivered them within ${timeoutMs / 1000} s`;
    return withTimeout(reading, timeoutMs, () => Promise.reject(new LogError('unavailable', message)));
  }

  async #catchUp(): Promise<PairsSnapshot> {
    const { log, topics, now, signal, instances } = this.#options;
    if (now() - (this.#latest?.atMs ?? Infinity) > MAX_PAUSE_MS) {
      this.#topics = emptyTopics();
      this.#latest = undefined;
    }
    const { clusters, elections, audits, recordedEveryMs, positions } = this.#topics;
    const apply = (record: LogRecord, partition: number): void => {
      if (isSettings(record.headers)) recordedEveryMs.set(partition, updateIntervalMs(record));
      else clusters.apply(record, partition);
    };
    // Clusters are read first, so that the election of each one's epoch is known.
    await readTopic(log, { topic: topics.clusters, positions: positions.clusters, signal, apply });
    const readDay = (id: 'elections' | 'commands', into: RecentElections | AuditResults): Promise<void> =>
      readTopic(log, {
        topic: topics[id],
        positions: positions[id],
        signal,
        fromMs: Math.max(0, now() - DAY_MS),
        apply: (record) => into.apply(record),
      });
    await Promise.all([readDay('elections', elections), readDay('commands', audits)]);
    const reports = (await instances?.())?.instances ?? [];
    signal.throwIfAborted();
    this.#latest = { snapshot: judgeAll(this.#topics, reports, now()), atMs: now() };
    return this.#latest.snapshot;
  }
}

export const pairsReaderOf = oncePerProcess(({ log, config, now, instances, stopping: signal }: AdminContext) => {
  const topics = haTopics(config().stream.kafka.topic_prefix);
  return new PairsReader({ log, topics, now, signal, instances });
});

interface Topics {
  readonly clusters: ClusterTable;
  readonly elections: RecentElections;
  readonly audits: AuditResults;
  /** By partition. */
  readonly recordedEveryMs: Map<number, number>;
  readonly positions: Readonly<Record<'clusters' | 'elections' | 'commands', Map<number, number>>>;
}

function emptyTopics(): Topics {
  return {
    clusters: new ClusterTable(),
    elections: new RecentElections(),
    audits: new AuditResults(),
    recordedEveryMs: new Map(),
    positions: { clusters: new Map(), elections: new Map(), commands: new Map() },
  };
}

/** Returns the longest interval at which dedup records a cluster, under a partition's settings or the defaults. */
function updateIntervalMs(record?: LogRecord): number {
  const settings = record && decodeActiveSettings(record, () => undefined).at(-1)?.settings;
  const elections = typeof settings === 'object' ? settings.elections : DEFAULT_ELECTION_SETTINGS;
  return elections.updateTimeoutMs + elections.updateTimeoutJitterMs;
}

function judgeAll(
  { clusters, elections, audits, recordedEveryMs }: Topics,
  instances: readonly Instance[],
  nowMs: number,
): PairsSnapshot {
  elections.expire(nowMs);
  audits.expire(nowMs);
  const stored = clusters.snapshot();
  const states = newestStates(stored.clusters);
  const sampled = judgeSenders(instances, ({ tenant, cluster }) =>
    mayHavePeer(states.get(clusterIdOf(tenant, cluster ?? '')), instances, nowMs),
  );
  const relabeled = relabeledOf(instances);
  const waiting = new Map<string, number>();
  for (const { labels, value } of seriesOf(instances, 'tandem_dedup_cluster_waiting_samples')) {
    const clusterId = clusterIdOf(labels['user'] ?? '', labels['cluster'] ?? '');
    waiting.set(clusterId, value + (waiting.get(clusterId) ?? 0));
  }
  const pairs = [...states.values()].filter(hasOwnSenders).map((state) => {
    const everyMs = recordedEveryMs.get(state.partition) ?? updateIntervalMs();
    return judgePair(state, {
      ...elections.of(state),
      recordedEveryMs: everyMs,
      hasFaults: audits.hasFaults(state),
      sampled: sampled.of(state),
      relabeled,
      waitingSamples: waiting.get(clusterIdOf(state.tenant, state.cluster)),
      nowMs,
    });
  });
  // Nobody is told to give a single agent a replica label. `judgeSenders` reports two agents with identical labels.
  const singles = new Set(stored.agents.map(({ tenant, cluster }) => clusterIdOf(tenant, cluster)));
  for (const { tenant, cluster } of pairs) singles.delete(clusterIdOf(tenant, cluster));
  const unpaired = stored.senders.filter(
    (sender) => isStillSending(sender, nowMs) && !singles.has(clusterIdOf(sender.tenant, sender.cluster ?? '')),
  );
  const pairIds = new Set(pairs.map(({ tenant, cluster }) => clusterIdOf(tenant, cluster)));
  const strays = [
    ...sampled.findings,
    ...agentFindings(stored.agents),
    ...senderFindings(
      unpaired.filter((sender) => !sampled.explains(sender)),
      ({ tenant, cluster }) => pairIds.has(clusterIdOf(tenant, cluster ?? '')),
    ),
    ...unreadableFindings(stored.unreadable),
  ];
  const counts = {
    clusters: pairs.length,
    replicas: pairs.flatMap(heardReplicas).length,
    failoversIn24h: pairs.reduce((sum, { failoversIn24h }) => sum + failoversIn24h, 0),
  };
  return {
    pairs,
    counts,
    agents: singles.size,
    strays,
    findings: [...pairFindings(pairs), ...strays].sort(
      (a, b) => Number(b.health === 'failing') - Number(a.health === 'failing'),
    ),
    electionsOf: (name) => elections.of(name),
    auditOf: ({ tenant, cluster }) => {
      const state = states.get(clusterIdOf(tenant, cluster));
      return state === undefined ? null : audits.of(state, nowMs);
    },
  };
}

/** A cluster that has moved can have a state in two partitions. */
function newestStates(states: readonly ClusterState[]): ReadonlyMap<string, ClusterState> {
  const newest = new Map<string, ClusterState>();
  for (const state of states) {
    const clusterId = clusterIdOf(state.tenant, state.cluster);
    const other = newest.get(clusterId);
    if (other === undefined || (state.receivedAtMs ?? 0) > (other.receivedAtMs ?? 0)) newest.set(clusterId, state);
  }
  return newest;
}

function unreadableFindings(count: number): readonly Finding[] {
  if (count === 0) return [];
  const problem = `This version cannot read the state of ${counted(count, 'cluster')}.`;
  return [{ health: 'warning', problem, remedy: 'Run the same version of Tandem here as dedup does.' }];
}

/** Nothing of a cluster with one of these verdicts reaches dedup, although a replica may remain elected. */
const UNHEARD_VERDICTS = new Set(['silent', 'vacant', 'unwatched', 'relabeled']);

function heardReplicas({ replicas, findings }: Pair): Pair['replicas'] {
  if (findings.some(({ verdict }) => UNHEARD_VERDICTS.has(verdict))) return [];
  return replicas.filter(({ role }) => role !== 'gone');
}
