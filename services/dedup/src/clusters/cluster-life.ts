// Decides whether a cluster still misses its silent senders (SPEC.md, "The life of a cluster"). If it does, it pages
// and its alerts are held. If they are gone, neither happens.
import { clusterIdOf, clusterKey, singleKey } from '@tandem/records';

import type { AgentState } from '../election/agent-state.ts';
import { aliveAtOf } from '../election/cluster-silences.ts';
import type { SeriesIndex } from '../output/series-index.ts';
import type { ClaimState } from '../partition/claim-state.ts';
import { type ClusterName, tableKeyOf } from '../replica-record.ts';
import type { WorkSettings } from '../settings/settings.ts';

/** Why nobody misses a silent sender. */
export type Departure = 'ephemeral' | 'targets-ended' | 'replaced' | 'forgotten';

/** What the partition of a cluster's key knows. */
interface Knowledge extends Pick<ClaimState, 'elections' | 'silences' | 'activeSettings'> {
  readonly index: SeriesIndex;
}

/** A pair still had the series that it sent within this time before its last sample. */
const RECENT_MS = 300_000;

export class ClusterLife {
  readonly #known: Knowledge;
  readonly #settings: Pick<WorkSettings, 'isEphemeral'>;

  constructor(known: Knowledge, settings: Pick<WorkSettings, 'isEphemeral'>) {
    this.#known = known;
    this.#settings = settings;
  }

  /**
   * Judges a silent pair.
   *
   * @param agent the cluster's senders without a replica label, if it has any
   */
  departureOfPair(name: ClusterName, aliveAtMs: number, agent: AgentState | undefined): Departure | undefined {
    if (this.#settings.isEphemeral?.(name.cluster) === true) return 'ephemeral';
    const key = tableKeyOf(clusterKey(name.tenant, name.cluster));
    if (this.#known.index.targets(key).haveEnded) return 'targets-ended';
    const hasAgentBegun = agent?.standing === 'sending' && agent.sinceMs > aliveAtMs;
    return hasAgentBegun || this.#goesOnUnpaired(name, key) ? 'replaced' : undefined;
  }

  /** Judges a silent agent. */
  departureOfAgent({ tenant, cluster }: ClusterName, agent: AgentState): Departure | undefined {
    const { elections, silences, activeSettings } = this.#known;
    if (this.#settings.isEphemeral?.(cluster) === true) return 'ephemeral';
    if (agent.standing === 'leaving') return 'targets-ended';
    const pair = elections.get(clusterIdOf(tenant, cluster));
    if (pair !== undefined && pair.own !== null && aliveAtOf(pair) > agent.heardAtMs) return 'replaced';
    const { forgetAfterMs } = activeSettings.current.elections;
    return forgetAfterMs > 0 && silences.nowMs - agent.heardAtMs >= forgetAfterMs ? 'forgotten' : undefined;
  }

  /** Checks whether most series of a pair have newer samples without a replica label, as when one replica lost it first. */
  #goesOnUnpaired({ tenant, cluster }: ClusterName, key: string): boolean {
    const { index } = this.#known;
    const unpairedKey = tableKeyOf(singleKey(tenant, cluster));
    if (index.sizeOf(unpairedKey) === 0) return false;
    const own = index.table(key);
    const unpaired = index.table(unpairedKey);
    const sinceMs = index.highMs(key) - RECENT_MS;
    let surplus = 0;
    for (let row = 0; row < own.size; row++) {
      if (own.lastMs(row) < sinceMs || own.hasEnded(row)) continue;
      surplus += (unpaired.get(own.high(row), own.low(row)) ?? -Infinity) > own.lastMs(row) ? 1 : -1;
    }
    return surplus > 0;
  }
}
