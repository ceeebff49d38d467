import type { LogRecord, RecordAppender } from '@tandem/log';
import type { SettingsScope } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { ClaimState } from '../clusters/restore-elections.ts';
import type { PartitionContext } from '../output/partition-context.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import { retryWhileUnavailable } from '../retry.ts';
import type { ConfiguredSettings, PartitionSettings, SettingsChange } from '../settings/partition-settings.ts';
import { settingsOutcome, type SettingsOutcome } from '../settings/precedence.ts';
import {
  activeSettingsOutput,
  readOfferedSettings,
  settingsNote,
  settingsOffer,
  type SettingsSource,
} from '../settings/settings-records.ts';
import type { DedupTopics } from '../settings/settings.ts';

/** Applies the settings records of a partition and stores the active settings. */
export class SettingsKeeper {
  readonly #context: PartitionContext;
  readonly #activeSettings: PartitionSettings;
  readonly #source: SettingsSource;
  /** Whether the active settings are stored in `clusters`. */
  #written: boolean;

  constructor(context: PartitionContext, state: ClaimState) {
    this.#context = context;
    this.#activeSettings = state.activeSettings;
    this.#source = { of: state.scope, partition: context.partition };
    this.#written = state.settingsAreWritten;
  }

  /** Stores a new partition's initial settings in the same transaction as its first decisions. */
  storeInitial(transaction: Transaction): void {
    if (this.#written) return;
    this.#written = true;
    const { topics } = this.#context;
    transaction.write(settingsNote(topics, this.#activeSettings.newest, { outcome: 'first', ...this.#source }));
    this.#write(transaction);
  }

  /** Handles a settings record and returns whether the active settings changed. */
  handleRecord(record: LogRecord, transaction: Transaction): boolean {
    const { topics, metrics, logger } = this.#context;
    const offer = readOfferedSettings(record);
    if (typeof offer === 'string') {
      writeReject(this.#context, record, transaction, 'bad-settings', offer);
      return false;
    }
    const outcome = this.#activeSettings.offer(offer, record.timestampMs);
    transaction.write(settingsNote(topics, offer, { outcome, ...this.#source }));
    transaction.afterCommit(() => {
      metrics.settings.inc({ outcome });
      logger.info(
        { ...this.#source, instance: offer.instance, hash: offer.hash, outcome },
        'settings record processed',
      );
    });
    if (outcome === 'applied' || outcome === 'renewed') this.#write(transaction);
    return outcome === 'applied';
  }

  #write(transaction: Transaction): void {
    const { topics } = this.#context;
    transaction.writeCluster(activeSettingsOutput(topics, this.#activeSettings.changes, this.#source));
  }
}

interface PublisherOptions {
  readonly appender: RecordAppender;
  readonly topics: Pick<DedupTopics, SettingsScope>;
  readonly source: SettingsSource;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly logger: Logger;
  /** The signal is aborted when the claim ends. */
  readonly signal: AbortSignal;
}

/**
 * Publishes this instance's configuration to a partition whose active settings were read earlier, once per read.
 * Settings that were read later stay, so two instances never keep replacing each other's. A reload is published even
 * if it is already active, because an older configuration may still be on its way to the log.
 */
export class SettingsPublisher {
  readonly #options: PublisherOptions;
  #offered: ConfiguredSettings | undefined;

  constructor(options: PublisherOptions) {
    this.#options = options;
  }

  /** Publishes the configuration if necessary, and resolves when it is in the log. */
  async offer(configured: ConfiguredSettings, activeSettings: SettingsChange): Promise<void> {
    if (this.#offered === configured) return;
    const outcome = settingsOutcome(activeSettings, configured, this.#options.now());
    if (outcome === 'unchanged' || (outcome === 'renewed' && !configured.isReload)) return;
    this.#offered = configured;
    if (this.#mayOffer(configured, activeSettings, outcome)) await this.#append(configured);
  }

  #mayOffer(configured: ConfiguredSettings, activeSettings: SettingsChange, outcome: SettingsOutcome): boolean {
    const { source, logger } = this.#options;
    const { instance, hash, problem } = activeSettings;
    const fields = { ...source, configured: configured.hash, in_force: hash, of: instance };
    if (outcome === 'older') {
      logger.warn(fields, 'newer settings from another instance are active: give all instances the same configuration');
      return false;
    }
    if (problem !== undefined && !configured.isReload) {
      const message = 'this version cannot read the active settings, using the previous settings until a reload';
      logger.warn({ ...fields, problem }, message);
      return false;
    }
    logger.info(fields, 'publishing settings to the log');
    return true;
  }

  async #append(configured: ConfiguredSettings): Promise<void> {
    const { appender, topics, source } = this.#options;
    try {
      await retryWhileUnavailable(() => appender.append([settingsOffer(topics, source, configured)]), this.#options);
    } catch (error) {
      // The append failed, so the next call has to try again.
      this.#offered = undefined;
      throw error;
    }
  }
}
