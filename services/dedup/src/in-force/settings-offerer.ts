import { settingsOutcome, type SettingsOutcome } from '../election/settings-succession.ts';
import { type Clock } from '@tandem/runtime/lifecycle';
import { type SettingsScope } from '@tandem/records';
import { type RecordAppender } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

import { outlast } from '../outlast.ts';
import { type DedupTopics } from '../settings.ts';
import { type ConfiguredSettings, type SettingsChange } from './partition-settings.ts';
import { settingsOffer, type SettingsPlace } from './settings-records.ts';

export interface OffererOptions {
  readonly appender: RecordAppender;
  readonly topics: Pick<DedupTopics, SettingsScope>;
  readonly place: SettingsPlace;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The signal is aborted when the claim ends. */
  readonly signal: AbortSignal;
}

/**
 * Publishes this instance's configuration to a partition whose active settings were read earlier, once per read.
 * Settings that were read later stay, so two instances never keep replacing each other's. A reload is published even
 * if it is already active, because an older configuration may still be on its way to the log.
 */
export class SettingsOfferer {
  readonly #options: OffererOptions;
  #offered: ConfiguredSettings | undefined;

  constructor(options: OffererOptions) {
    this.#options = options;
  }

  /** Publishes the configuration if necessary, and resolves when it is in the log. */
  async offer(configured: ConfiguredSettings, inForce: SettingsChange): Promise<void> {
    if (this.#offered === configured) return;
    const outcome = settingsOutcome(inForce, configured);
    if (outcome === 'unchanged' || (outcome === 'renewed' && !configured.isReload)) return;
    this.#offered = configured;
    if (this.#mayOffer(configured, inForce, outcome)) await this.#append(configured);
  }

  #mayOffer(configured: ConfiguredSettings, inForce: SettingsChange, outcome: SettingsOutcome): boolean {
    const { place, logger } = this.#options;
    const { instance, hash, problem } = inForce;
    const fields = { ...place, configured: configured.hash, in_force: hash, of: instance };
    if (outcome === 'older') {
      logger.warn(fields, 'settings of another instance, read later, are in force: give all the same configuration');
      return false;
    }
    if (problem !== undefined && !configured.isReload) {
      const what = 'settings in force cannot be read by this version, judging by those before them until a reload';
      logger.warn({ ...fields, problem }, what);
      return false;
    }
    logger.info(fields, 'putting settings into the log');
    return true;
  }

  async #append(configured: ConfiguredSettings): Promise<void> {
    const { appender, topics, place } = this.#options;
    try {
      await outlast(() => appender.append([settingsOffer(topics, place, configured)]), this.#options);
    } catch (error) {
      // The append failed, so the next call has to try again.
      this.#offered = undefined;
      throw error;
    }
  }
}
