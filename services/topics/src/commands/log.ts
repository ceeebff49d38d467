import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { describeDamage, REPAIR_REMEDY } from '@tandem/admin/log/damage';
import type { Answer, CommandAccess } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { printable } from '@tandem/admin/text/words';
import { formatBytes, plural } from '@tandem/api/format';
import type { Damage, EmbeddedLog } from '@tandem/log/embedded';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { backUp, type Copied, requireNoBackup, restore } from '../backup/backup.ts';
import { backUpKafka, type KafkaCopy } from '../backup/kafka/back-up.ts';
import { hasKafkaBackup } from '../backup/kafka/manifest.ts';
import { restoreKafka } from '../backup/kafka/restore.ts';
import { moveToKafka } from '../backup/move-to-kafka.ts';
import { openExistingDriver } from '../setup/storage-path.ts';
import type { Drivers, TopicsHost } from './host.ts';
import type { BACKUP, RESTORE } from './parameters.ts';

interface Outcome {
  readonly summary: string;
  readonly fields: Readonly<Record<string, string | number>>;
  readonly damage: readonly Damage[];
  /** What to do about the damage. It is absent if the command has dealt with it. */
  readonly remedy?: string;
}

/** Runs `tandem log verify`. It exits with 1 if there is damage. */
export async function verifyLog(_args: unknown, host: TopicsHost): Promise<Answer> {
  const { checkedBytes, damage } = await withDriver(host, 'read', (log) => log.verify());
  const found = damage.length === 0 ? 'no damage' : plural(damage.length, 'damaged range');
  const summary = `Checked ${formatBytes(checkedBytes)}, and found ${found}.`;
  return answerOf({ summary, fields: { checked_bytes: checkedBytes }, damage, remedy: REPAIR_REMEDY });
}

/** Runs `tandem log repair`. */
export async function repairLog(_args: unknown, host: TopicsHost): Promise<Answer> {
  const damage = await withDriver(host, 'write', (log) => log.repair());
  const summary =
    damage.length === 0
      ? 'There was nothing to repair.'
      : `The log is sound again. What was in ${plural(damage.length, 'damaged range')} is lost.`;
  return answerOf({ summary, fields: {}, damage });
}

/** Runs `tandem log backup`. It exits with 1 if damaged records are left out. */
export async function backUpLog({ folder, isStateOnly }: Arguments<typeof BACKUP>, host: TopicsHost): Promise<Answer> {
  const drivers = host.drivers();
  const { config, logger } = drivers;
  if (config.stream.driver === 'kafka') {
    requireNoBackup(folder);
    const copy = await backUpKafka({ ...drivers, folder, report: console.error }, isStateOnly);
    return kafkaAnswer(copy, `to ${resolve(folder)}.`, { folder: resolve(folder) });
  }
  const copied = await backUp(config, folder, isStateOnly, logger);
  return answerOf(copyOutcome(copied, folder, `The backup has all the rest. ${REPAIR_REMEDY}`));
}

/** Runs `tandem log restore`. It exits with 1 if damaged or undelivered records are missing. */
export async function restoreLog(args: Arguments<typeof RESTORE>, host: TopicsHost): Promise<Answer> {
  const drivers = host.drivers();
  const { config, logger } = drivers;
  const { folder, mayReplace, mayDrop } = args;
  if (config.stream.driver === 'kafka' && hasKafkaBackup(folder)) {
    const prefix = config.stream.kafka.topic_prefix;
    const copy = await restoreKafka({ ...drivers, ...args, report: console.error });
    return kafkaAnswer(copy, `to the topics ${prefix}*, which are now as they were at the backup.`, {
      topic_prefix: prefix,
    });
  }
  if ((mayReplace || mayDrop) && !hasKafkaBackup(folder))
    throw CommandExit.usage(
      `--replace and --drop-undelivered are for a backup of Kafka, and "${resolve(folder)}" has none`,
    );
  if (config.stream.driver === 'kafka') return answerOf(await restoreToKafka(drivers, folder));
  const copied = await restore(config, folder, logger);
  const remedy = 'All the rest is restored. Start Tandem on it, or move it away and restore another backup.';
  return answerOf(copyOutcome(copied, config.storage.path, remedy));
}

async function restoreToKafka(drivers: Drivers, folder: string): Promise<Outcome> {
  const { records, bytes, damage } = await moveToKafka({ ...drivers, folder, report: console.error });
  const prefix = drivers.config.stream.kafka.topic_prefix;
  const summary = `Copied ${plural(records, 'record')} (${formatBytes(bytes)}) to the topics ${prefix}*. Start Tandem on Kafka, and never again on ${resolve(folder)}.`;
  return { summary, fields: { topic_prefix: prefix, records, bytes }, damage, remedy: 'All the rest is restored.' };
}

function copyOutcome({ bytes, records, damage }: Copied, to: string, remedy: string): Outcome {
  const folder = resolve(to);
  const what = records === undefined ? 'the files of the log' : plural(records, 'record');
  const summary = `Copied ${what} (${formatBytes(bytes)}) to ${folder}.`;
  return { summary, fields: { folder, ...(records !== undefined && { records }), bytes }, damage, remedy };
}

function kafkaAnswer({ records, bytes, lost }: KafkaCopy, where: string, fields: Outcome['fields']): Answer {
  const ok = lost.length === 0;
  const summary = `Copied ${plural(records, 'record')} (${formatBytes(bytes)}) ${where}`;
  const lines = [summary, ...lost.map((one) => `lost: ${one}`), ...(ok ? [] : ['All the rest is there.'])];
  return {
    result: { ok, ...fields, records, bytes, lost },
    text: lines.map(printable).join('\n'),
    exitCode: ok ? EXIT_CODES.clean : EXIT_CODES.failed,
  };
}

function answerOf({ summary, fields, damage, remedy }: Outcome): Answer {
  const ok = damage.length === 0 || remedy === undefined;
  const lines = [summary, ...damage.map((one) => `damaged: ${describeDamage(one)}`), ...(ok ? [] : [remedy])];
  return {
    result: { ok, ...fields, damage: damage.map(damageJson) },
    text: lines.map(printable).join('\n'),
    exitCode: ok ? EXIT_CODES.clean : EXIT_CODES.failed,
  };
}

function damageJson({ file, fromByte, toByte, description, lost }: Damage): object {
  return { file, from_byte: fromByte, to_byte: toByte, description, lost: lost ?? null };
}

/** @throws {CommandExit} 2 if the configuration has no embedded log */
function requireEmbedded({ stream }: Drivers['config']): void {
  if (stream.driver !== 'embedded') {
    throw CommandExit.usage('this command is for the embedded log: Kafka checks and replicates its records by itself');
  }
}

async function withDriver<T>(
  host: TopicsHost,
  access: CommandAccess,
  work: (log: EmbeddedLog) => Promise<T>,
): Promise<T> {
  const { config, logger } = host.drivers();
  requireEmbedded(config);
  const log = await openExistingDriver(config, logger, access);
  try {
    return await work(log);
  } finally {
    await log.close();
  }
}
