import { settingsDocument } from '@tandem/dedup';
import { lastRecordBefore, type LogRecord, type OutgoingRecord } from '@tandem/log';
import { dedupSettingsOf } from '@tandem/pairs';
import { activeSettingsRecord, commandRecord, isSettings, settingsKey, settingsRecord } from '@tandem/records';

import { appendAll, latestRecords } from '../../step/compacted.ts';
import { AUTHOR, type MigrationStep } from '../../step/step.ts';

/**
 * Appends the configured settings to each partition of `samples`. Dedup does that too, but ingest would be quicker, and
 * its first requests would fall under the old release's defaults, which drop samples.
 */
export const settingsStep: MigrationStep = {
  name: 'settings of dedup',
  async run(context) {
    const { log, config, signal } = context;
    const topic = context.topic('samples');
    const key = settingsKey('samples');
    const document = settingsDocument(dedupSettingsOf(config));
    const pending = { outcome: null, sourcePartition: null, fromOffset: null };
    const offers: OutgoingRecord[] = [];
    for (let partition = 0; partition < (await log.partitions(topic)); partition++) {
      const stored = (await latestRecords(context, 'clusters', partition)).find(
        (record) => record.key !== null && Buffer.from(key).equals(record.key),
      );
      const decoded = stored && activeSettingsRecord.decode(stored);
      const active = decoded?.ok === true ? decoded.value.changes.at(-1) : undefined;
      if (active === undefined || active.hash === document.hash) continue;
      const last = await lastRecordBefore(log, { topic, partition, signal }, (await log.bounds(topic, partition)).end);
      if (last !== undefined && isOfMigration(last)) continue;
      // These replace the stored settings, and give way to those of any service that starts later.
      const offer = { ...document, ...pending, instance: AUTHOR, readAtMs: active.readAtMs + 1 };
      offers.push({ topic, partition, key, ...settingsRecord.encode(offer) });
    }
    await appendAll(context, offers);
    context.report(`appended the settings to ${offers.length} partitions`);
  },
};

/** An earlier run has left its settings there, or a command of a later step. */
function isOfMigration(record: LogRecord): boolean {
  if (isSettings(record.headers)) {
    const settings = settingsRecord.decode(record);
    return settings.ok && settings.value.instance === AUTHOR;
  }
  const command = commandRecord.decode(record);
  return command.ok && command.value.by === AUTHOR;
}
