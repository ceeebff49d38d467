import type { Log, TopicOutcome } from '../log.ts';
import { isSmallTopic, type TopicId, topicName, type TopicSettings } from '../topics.ts';
import { countPartitions } from './implied-layout.ts';
import {
  layoutRecord,
  type LogLayout,
  MAX_MERGE_PARTITIONS,
  MERGE_TOPICS,
  readLayout,
  type SpreadClusterLayout,
} from './layout.ts';

export interface FirstLayoutOptions {
  /** The topic name prefix. */
  readonly prefix: string;
  /** The spread clusters that are stored if this creates the log. */
  readonly firstSpread?: readonly SpreadClusterLayout[];
  /** Whether other tools can change the topics. A new log is then lean. */
  readonly hasOtherAdmins?: boolean;
}

/**
 * Stores the partition count and the spread clusters of a log that is about to be created. No sample can precede them,
 * so all processes divide all samples alike.
 *
 * @param log the raw driver
 * @returns the outcome for the topic `layout`, or `undefined` if it has stored nothing
 */
export async function storeFirstLayout(
  log: Log,
  topics: readonly TopicSettings[],
  { prefix, firstSpread: spread = [], hasOtherAdmins = false }: FirstLayoutOptions,
): Promise<TopicOutcome | undefined> {
  const find = (id: TopicId): TopicSettings | undefined => topics.find(({ name }) => name === topicName(prefix, id));
  const samples = find('samples');
  const clusters = find('clusters');
  const layout = find('layout');
  if (samples === undefined || clusters === undefined || layout === undefined) return undefined;
  const stored = await readLayout(log, layout.name);
  const isWide = samples.partitions > MAX_MERGE_PARTITIONS;
  // The layout of an attempt that was interrupted is replaced, even by one without a list.
  if (stored !== undefined && stored.version > 0) return undefined;
  // A log that has only lost one topic is not new.
  const mismatches = await log.checkTopics([samples, clusters]);
  if (mismatches.filter(({ actual }) => actual === 'missing').length < 2) return undefined;
  // Alerts may have run by themselves before, and their keys must stay where they are.
  const small = topics.filter(({ name }) => hasOtherAdmins && isSmallTopic(prefix, name));
  const counts = await Promise.all(small.map(({ name }) => countPartitions(log, name)));
  const isLean = hasOtherAdmins && counts.every((count) => count <= 1);
  // An attempt that was interrupted has left `layout`, and any other topic only after its record.
  const isUnused = small.every(({ name }, index) => name === layout.name || counts[index] === 0);
  const isLoopbackByDefault = hasOtherAdmins && (isUnused || stored?.isLoopbackByDefault === true);
  const [outcome] = await log.createTopics([isLean ? { ...layout, partitions: 1 } : layout]);
  const ofResults = await Promise.all(MERGE_TOPICS.map((id) => countPartitions(log, topicName(prefix, id))));
  const isLimited = isWide && ofResults.every((count) => count <= MAX_MERGE_PARTITIONS);
  const first: LogLayout = {
    version: 0,
    partitions: samples.partitions,
    past: [],
    ...(isLean && { isLean }),
    isByCluster: true,
    ...(isLoopbackByDefault && { isLoopbackByDefault }),
    ...(isLimited && { mergePartitions: MAX_MERGE_PARTITIONS }),
    ...(spread.length > 0 && { spread }),
  };
  await log.append([layoutRecord(layout.name, first)]);
  return outcome;
}
