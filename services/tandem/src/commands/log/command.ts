import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import type { CommandAccess } from '@tandem/admin/command/host';
import { describeDamage, REPAIR_REMEDY } from '@tandem/admin/log/damage';
import { formatJson, printReport } from '@tandem/admin/terminal/output';
import { printable } from '@tandem/admin/text/words';
import { formatBytes, plural } from '@tandem/api/format';
import type { Damage, EmbeddedLog } from '@tandem/log/embedded';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger, type Logger } from '@tandem/runtime/telemetry';

import { backUp, type Copied, restore } from '../../operations/backup/backup.ts';
import { moveToKafka } from '../../operations/repartition/move-to-kafka.ts';
import { loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { openExistingDriver } from '../../setup/log/existing-log.ts';
import { takeOperands } from '../parsing/operands.ts';

interface LogFlags {
  readonly json?: boolean;
  readonly stateOnly?: boolean;
}

interface Outcome {
  readonly summary: string;
  readonly fields: Readonly<Record<string, string | number>>;
  readonly damage: readonly Damage[];
  /** What to do about the damage. It is absent if the command has dealt with it. */
  readonly remedy?: string;
}

/** Runs `tandem log verify`. Returns 1 if there is damage. */
export async function verifyLog(argv: readonly string[], flags: LogFlags): Promise<number> {
  const { checkedBytes, damage } = await withDriver(argv, 'read', (log) => log.verify());
  const found = damage.length === 0 ? 'no damage' : plural(damage.length, 'damaged range');
  const summary = `Checked ${formatBytes(checkedBytes)}, and found ${found}.`;
  return report({ summary, fields: { checked_bytes: checkedBytes }, damage, remedy: REPAIR_REMEDY }, flags);
}

/** Runs `tandem log repair`. */
export async function repairLog(argv: readonly string[], flags: LogFlags): Promise<number> {
  const damage = await withDriver(argv, 'write', (log) => log.repair());
  const summary =
    damage.length === 0
      ? 'There was nothing to repair.'
      : `The log is sound again. What was in ${plural(damage.length, 'damaged range')} is lost.`;
  return report({ summary, fields: {}, damage }, flags);
}

/** Runs `tandem log backup`. Returns 1 if damaged records are left out. */
export async function backUpLog(args: readonly string[], flags: LogFlags): Promise<number> {
  const { folder, config, logger } = withFolder(args, 'backup');
  requireEmbedded(config);
  const copied = await backUp(config, folder, flags.stateOnly === true, logger);
  return report(copyOutcome(copied, folder, `The backup has all the rest. ${REPAIR_REMEDY}`), flags);
}

/** Runs `tandem log restore`. Returns 1 if damaged records are left out. */
export async function restoreLog(args: readonly string[], flags: LogFlags): Promise<number> {
  const { folder, config, logger } = withFolder(args, 'restore');
  if (config.stream.driver === 'kafka') return report(await restoreToKafka(config, folder, logger), flags);
  const copied = await restore(config, folder, logger);
  const remedy = 'All the rest is restored. Start Tandem on it, or move it away and restore another backup.';
  return report(copyOutcome(copied, config.storage.path, remedy), flags);
}

async function restoreToKafka(config: TandemConfig, folder: string, logger: Logger): Promise<Outcome> {
  const { records, bytes, damage } = await moveToKafka({ config, folder, logger, report: console.error });
  const prefix = config.stream.kafka.topic_prefix;
  const summary = `Copied ${plural(records, 'record')} (${formatBytes(bytes)}) to the topics ${prefix}*. Start Tandem on Kafka, and never again on ${resolve(folder)}.`;
  return { summary, fields: { topic_prefix: prefix, records, bytes }, damage, remedy: 'All the rest is restored.' };
}

function copyOutcome({ bytes, records, damage, isConverted }: Copied, to: string, remedy: string): Outcome {
  const folder = resolve(to);
  const format = isConverted
    ? ' The copy has this version’s format, so only "cp -a" makes one for the older version.'
    : '';
  const summary = `Copied ${plural(records, 'record')} (${formatBytes(bytes)}) to ${folder}.${format}`;
  return { summary, fields: { folder, records, bytes }, damage, remedy };
}

function report({ summary, fields, damage, remedy }: Outcome, { json }: LogFlags): number {
  const ok = damage.length === 0 || remedy === undefined;
  const lines = [summary, ...damage.map((one) => `damaged: ${describeDamage(one)}`), ...(ok ? [] : [remedy])];
  const text =
    json === true ? formatJson({ ok, ...fields, damage: damage.map(damageJson) }) : lines.map(printable).join('\n');
  printReport({ text, notes: [] });
  return ok ? EXIT_CODES.clean : EXIT_CODES.failed;
}

function damageJson({ file, fromByte, toByte, description, lost }: Damage): object {
  return { file, from_byte: fromByte, to_byte: toByte, description, lost: lost ?? null };
}

interface Site {
  readonly config: TandemConfig;
  readonly logger: Logger;
}

/** @throws {CommandExit} 2 if the configuration has no embedded log */
function requireEmbedded({ stream }: TandemConfig): void {
  if (stream.driver !== 'embedded') {
    throw CommandExit.usage('"tandem log" is for the embedded log: Kafka checks and replicates its records by itself');
  }
}

/** @throws {CommandExit} 2 if the configuration is invalid */
function siteOf(argv: readonly string[]): Site {
  const { config } = loadConfig(argv);
  return { config, logger: createLogger({ level: 'warn', format: config.log.format }) };
}

function withFolder(args: readonly string[], command: string): Site & { readonly folder: string } {
  const { operands, argv } = takeOperands(args, [{ name: 'folder', usage: `tandem log ${command} FOLDER` }]);
  return { ...siteOf(argv), folder: operands[0] ?? '' };
}

async function withDriver<T>(
  argv: readonly string[],
  access: CommandAccess,
  work: (log: EmbeddedLog) => Promise<T>,
): Promise<T> {
  const { config, logger } = siteOf(argv);
  requireEmbedded(config);
  const log = await openExistingDriver(config, logger, access);
  try {
    return await work(log);
  } finally {
    await log.close();
  }
}
