import { settingsOutcome, type SettingsOutcome, type SettingsVersion } from './precedence.ts';
import type { DecisionSettings } from './settings.ts';

/** Settings and the offset from which they apply. */
export interface SettingsChange extends SettingsVersion {
  /** The first input offset that they apply to. */
  readonly fromOffset: number;
  /** The instance whose configuration they came from. */
  readonly instance: string;
  readonly json: string;
  /** The parsed document, or the previous settings if this version cannot read it. */
  readonly settings: DecisionSettings;
  /** The reason why this version cannot read the document, if any. */
  readonly problem?: string;
}

/** An instance's configuration as offered to a partition. */
export type OfferedSettings = Omit<SettingsChange, 'fromOffset' | 'problem'>;

/** The configuration of this instance. */
export interface ConfiguredSettings extends OfferedSettings {
  /** True if it was read by a reload, and false at startup. */
  readonly isReload: boolean;
}

/** Stored settings. If this version cannot read the document, `settings` holds the error message. */
export type StoredSettings = Omit<SettingsChange, 'settings' | 'problem'> & {
  readonly settings: DecisionSettings | string;
};

/**
 * Restores the stored changes. An unreadable document from a later version is kept as is, and the previous settings
 * apply instead.
 *
 * @param initial the fallback if there are no previous settings
 */
function settingsFrom(
  stored: readonly StoredSettings[],
  initial: SettingsChange,
): readonly [SettingsChange, ...SettingsChange[]] {
  let { settings } = initial;
  const changes = stored.map((change): SettingsChange => {
    if (typeof change.settings === 'string') return { ...change, settings, problem: change.settings };
    ({ settings } = change);
    return { ...change, settings };
  });
  const [oldest, ...later] = changes;
  return oldest === undefined ? [{ ...initial, problem: 'the active settings cannot be read' }] : [oldest, ...later];
}

/** This many changes are kept, because a record that is read again has the replica label of its offset. */
const REMEMBERED = 8;

/** Holds a partition's settings by offset. Like all other state, they are derived from its records. */
export class PartitionSettings {
  /** The oldest first; never empty. */
  #changes: readonly [SettingsChange, ...SettingsChange[]];

  /** @param changes the stored changes, oldest first, or the initial settings */
  constructor(changes: readonly [SettingsChange, ...SettingsChange[]]) {
    this.#changes = changes;
  }

  /**
   * Restores the settings when a partition is taken over.
   *
   * @param stored the stored changes, oldest first, if any
   * @param initial the initial settings for a partition that has none
   */
  static restore(stored: readonly StoredSettings[] | undefined, initial: SettingsChange): PartitionSettings {
    return new PartitionSettings(stored === undefined ? [initial] : settingsFrom(stored, initial));
  }

  /** The retained changes, oldest first. */
  get changes(): readonly SettingsChange[] {
    return this.#changes;
  }

  /** The change that applies to the next record. */
  get newest(): SettingsChange {
    return this.#changes.at(-1) ?? this.#changes[0];
  }

  get current(): DecisionSettings {
    return this.newest.settings;
  }

  /** Returns the settings active at an offset, or the oldest known settings for an earlier offset. */
  at(offset: number): DecisionSettings {
    const { newest } = this;
    if (offset >= newest.fromOffset) return newest.settings;
    return (this.#changes.findLast(({ fromOffset }) => fromOffset <= offset) ?? this.#changes[0]).settings;
  }

  /** Handles settings from the log. If they are `applied`, they are active from the next record on. */
  offer(change: SettingsChange, nowMs: number): SettingsOutcome {
    const outcome = settingsOutcome(this.newest, change, nowMs);
    if (outcome === 'renewed') this.#renew(change);
    if (outcome !== 'applied') return outcome;
    const [oldest, ...others] = this.#changes;
    this.#changes = this.#changes.length < REMEMBERED ? [oldest, ...others, change] : withoutOldest(others, change);
    return outcome;
  }

  /** Updates the read time of the active settings and keeps their offset. */
  #renew({ readAtMs, instance }: SettingsChange): void {
    const [oldest, ...others] = this.#changes;
    const newest = others.pop() ?? oldest;
    const renewed = { ...newest, readAtMs, instance };
    this.#changes = newest === oldest ? [renewed] : [oldest, ...others, renewed];
  }
}

function withoutOldest(
  [second, ...others]: readonly SettingsChange[],
  change: SettingsChange,
): [SettingsChange, ...SettingsChange[]] {
  return second === undefined ? [change] : [second, ...others, change];
}
