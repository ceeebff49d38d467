import { type DecisionSettings, readOfferedSettings, type StoredSettings } from '@tandem/dedup';
import { type ElectionSettings, settingsOutcome, settingsResolver } from '@tandem/dedup/election';
import type { LogRecord } from '@tandem/log';
import { clusterIdOf, isSettings } from '@tandem/records';

import type { ClusterName } from '../clusters/cluster-name.ts';

export interface SettingsSpan {
  /** The first offset that the settings apply to. */
  readonly fromOffset: number;
  readonly settings: ElectionSettings;
}

type KnownChange = Pick<StoredSettings, 'fromOffset' | 'readAtMs' | 'hash'> & { readonly elections: ElectionSettings };

/**
 * Tracks the election settings that apply to a cluster at each offset. It uses the recorded changes, and predicts the
 * outcome of settings records that dedup has not reached yet.
 */
export class SettingsTimeline {
  readonly #name: ClusterName;
  readonly #configured: ElectionSettings;
  /** Oldest first. */
  readonly #changes: KnownChange[] = [];

  /**
   * @param stored the recorded changes, oldest first
   * @param configured the settings to use if none are recorded
   */
  constructor(name: ClusterName, stored: readonly StoredSettings[], configured: ElectionSettings) {
    this.#name = name;
    this.#configured = configured;
    for (const change of stored) this.#add(change);
  }

  /** Returns the settings at an offset. The oldest known settings also cover earlier offsets. */
  at(offset: number): ElectionSettings {
    const change = this.#changes.findLast(({ fromOffset }) => fromOffset <= offset) ?? this.#changes[0];
    return change?.elections ?? this.#configured;
  }

  /** Applies a settings record that follows all recorded changes, just as dedup would. */
  observe(record: LogRecord): void {
    if (!isSettings(record.headers)) return;
    const newest = this.#changes.at(-1);
    if (newest !== undefined && record.offset < newest.fromOffset) return;
    const offer = readOfferedSettings(record);
    if (typeof offer === 'string') return;
    const outcome = newest === undefined ? 'applied' : settingsOutcome(newest, offer, record.timestampMs);
    if (outcome === 'applied') this.#add(offer);
    else if (outcome === 'renewed' && newest !== undefined) {
      this.#changes[this.#changes.length - 1] = { ...newest, readAtMs: offer.readAtMs };
    }
  }

  /** Returns the settings active in an offset range, oldest first, omitting changes that do not affect the cluster. */
  between(from: number, until: number): readonly [SettingsSpan, ...SettingsSpan[]] {
    let previous: SettingsSpan = { fromOffset: from, settings: this.at(from) };
    const later: SettingsSpan[] = [];
    const first = previous;
    for (const { fromOffset, elections } of this.#changes) {
      if (fromOffset <= from || fromOffset >= until || isSame(elections, previous.settings)) continue;
      previous = { fromOffset, settings: elections };
      later.push(previous);
    }
    return [first, ...later];
  }

  #add({ fromOffset, readAtMs, hash, settings }: StoredSettings): void {
    // Like in dedup, an unreadable document leaves the previous settings active.
    const elections = typeof settings === 'string' ? this.at(Infinity) : this.#electionsOf(settings);
    this.#changes.push({ fromOffset, readAtMs, hash, elections });
  }

  #electionsOf({ elections, overrides = [] }: DecisionSettings): ElectionSettings {
    const { tenant, cluster } = this.#name;
    return settingsResolver(elections, overrides)(tenant, clusterIdOf(tenant, cluster));
  }
}

/** Comparing JSON works because the schema fixes the order of the keys. */
function isSame(a: ElectionSettings, b: ElectionSettings): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
