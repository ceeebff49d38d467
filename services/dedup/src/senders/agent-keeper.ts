import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { agentKey, type AgentNote, clusterIdOf, clusterKey, encodeSamplesNote, unpairedKey } from '@tandem/records';

import type { ClusterLife } from './cluster-life.ts';
import type { PartitionContext } from '../context.ts';
import { afterRequest, type AgentState, isEnding, speaksFor } from '../election/agent-state.ts';
import type { ClusterSilence, ClusterSilences } from '../election/cluster-silences.ts';
import type { ElectionTable } from '../election/election-table.ts';
import type { Transaction } from '../output/transaction.ts';
import { type ClusterName, keyText } from '../replica-record.ts';
import type { PartitionSettings } from '../settings/partition-settings.ts';
import { encodeAgent, type StoredAgent } from './agent-records.ts';

interface AgentKeeperOptions extends PartitionContext {
  /** The partition count of `samples`. */
  readonly partitions: number;
  readonly elections: ElectionTable;
  readonly silences: ClusterSilences;
  readonly life: ClusterLife;
  readonly activeSettings: PartitionSettings;
}

interface Entry {
  /** Its key in `clusters`, which no pair of the same name has. */
  readonly id: string;
  readonly name: ClusterName;
  state: AgentState;
  stored: AgentState | undefined;
  isBeingTold: boolean;
}

/** Silent agents stay until they are retired, so this is well above the number of clocks in a partition. */
const MAX_AGENTS = 8192;
/** A new owner counts a silence from the stored request, so it can page this much too early. */
const STORED_EVERY_MS = 15_000;

/**
 * Keeps the state of single agents, each in the partition of its cluster's key (README.md, "Single
 * agents"). It never affects the samples.
 */
export class AgentKeeper {
  readonly #options: AgentKeeperOptions;
  /** By cluster id. */
  readonly #entries = new Map<string, Entry>();
  /** An agent beside a pair ends whenever it pauses. If it came back as a new one, it would seem to replace the pair. */
  readonly #ended = new Map<string, AgentState>();

