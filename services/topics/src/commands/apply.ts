import { CommandExit } from '@tandem/admin/command-exit';
import { defined } from '@tandem/admin/defined';
import { describeMismatches, formatValue } from '@tandem/admin/log/topic-problems';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatSeconds, plural } from '@tandem/api/format';
import {
  LogError,
  type RepartitionedLog,
  RETENTION_SIZE,
  RETENTION_TIME,
  topicSettings,
  type TopicSettings,
} from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';

import type { TopicsConfig } from '../config.ts';
import { allConsumersOf } from '../lag/consumer-lag.ts';
import { type Change, planChanges } from '../settings/changes.ts';
import { type Limits, type Loss, lossOf } from '../settings/undelivered.ts';
import { withActiveLayout } from '../setup/active-layout.ts';
import { topicOptions } from '../setup/topic-options.ts';
import type { TopicsHost } from './host.ts';
import type { APPLY } from './parameters.ts';

/** Shows how the topics on Kafka differ from the configuration, and changes them. Returns 1 if something is left. */
export async function applySettings(flags: Arguments<typeof APPLY>, host: TopicsHost): Promise<number> {
  const { config, openKafka } = host.drivers();
  if (config.stream.driver === 'embedded')
    throw CommandExit.usage('there is nothing to apply: the embedded log takes its settings when Tandem starts');
  const driver = await openKafka();
  try {
    const log = withActiveLayout(driver, config);
    const topics = topicSettings(topicOptions(config));
    const { changes, unfit } = await planChanges(log, topics);
    const losses = await lossesBy(changes, log, config, topics);
    for (const loss of losses) console.log(describeLoss(loss));
    let isComplete = unfit.length === 0;
    for (const change of changes) {
      const needed = flagsFor(change, losses).filter((flag) => !isGiven(flag, flags));
      if (needed.length === 0 && !flags.isDryRun) {
        isComplete = (await apply(driver, change)) && isComplete;
        continue;
      }
      const note = needed.length === 0 ? '' : ` (needs ${needed.join(' ')})`;
      console.log(`${flags.isDryRun ? 'would set' : 'held back'} ${describeChange(change)}${note}`);
      isComplete &&= flags.isDryRun;
    }
    if (unfit.length > 0) console.error(describeMismatches(unfit));
    else if (changes.length === 0) console.log('there is no setting to change');
    return isComplete ? 0 : 1;
  } finally {
    await driver.close();
  }
}

/** Each setting is sent by itself, so that one which a provider has fixed does not stop the others. */
async function apply(driver: KafkaLog, change: Change): Promise<boolean> {
  try {
    const result = await driver.alterTopic(change.topic, change.setting, change.expected);
    if (result.outcome === 'fixed') {
      console.error(change.isOptional ? `${result.message} (Tandem runs without it)` : result.message);
      return change.isOptional;
    }
  } catch (error) {
    if (!(error instanceof LogError && error.reason === 'misconfigured')) throw error;
    console.error(error.message);
    return false;
  }
  console.log(`set ${describeChange(change)}`);
  return true;
}

type Flag = '--shorten' | '--drop-undelivered';

function flagsFor(change: Change, losses: readonly Loss[]): readonly Flag[] {
  const flags: Flag[] = change.shortens ? ['--shorten'] : [];
  if (removes(change) && losses.some(({ consumer }) => consumer.topic === logicalName(change)))
    flags.push('--drop-undelivered');
  return flags;
}

function isGiven(flag: Flag, { mayShorten, mayDrop }: Arguments<typeof APPLY>): boolean {
  return flag === '--shorten' ? mayShorten : mayDrop;
}

function removes(change: Change): boolean {
  return change.shortens || startsDeleting(change);
}

/** The limits of a topic count only while its policy has `delete`. */
function startsDeleting({ setting, expected, actual }: Change): boolean {
  return setting === 'cleanup.policy' && expected === 'delete' && !actual.includes('delete');
}

function logicalName({ topic }: Change): string {
  return topic.replace(/\.v\d+$/u, '');
}

async function lossesBy(
  changes: readonly Change[],
  log: RepartitionedLog,
  config: TopicsConfig,
  topics: readonly TopicSettings[],
): Promise<readonly Loss[]> {
  const removing = Map.groupBy(changes.filter(removes), logicalName);
  const losses: Loss[] = [];
  for (const consumer of await allConsumersOf(log, config)) {
    const settings = topics.find(({ name }) => name === consumer.topic);
    const own = removing.get(consumer.topic);
    if (settings === undefined || own === undefined) continue;
    const loss = await lossOf(log, consumer, newLimits(settings, own), Date.now());
    if (loss !== undefined) losses.push(loss);
  }
  return losses;
}

/** Returns the limits that the changes bring into force. */
function newLimits(settings: TopicSettings, changes: readonly Change[]): Limits {
  const { retentionMs, backlogMs = retentionMs, retentionBytes } = settings;
  const isNew = (limit: string): boolean =>
    changes.some((change) => change.setting === limit || startsDeleting(change));
  return defined({
    retentionMs: isNew(RETENTION_TIME) ? backlogMs : undefined,
    retentionBytes: isNew(RETENTION_SIZE) ? retentionBytes : undefined,
  });
}

function describeLoss({ consumer, records, oldestMs }: Loss): string {
  const age = formatSeconds((Date.now() - oldestMs) / 1000);
  return `undelivered samples would go: ${consumer.name} has yet to read about ${plural(records, 'record')} of ${consumer.topic} beyond the new limits, up to ${age} old`;
}

function describeChange({ topic, setting, expected, actual }: Change): string {
  return `${topic}: ${setting} from ${formatValue(setting, actual)} to ${formatValue(setting, expected)}`;
}
