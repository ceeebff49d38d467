import type { LogRecord } from '@tandem/log';
import { activeSettingsRecord, type Settings, settingsKey, settingsRecord } from '@tandem/records';

import type { PartitionContext } from '../context.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import { retryWhileUnavailable } from '../retry.ts';
import type { ConfiguredSettings, PartitionSettings, SettingsChange } from '../settings/partition-settings.ts';
import { settingsOutcome } from '../settings/precedence.ts';
import { readOfferedSettings } from '../settings/settings-records.ts';

/** Handles a settings record and returns whether the active settings changed. */
export function applySettings(
  context: PartitionContext,
  active: PartitionSettings,
  record: LogRecord,
  transaction: Transaction,
): boolean {
  const { scope: of, partition, metrics, logger } = context;
  const offer = readOfferedSettings(record);
  if (typeof offer === 'string') {
    writeReject(context, record, transaction, 'bad-settings', offer);
    return false;
  }
  const outcome = active.offer(offer, record.timestampMs);
  writeSettings(context, active, offer, outcome, transaction);
  transaction.afterCommit(() => {
    metrics.settings.inc({ outcome });
    logger.info({ of, partition, instance: offer.instance, hash: offer.hash, outcome }, 'settings record processed');
  });
  return outcome === 'applied';
}

/**
 * Writes the outcome of an offer to `commands`, and the active settings to `clusters` if it has changed them. `first`
 * means that the partition had no settings.
 */
export function writeSettings(
  { topics, scope, partition }: PartitionContext,
  active: PartitionSettings,
  offer: SettingsChange,
  outcome: NonNullable<Settings['outcome']>,
  transaction: Transaction,
): void {
  const key = settingsKey(scope);
  const fromOffset = outcome === 'first' || outcome === 'applied' ? offer.fromOffset : null;
  const note = settingsRecord.encode({ ...offer, outcome, sourcePartition: partition, fromOffset });
  transaction.write({ topic: topics.commands, partition, key, ...note });
  if (outcome === 'unchanged' || outcome === 'older') return;
  const stored = activeSettingsRecord.encode({ changes: [...active.earlier, active.newest] });
  transaction.writeCluster({ topic: topics.clusters, partition, key, ...stored });
}

/**
 * Publishes this instance's configuration to a partition whose active settings were read earlier, once per read.
 * Settings that were read later stay, so two instances never keep replacing each other's. A reload is published even
 * if it is already active, because an older configuration may still be on its way to the log.
 */
export class SettingsPublisher {
  readonly #context: PartitionContext;
  #offered: ConfiguredSettings | undefined;

  constructor(context: PartitionContext) {
    this.#context = context;
  }

  /** Publishes the configuration in the background, if that is necessary. */
  offer(configured: ConfiguredSettings, active: SettingsChange): void {
    const { appender, topics, scope, partition, signal, logger, now } = this.#context;
    if (this.#offered === configured) return;
    const outcome = settingsOutcome(active, configured, now());
    if (outcome === 'unchanged' || (outcome === 'renewed' && !configured.isReload)) return;
    this.#offered = configured;
    const { instance, hash } = active;
    const fields = { of: instance, partition, configured: configured.hash, in_force: hash };
    if (outcome === 'older') {
      logger.warn(fields, 'newer settings from another instance are active: give all instances the same configuration');
      return;
    }
    logger.info(fields, 'publishing settings to the log');
    const offer = settingsRecord.encode({ ...configured, outcome: null, sourcePartition: null, fromOffset: null });
    const record = { topic: topics[scope], partition, key: settingsKey(scope), ...offer };
    retryWhileUnavailable(() => appender.append([record]), this.#context).catch((error: unknown) => {
      // The next call has to try again.
      this.#offered = undefined;
      if (!signal.aborted) logger.error({ error }, 'cannot publish settings to the log');
    });
  }
}