  constructor(options: AgentKeeperOptions, stored: readonly StoredAgent[]) {
    this.#options = options;
    for (const { name, state, unheardMs } of stored) {
      const entry = this.#open(name, state);
      entry.stored = state;
      options.silences.restore(entry.id, state, unheardMs);
    }
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Takes a request or a note about any agent. */
  hear(note: AgentNote, transaction: Transaction): void {
    const { tenant, agent: cluster, agentNews } = note;
    const { nowMs } = this.#options.elections;
    const name = { tenant, cluster };
    const entry = this.#entries.get(clusterIdOf(tenant, cluster));
    if (entry === undefined) {
      if (agentNews !== 'up' || this.size >= MAX_AGENTS || !this.#isHome(name)) return;
      this.#store(
        this.#open(name, afterRequest(this.#takeEnded(clusterIdOf(tenant, cluster)), note, nowMs)),
        transaction,
      );
    } else if (agentNews === 'ended' || agentNews === 'retired') {
      if (isEnding(entry.state)) this.#forget(entry, transaction);
    } else if (isEnding(entry.state) ? agentNews === 'up' : speaksFor(entry.state, note, nowMs)) {
      entry.state = afterRequest(entry.state, note, nowMs);
      if (isNews(entry)) this.#store(entry, transaction);
    }
  }

  /** Judges every agent, whenever the silences have moved on. */
  look(transaction: Transaction): void {
    const { silences, life, activeSettings } = this.#options;
    const { updateTimeoutMs, updateTimeoutJitterMs } = activeSettings.current.elections;
    for (const entry of this.#entries.values()) {
      if (isEnding(entry.state)) {
        this.#tell(entry);
        continue;
      }
      const hasChanged = silences.look(entry.id, entry.state, updateTimeoutMs + updateTimeoutJitterMs);
      if (life.departureOfAgent(entry.name, entry.state, this.#isSilent(entry)) !== undefined)
        this.#end(entry, 'ended', transaction);
      else if (hasChanged) this.#store(entry, transaction);
    }
  }

  /**
   * Applies an operator's command. Returns `undefined` if the cluster has no agent.
   *
   * @param heldMs how long samples may wait after their record
   */
  retire(clusterId: string, heldMs: number, transaction: Transaction): 'retired' | 'not-silent' | undefined {
    const entry = this.#entries.get(clusterId);
    if (entry === undefined) return undefined;
    const quietMs = this.#options.elections.nowMs - entry.state.heardAtMs;
    if (!isEnding(entry.state) && (!this.#isSilent(entry) || quietMs <= heldMs)) return 'not-silent';
    this.#end(entry, 'retired', transaction);
    return 'retired';
  }

  /** Ends an agent that goes on under another name. Returns `undefined` if the cluster has none. */
  dismiss(clusterId: string, transaction: Transaction): 'retired' | undefined {
    const entry = this.#entries.get(clusterId);
    if (entry === undefined) return undefined;
    this.#end(entry, 'ended', transaction);
    return 'retired';
  }

  stateOf({ tenant, cluster }: ClusterName): AgentState | undefined {
    return this.#entries.get(clusterIdOf(tenant, cluster))?.state;
  }

  /** Lists the agents, each with the length of its silence if it is silent. */
  *silences(): Iterable<ClusterSilence> {
    for (const { id, name, state } of this.#entries.values())
      yield { ...name, unheardMs: this.#options.silences.of(id, state) };
  }

  #isHome({ tenant, cluster }: ClusterName): boolean {
    return partitionOf(clusterKey(tenant, cluster), this.#options.partitions) === this.#options.partition;
  }

  #isSilent({ id, state }: Entry): boolean {
    return this.#options.silences.of(id, state) !== undefined;
  }

  #open(name: ClusterName, state: AgentState): Entry {
    const id = keyText(agentKey(name.tenant, name.cluster));
    const entry = { id, name, state, stored: undefined, isBeingTold: false };
    this.#entries.set(clusterIdOf(name.tenant, name.cluster), entry);
    return entry;
  }

  #end(entry: Entry, standing: 'ended' | 'retired', transaction: Transaction): void {
    entry.state = { ...entry.state, standing, upAtMs: undefined };
    this.#options.silences.forget(entry.id);
    this.#store(entry, transaction);
    transaction.afterCommit(() => this.#tell(entry));
  }

  /**
   * Appends the end of an agent to every partition, and to this one last. Until it has been read here, each look tries
   * again. A transaction would fail for as long as `samples` is sealed.
   */
  #tell(entry: Entry): void {
    const { appender, topics, partition: own, partitions, logger, now, signal } = this.#options;
    const { tenant, cluster: agent } = entry.name;
    const { standing: agentNews } = entry.state;
    if (entry.isBeingTold || (agentNews !== 'ended' && agentNews !== 'retired')) return;
    const note = encodeSamplesNote({ tenant, agent, agentNews, receivedAtMs: now() });
    const recordOf = (partition: number): OutgoingRecord => ({
      topic: topics.samples,
      partition,
      key: unpairedKey(tenant, partition),
      ...note,
    });
    const append = async (): Promise<void> => {
      const others = Array.from({ length: partitions }, (_, partition) => partition).filter((each) => each !== own);
      if (others.length > 0) await appender.append(others.map(recordOf));
      await appender.append([recordOf(own)]);
    };
    entry.isBeingTold = true;
    void append()
      .catch((error: unknown) => {
        if (!signal.aborted)
          logger.warn({ tenant, cluster: agent, error }, 'cannot end the clock of an agent, will retry');
      })
      .finally(() => (entry.isBeingTold = false));
  }

  #store(entry: Entry, transaction: Transaction): void {
    const { id, name, state } = entry;
    entry.stored = state;
    this.#write(name, encodeAgent({ name, state, unheardMs: this.#options.silences.of(id, state) }), transaction);
  }

  #takeEnded(clusterId: string): AgentState | undefined {
    const state = this.#ended.get(clusterId);
    this.#ended.delete(clusterId);
    return state;
  }

  #forget({ name, state }: Entry, transaction: Transaction): void {
    const clusterId = clusterIdOf(name.tenant, name.cluster);
    this.#entries.delete(clusterId);
    if (this.#options.elections.get(clusterId) !== undefined) this.#ended.set(clusterId, state);
    const [oldest = ''] = this.#ended.keys();
    if (this.#ended.size > MAX_AGENTS) this.#ended.delete(oldest);
    this.#write(name, { value: null }, transaction);
  }

  #write(name: ClusterName, record: Pick<OutgoingRecord, 'value' | 'headers'>, transaction: Transaction): void {
    const { topics, partition } = this.#options;
    transaction.writeCluster({
      topic: topics.clusters,
      partition,
      key: agentKey(name.tenant, name.cluster),
      ...record,
    });
  }
}

/** Checks whether a new owner would judge an agent otherwise by its stored state. */
function isNews({ state, stored }: Entry): boolean {
  if (stored === undefined || stored.standing !== state.standing) return true;
  return Math.abs(state.heardAtMs - stored.heardAtMs) >= STORED_EVERY_MS;
}
