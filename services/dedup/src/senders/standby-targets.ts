import { clusterIdOf } from '@tandem/records';
import { inflate, observe, type SeriesTracker } from '@tandem/remote-write';

import type { OutputOptions } from '../output/deduped-output.ts';
import type { SeriesIndex } from '../output/series-index.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import type { SenderWatch } from './sender-watch.ts';

/** An `up` series of a standby that the elected replica has not sent recently. */
interface Suspect {
  readonly high: number;
  readonly low: number;
  readonly firstMs: number;
  lastMs: number;
}

interface Standby {
  periodFromMs: number;
  samplesLeft: number;
  /** The number of `up` samples checked in this period, and of suspects among them. */
  ups: number;
  suspectUps: number;
  readonly suspects: Map<number, Suspect>;
}

/** A standby's bodies are decoded only up to a fixed number of samples per period of log time. */
const PERIOD_MS = 15_000;
const SAMPLES_PER_PERIOD = 2000;
const MAX_SUSPECTS = 64;
/** The elected replica lacks a target if it sent nothing for two slow scrapes before and after. */
const GRACE_MS = 130_000;
/** A target must last this long or be one of many, so that a short-lived pod is not reported. */
const LASTING_MS = 60_000;
const MANY = 0.1;

/** Spot-checks standbys' targets to find unrelated servers that share a cluster label. It never affects the output. */
export class StandbyTargets {
  readonly #options: OutputOptions & { readonly watches: ReadonlyMap<string, SenderWatch> };
  /** The entries are ordered by the start of their period. */
  readonly #standbys = new Map<string, Standby>();

  constructor(options: OutputOptions & { readonly watches: ReadonlyMap<string, SenderWatch> }) {
    this.#options = options;
  }

  check({ record, headers }: ReplicaRecord, elected: string): void {
    const { pair, tenant, upSamples = 0 } = headers;
    if (upSamples === 0 || pair === undefined) return;
    const key = keyText(record.key);
    const standby = this.#getOrCreateStandby(`${key}/${pair.replica}`, record.timestampMs);
    if (standby.samplesLeft <= 0) return;
    standby.samplesLeft -= headers.samples;
    this.#findSuspects(standby, { record, headers }, elected);
    if (this.#confirm(standby, key, elected))
      this.#options.watches.get(clusterIdOf(tenant, pair.cluster))?.foundOtherTargets(pair.replica);
  }

  #findSuspects(standby: Standby, { record, headers }: ReplicaRecord, elected: string): void {
    const { state, settings } = this.#options;
    const key = keyText(record.key);
    const advance: SeriesTracker['advance'] = (high, low, timestampMs, item) => {
      if (item.report !== 'up' || item.stale) return true;
      standby.ups++;
      if (isSent(state.index, key, elected, { high, low, firstMs: timestampMs })) return true;
      standby.suspectUps++;
      const existing = standby.suspects.get(low);
      if (existing !== undefined) existing.lastMs = timestampMs;
      else if (standby.suspects.size < MAX_SUSPECTS)
        standby.suspects.set(low, { high, low, firstMs: timestampMs, lastMs: timestampMs });
      return true;
    };
    const replicaLabel = headers.replicaLabel ?? state.activeSettings.current.replicaLabel;
    inflate(record.value ?? new Uint8Array(), settings.maxDecodedBytes, (data) =>
      observe(headers.protocol === '1.0' ? 'v1' : 'v2', data, { replicaLabel, series: { advance } }),
    );
  }

  /** Settles the suspects that the elected replica is well past. Before that it may just be late. */
  #confirm({ suspects, ups, suspectUps }: Standby, key: string, elected: string): boolean {
    const { index } = this.#options.state;
    let isConfirmed = false;
    for (const suspect of suspects.values()) {
      if (index.highMs(key) < suspect.firstMs + GRACE_MS) continue;
      suspects.delete(suspect.low);
      const matters = suspect.lastMs - suspect.firstMs >= LASTING_MS || suspectUps > MANY * ups;
      isConfirmed ||= matters && !isSent(index, key, elected, suspect);
    }
    return isConfirmed;
  }

  #getOrCreateStandby(id: string, nowMs: number): Standby {
    const existing = this.#standbys.get(id);
    if (existing !== undefined && nowMs < existing.periodFromMs + PERIOD_MS) return existing;
    for (const [otherId, { periodFromMs }] of this.#standbys) {
      if (periodFromMs > nowMs - GRACE_MS) break;
      this.#standbys.delete(otherId);
    }
    const suspects = existing?.suspects ?? new Map<number, Suspect>();
    const standby = { periodFromMs: nowMs, samplesLeft: SAMPLES_PER_PERIOD, ups: 0, suspectUps: 0, suspects };
    this.#standbys.delete(id);
    this.#standbys.set(id, standby);
    return standby;
  }
}

/** Checks whether a series is emitted from the elected replica's samples. */
function isSent(
  index: SeriesIndex,
  key: string,
  elected: string,
  { high, low, firstMs }: Omit<Suspect, 'lastMs'>,
): boolean {
  const table = index.table(key);
  const row = table.find(high, low);
  if (row < 0 || table.lastMs(row) < firstMs - GRACE_MS) return false;
  return index.sources(key).get(table.source(row))?.replica === elected;
}
