// Finds the settings that would make Kafka's topics as configured.
import { CommandExit } from '@tandem/admin/command-exit';
import { endOffsets } from '@tandem/admin/read-topic';
import {
  CONFIGURED_PARTITIONS,
  readLayout,
  type RepartitionedLog,
  REPLICATION_FACTOR,
  type TopicDifference,
  type TopicMismatch,
  topicName,
  type TopicSettings,
} from '@tandem/log';

/** A setting goes from `actual` to `expected`. */
export interface Change extends TopicMismatch {
  /** Whether it lowers a retention time or size. */
  readonly shortens: boolean;
  /** Whether a provider may keep its own value. Tandem neither depends on it, nor was it configured. */
  readonly isOptional: boolean;
}

interface Plan {
  readonly changes: readonly Change[];
  /** Tandem cannot run with these, and no setting mends them. */
  readonly unfit: readonly TopicMismatch[];
}

const NO_SETTINGS: ReadonlySet<string> = new Set(['partitions', CONFIGURED_PARTITIONS, REPLICATION_FACTOR]);

/** @throws {CommandExit} 1 if the topics are those of a restore that has not finished */
export async function planChanges(
  log: RepartitionedLog,
  prefix: string,
  topics: readonly TopicSettings[],
): Promise<Plan> {
  const differences: TopicDifference[] = [];
  const mismatches = await log.checkTopics(topics, (difference) => differences.push(difference));
  await expectFilled(log, prefix, topics, mismatches);
  const all: Change[] = [
    ...mismatches.map((mismatch) => ({ ...mismatch, shortens: false, isOptional: false })),
    ...differences.map(({ effect, ...difference }) => ({
      ...difference,
      shortens: effect === 'keeps-more',
      isOptional: effect === 'other' || effect === 'weak',
    })),
  ];
  return {
    changes: all.filter(({ setting }) => !NO_SETTINGS.has(setting)),
    unfit: mismatches.filter(({ setting }) => NO_SETTINGS.has(setting)),
  };
}

/** Only the type of their timestamps keeps the services away from topics that a restore has left half filled. */
async function expectFilled(
  log: RepartitionedLog,
  prefix: string,
  topics: readonly TopicSettings[],
  mismatches: readonly TopicMismatch[],
): Promise<void> {
  const layout = topicName(prefix, 'layout');
  const mark = mismatches.find(({ topic, actual }) => topic === layout && actual === 'CreateTime');
  if (mark === undefined || (await readLayout(log, layout)) !== undefined) return;
  if (mismatches.some(({ actual }) => actual === 'missing')) return;
  const ends = await Promise.all(topics.map(({ name }) => endOffsets(log, name)));
  if (ends.flat().every((end) => end === 0)) return;
  throw CommandExit.failed(
    `cannot change the topics: "tandem log restore" seems to be filling them; wait for it, or delete them and run it again. If there was no restore, first set ${mark.setting}=${mark.expected} on ${layout} with "kafka-configs"`,
  );
}
