// Decides whether a cluster still misses its silent senders (README.md, "Silent and gone"). If it does, it pages
// and its alerts are held. If they are gone, neither happens.
import { BATCH_DEADLINE_MS, isOnlyLabel, QUEUES_APART_MS } from '@tandem/prometheus/series';
import { clusterIdOf, clusterKey } from '@tandem/records';

import type { AgentState } from '../election/agent-state.ts';
import { aliveAtOf, type ClusterSilences, pauseOfSenders, type Watched } from '../election/cluster-silences.ts';
import type { ClusterState } from '../election/cluster-state.ts';
import type { ElectionTable } from '../election/election-table.ts';
import type { SeriesIndex } from '../output/series-index.ts';
import { goesOnUnpaired } from '../output/unpaired-successor.ts';
import { type ClusterName, tableKeyOf } from '../replica-record.ts';
import type { PartitionSettings } from '../settings/partition-settings.ts';
import type { WorkSettings } from '../settings/settings.ts';

/** Why nobody misses a silent sender. */
export type Departure = 'label' | 'ephemeral' | 'targets-ended' | 'replaced' | 'forgotten';

/** What the partition of a cluster's key knows. */
interface Knowledge {
  readonly elections: ElectionTable;
  readonly silences: ClusterSilences;
  readonly activeSettings: PartitionSettings;
}

export class ClusterLife {
  readonly #known: Knowledge;
  readonly #settings: Pick<WorkSettings, 'isEphemeral' | 'roleOf'>;

  constructor(known: Knowledge, settings: Pick<WorkSettings, 'isEphemeral' | 'roleOf'>) {
    this.#known = known;
    this.#settings = settings;
  }

  /** @param agent the cluster's senders without a replica label, if it has any */
  departureOfPair(
    name: ClusterName,
    pair: ClusterState,
    isSilent: boolean,
    agent: AgentState | undefined,
    index: SeriesIndex,
  ): Departure | undefined {
    if (this.isQuietLabel(name, pair, isSilent)) return 'label';
    const isEphemeral = this.#settings.isEphemeral?.(name.cluster) === true;
    // A cluster can become vacant while Tandem is stopped, or before the operator calls it ephemeral.
    if (pair.kind === 'vacant') return isEphemeral ? 'ephemeral' : undefined;
    const isOutlived = agent?.standing === 'sending' && this.#isOutlived(pair, agent, isSilent);
    if (isOutlived && (agent.sinceMs > aliveAtOf(pair) || goesOnUnpaired(index, name))) return 'replaced';
    if (isSilent && isEphemeral) return 'ephemeral';
    // Once all targets have ended, no further scrape is due, so only the other queues of their senders are waited for.
    const isQuiet = this.#isOverdue(pair) || this.#known.silences.nowMs > aliveAtOf(pair) + QUEUES_APART_MS;
    if (!isSilent && !isQuiet) return undefined;
    const { haveEnded } = index.targets(tableKeyOf(clusterKey(name.tenant, name.cluster)));
    return haveEnded ? 'targets-ended' : undefined;
  }

  /** This is the only reason that needs no samples, so it also holds for a spread pair. */
  isQuietLabel({ cluster }: ClusterName, pair: ClusterState, isSilent: boolean): boolean {
    return this.#isLabel(cluster) && (isSilent || pair.kind === 'vacant' || this.#isOverdue(pair));
  }

  departureOfAgent({ tenant, cluster }: ClusterName, agent: AgentState, isSilent: boolean): Departure | undefined {
    const { elections, silences, activeSettings } = this.#known;
    if (this.#isLabel(cluster) && (isSilent || this.#isOverdue(agent))) return 'label';
    const pair = elections.get(clusterIdOf(tenant, cluster));
    // Without an `up`, the pair may be another cluster's, and only have series with this name.
    const hasGoneOn = pair?.upAtMs !== undefined && pair.upAtMs > agent.heardAtMs;
    if (hasGoneOn && this.#isOutlived(agent, pair, isSilent)) return 'replaced';
    if (!isSilent) return undefined;
    if (this.#settings.isEphemeral?.(cluster) === true) return 'ephemeral';
    if (agent.standing === 'leaving') return 'targets-ended';
    const { forgetAfterMs } = activeSettings.current.elections;
    return forgetAfterMs > 0 && silences.nowMs - agent.heardAtMs >= forgetAfterMs ? 'forgotten' : undefined;
  }

  /** Ingest marks the records of a label, so this matters only for a name that was a cluster when it last came. */
  #isLabel(cluster: string): boolean {
    return isOnlyLabel(this.#settings.roleOf?.(cluster) ?? 'open');
  }

  /** Checks whether senders have missed a request while others of their name go on. */
  #isOutlived(senders: Watched, others: Watched, isSilent: boolean): boolean {
    return (isSilent || this.#isOverdue(senders)) && aliveAtOf(others) > aliveAtOf(senders);
  }

  /**
   * The rules wait for senders until they are gone, so that verdict must not take as long as one of silence. If it is
   * wrong, the next request takes it back.
   */
  #isOverdue(senders: Watched): boolean {
    const pauseMs = pauseOfSenders(senders);
    return pauseMs > 0 && this.#known.silences.nowMs > aliveAtOf(senders) + pauseMs + BATCH_DEADLINE_MS;
  }
}
