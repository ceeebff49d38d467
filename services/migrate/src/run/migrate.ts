import { CommandExit } from '@tandem/admin/command-exit';
import { endOffsets } from '@tandem/admin/read-topic';
import {
  type Claim,
  countPartitions,
  FORMAT,
  keptRestoreHeaders,
  layoutRecord,
  LogError,
  type LogLayout,
  readLayoutRecord,
  requireLayout,
  topicName,
  topicSettings,
} from '@tandem/log';
import { isLayoutLost, withLayoutLock } from '@tandem/topics';
import { topicOptions } from '@tandem/topics/setup';

import { deliverBacklog } from '../format-8/dedup/deliver-renamed.ts';
import { hasRenamedPairs } from '../format-8/dedup/operator-names.ts';
import { gather, type GatherOptions, hasScatteredSenders } from '../format-8/layout/gather.ts';
import { expectClustersInPlace } from '../format-8/layout/misplaced-clusters.ts';
import { createMissingTopics } from '../format-8/layout/missing-topics.ts';
import { actualSpread, readOldLayout } from '../format-8/layout/old-layout.ts';
import { STEPS } from '../format-8/steps.ts';
import { contextOf, type MigrationOptions } from '../step/context.ts';
import { runSteps } from '../step/run-steps.ts';
import type { MigrationContext, MigrationStep } from '../step/step.ts';
import { type AloneOptions, waitUntilAlone } from './alone.ts';

export interface MigrateOptions extends MigrationOptions, AloneOptions, GatherOptions {
  /** Set if `config` has only defaults for the pipeline. A log that has had samples is then refused. */
  readonly isAlertsOnly?: boolean;
  readonly steps?: readonly MigrationStep[];
}

export type LogState = 'absent' | 'earlier' | 'current';

/** @throws {LogError} `later-format` */
export async function stateOf({ driver, config }: Pick<MigrationOptions, 'driver' | 'config'>): Promise<LogState> {
  try {
    return (await requireLayout(driver, config.stream.kafka.topic_prefix)) === undefined ? 'absent' : 'current';
  } catch (error) {
    if (error instanceof LogError && error.reason === 'earlier-format') return 'earlier';
    throw error;
  }
}

/**
 * Takes a log to today's format, and returns its `LogState` from before. It stores the format last, so after a failure
 * services refuse the log, and the migration can run again. Of several migrations, one works and the others wait.
 *
 * @throws {CommandExit} 1 if a process uses the log
 * @throws {LogError}
 */
export async function migrate(options: MigrateOptions): Promise<LogState> {
  const state = await stateOf(options);
  if (state !== 'earlier') return state;
  await prepareLayoutTopic(options);
  for (;;) {
    try {
      await withLayoutLock({ ...options, log: options.driver }, async (claim, signal) => {
        if ((await stateOf(options)) === 'earlier') await migrateUnder(claim, { ...options, signal });
      });
      return state;
    } catch (error) {
      if (!isLayoutLost(error) || options.signal.aborted) throw error;
      options.report('the log was unavailable, starting over');
    }
  }
}

/** The lock is a claim on the topic `layout`, which a log that has only served alerts may lack. */
async function prepareLayoutTopic({ driver, config }: MigrateOptions): Promise<void> {
  const name = topicName(config.stream.kafka.topic_prefix, 'layout');
  const partitions = await countPartitions(driver, name);
  const topics = topicSettings({ ...topicOptions(config), partitions: partitions || 1 });
  const settings = topics.filter((topic) => topic.name === name);
  if (partitions === 0) await driver.createTopics(settings);
  const isBeingFilled = (await driver.checkTopics(settings)).some(({ actual }) => actual === 'CreateTime');
  if (!isBeingFilled) return;
  throw CommandExit.failed(
    `cannot migrate the log: "tandem log restore" seems to be filling its topics; wait for it, or run it again. If there was no restore, set message.timestamp.type=LogAppendTime on ${name} with "kafka-configs"`,
  );
}

async function migrateUnder(claim: Claim, options: MigrateOptions): Promise<void> {
  const { driver, config, report, steps = STEPS } = options;
  const topic = topicName(config.stream.kafka.topic_prefix, 'layout');
  const record = await readLayoutRecord(driver, topic);
  const old = await readOldLayout(driver, config, record);
  const context = contextOf(options, old.layout);
  if (options.isAlertsOnly === true) await expectNoSamples(context);
  report(`migrating the log to format ${FORMAT}`);
  const expectStillAlone = await waitUntilAlone(context, options);
  await createMissingTopics(context);
  if (!old.isStored) await expectClustersInPlace(context);
  const headers = keptRestoreHeaders(record);
  await claim.commit(claim.position, [{ ...layoutRecord(topic, old.layout), value: old.unfinished, headers }]);
  let layout: LogLayout = await runSteps(context, steps);
  if (!old.hasSpread) layout = { ...layout, spread: await actualSpread(contextOf(options, layout)) };
  const migrated = contextOf(options, layout);
  const isScattered = old.isScattered && (await hasScatteredSenders(migrated));
  await expectStillAlone();
  if (isScattered) layout = await gather(migrated, options);
  else if (await hasRenamedPairs(migrated)) await deliverBacklog(migrated, options);
  report('storing the format');
  await claim.commit(claim.position, [{ ...layoutRecord(topic, layout), headers }]);
  report(`the log has format ${FORMAT} now`);
}

async function expectNoSamples({ log, topic, hasTopic }: MigrationContext): Promise<void> {
  if (!(await hasTopic('samples')) || (await endOffsets(log, topic('samples'))).every((end) => end === 0)) return;
  throw new LogError(
    'earlier-format',
    'cannot use the log: it has the format of an earlier release, and also serves samples. Stop all processes of ' +
      'Tandem, back the log up with "tandem log backup", and run "tandem migrate" with their configuration',
  );
}
