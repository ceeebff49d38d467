import { hasData, leaveMark, LEFT_BEHIND_MARK } from '@tandem/admin/log/storage-folder';
import { describeDifferences, describeMismatches } from '@tandem/admin/log/topic-problems';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { type TopicDifference, type TopicId, topicName, type TopicOutcome, topicSettings } from '@tandem/log';

import { withActiveLayout } from '../setup/active-layout.ts';
import { topicOptions } from '../setup/topic-options.ts';
import type { TopicsHost } from './host.ts';
import type { CREATE } from './parameters.ts';
import { takeEmbeddedLogAlong } from './take-along.ts';

const WITH_SAMPLES: readonly TopicId[] = ['samples', 'deduped', 'rollups'];

/** Creates missing topics and checks all of them. Returns 1 if Tandem cannot run on them. */
export async function createTopics({ isEmpty }: Arguments<typeof CREATE>, host: TopicsHost): Promise<number> {
  const drivers = host.drivers();
  if (!isEmpty) await takeEmbeddedLogAlong(drivers);
  const { config, open } = drivers;
  const folder = config.storage.path;
  if (isEmpty && config.stream.driver === 'kafka' && hasData(folder)) leaveMark(folder, LEFT_BEHIND_MARK);
  const log = withActiveLayout(await open(), config);
  try {
    const topics = topicSettings(topicOptions(config));
    const outcomes = await log.createTopics(topics);
    for (const { topic, outcome } of outcomes) console.log(`${outcome.padEnd(8)}${topic}`);
    for (const topic of deletedOf(outcomes, config.stream.kafka.topic_prefix))
      console.error(`${topic} was missing from a log that is in use. Its undelivered samples are lost.`);
    const differences: TopicDifference[] = [];
    const mismatches = await log.checkTopics(topics, (difference) => differences.push(difference));
    for (const { problem, remedy } of describeDifferences(differences, config.stream.driver))
      console.error(`${problem} ${remedy}`);
    if (mismatches.length > 0) console.error(describeMismatches(mismatches));
    return mismatches.length === 0 ? 0 : 1;
  } finally {
    await log.close();
  }
}

/** A new log gets all its topics at once, so one that comes after `clusters` has been there before. */
function deletedOf(outcomes: readonly TopicOutcome[], prefix: string): readonly string[] {
  const created = new Set(outcomes.filter(({ outcome }) => outcome === 'created').map(({ topic }) => topic));
  if (created.has(topicName(prefix, 'clusters'))) return [];
  return WITH_SAMPLES.map((id) => topicName(prefix, id)).filter((topic) => created.has(topic));
}
