import type { SettingsOf } from '../election/overrides.ts';
import { type FillSettings, fillSettingsResolver, outOfOrderResolver, type OutOfOrderRule } from './output-settings.ts';
import { settingsOutcome, type SettingsOutcome, type SettingsVersion } from './precedence.ts';
import type { DecisionSettings } from './settings.ts';

/** Settings and the offset from which they apply. */
export interface SettingsChange extends SettingsVersion {
  /** The first input offset that they apply to. */
  readonly fromOffset: number;
  /** The instance whose configuration they came from. */
  readonly instance: string;
  readonly json: string;
  readonly settings: DecisionSettings;
}

/** An instance's configuration as offered to a partition. */
export type OfferedSettings = Omit<SettingsChange, 'fromOffset'>;

/** The configuration of this instance. */
export interface ConfiguredSettings extends OfferedSettings {
  /** True if it was read by a reload, and false at startup. */
  readonly isReload: boolean;
}

/** Stored settings. If the document is unreadable, `settings` holds the error message. */
export type StoredSettings = Omit<SettingsChange, 'settings'> & {
  readonly settings: DecisionSettings | string;
};

/** Looks up the settings of the output for a tenant or a cluster. */
interface OutputRules {
  readonly fill: SettingsOf<FillSettings>;
  readonly outOfOrder: SettingsOf<OutOfOrderRule>;
}

/** This many changes are kept, because a record that is read again has the replica label of its offset. */
const REMEMBERED = 8;

/** Holds a partition's settings by offset. Like all other state, they are derived from its records. */
export class PartitionSettings {
  /** The change that applies to the next record. */
  newest: SettingsChange;
  /** The retained changes before it, oldest first. */
  earlier: readonly SettingsChange[];
  readonly #rules = new WeakMap<DecisionSettings, OutputRules>();

  /**
   * @param stored the stored changes, oldest first, if any
   * @param initial the settings for a partition that has none
   */
  constructor(stored: readonly SettingsChange[] | undefined, initial: SettingsChange) {
    this.newest = stored?.at(-1) ?? initial;
    this.earlier = stored?.slice(0, -1) ?? [];
  }

  get current(): DecisionSettings {
    return this.newest.settings;
  }

  /** Returns the settings active at an offset, or the oldest known settings for an earlier offset. */
  at(offset: number): DecisionSettings {
    const { newest, earlier } = this;
    if (offset >= newest.fromOffset) return newest.settings;
    return (earlier.findLast(({ fromOffset }) => fromOffset <= offset) ?? earlier[0] ?? newest).settings;
  }

  /** Returns the rules at an offset, by default the current ones. */
  rules(offset = Infinity): OutputRules {
    const settings = this.at(offset);
    let rules = this.#rules.get(settings);
    if (rules === undefined) {
      rules = { fill: fillSettingsResolver(settings), outOfOrder: outOfOrderResolver(settings.outOfOrder) };
      this.#rules.set(settings, rules);
    }
    return rules;
  }

  /** Handles settings from the log. If they are `applied`, they are active from the next record on. */
  offer(change: SettingsChange, nowMs: number): SettingsOutcome {
    const outcome = settingsOutcome(this.newest, change, nowMs);
    if (outcome === 'renewed') this.newest = { ...this.newest, readAtMs: change.readAtMs, instance: change.instance };
    if (outcome !== 'applied') return outcome;
    this.earlier = [...this.earlier, this.newest].slice(1 - REMEMBERED);
    this.newest = change;
    return outcome;
  }
}
