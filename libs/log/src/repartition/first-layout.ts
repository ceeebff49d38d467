import type { Log, TopicOutcome } from '../log.ts';
import { isSmallTopic, type TopicId, topicName, type TopicSettings } from '../topics.ts';
import {
  FIXED_TOPICS,
  type LogLayout,
  MAX_MERGE_PARTITIONS,
  MERGE_TOPICS,
  type SpreadClusterLayout,
} from './layout.ts';
import { countPartitions, layoutRecord, readLayout, withoutLayoutError } from './stored-layout.ts';

export interface FirstLayoutOptions {
  /** The topic name prefix. */
  readonly prefix: string;
  /** The spread clusters that are stored if this creates the log. */
  readonly firstSpread?: readonly SpreadClusterLayout[];
  /** Whether other tools can change the topics, as on Kafka. The topics that hold little then get one partition. */
  readonly hasOtherAdmins?: boolean;
}

/**
 * Stores the format and the layout of a log whose topics are about to be created, or are still empty. No sample can
 * precede them, so all processes divide all samples alike. A log that has only served alerts gets its partition count
 * and its spread clusters anew with the topics of the pipeline.
 *
 * @param log the raw driver
 * @param topics the topics that are wanted, which must include `layout`
 * @returns the outcome for the topic `layout`, or `undefined` if it has stored nothing
 * @throws {LogError} `earlier-format` if the topics have records but no layout
 */
export async function storeFirstLayout(
  log: Log,
  topics: readonly TopicSettings[],
  options: FirstLayoutOptions,
): Promise<TopicOutcome | undefined> {
  const { prefix, firstSpread: spread = [], hasOtherAdmins = false } = options;
  const settings = topics.find(({ name }) => name === topicName(prefix, 'layout'));
  if (settings === undefined) return undefined;
  // Another process may be creating the log. It stores the layout before any other topic, so the topics are counted first.
  const counts = new Map<string, number>();
  for (const { name } of topics) counts.set(name, await countPartitions(log, name));
  const stored = await readLayout(log, settings.name);
  if (stored !== undefined && !(await lacksPipeline(log, stored, topics, prefix))) return undefined;
  const others = [...counts].filter(([name]) => name !== settings.name);
  if (stored === undefined && (await hasAnyRecord(log, others))) throw withoutLayoutError(settings.name);
  const present = new Map([...counts].filter(([, count]) => count > 0));
  const existing = (id: TopicId): number | undefined => present.get(topicName(prefix, id));
  const partitions = existing('samples') ?? settings.partitions;
  const countOf = (id: TopicId): number => {
    const count = existing(id);
    if (count === undefined) return defaultPartitions(id, partitions, options);
    return stored?.fixedPartitions[id] ?? (hasOtherAdmins ? Math.min(count, partitions) : count);
  };
  const [outcome] = await log.createTopics([{ ...settings, partitions: countOf('layout') }]);
  const isUnused = others.every(([, count]) => count === 0);
  const isLoopbackByDefault = hasOtherAdmins && (isUnused || stored?.isLoopbackByDefault === true);
  const fixed = FIXED_TOPICS.map((id) => [id, countOf(id)] as const);
  const first: LogLayout = {
    ...stored,
    version: 0,
    partitions,
    past: [],
    spread,
    fixedPartitions: Object.fromEntries(fixed),
    ...(isLoopbackByDefault && { isLoopbackByDefault }),
  };
  await log.append([layoutRecord(settings.name, first)]);
  return outcome;
}

/** Returns the partitions with which Tandem creates one of the `FIXED_TOPICS` in a log of so many partitions. */
export function defaultPartitions(
  id: TopicId,
  partitions: number,
  { prefix, hasOtherAdmins = false }: FirstLayoutOptions,
): number {
  if (hasOtherAdmins && isSmallTopic(prefix, topicName(prefix, id))) return 1;
  return MERGE_TOPICS.some((merged) => merged === id) ? Math.min(partitions, MAX_MERGE_PARTITIONS) : partitions;
}

/** Whether the topics of the pipeline are wanted for the first time. A log that has only lost one of them is not new. */
async function lacksPipeline(
  log: Log,
  { version }: LogLayout,
  topics: readonly TopicSettings[],
  prefix: string,
): Promise<boolean> {
  const names = [topicName(prefix, 'samples'), topicName(prefix, 'clusters')];
  if (version > 0 || !topics.some(({ name }) => names.includes(name))) return false;
  return (await Promise.all(names.map((name) => countPartitions(log, name)))).every((count) => count === 0);
}

async function hasAnyRecord(log: Log, counts: readonly (readonly [string, number])[]): Promise<boolean> {
  for (const [topic, count] of counts) {
    const bounds = await Promise.all(Array.from({ length: count }, (_, partition) => log.bounds(topic, partition)));
    if (bounds.some(({ end }) => end > 0)) return true;
  }
  return false;
}
