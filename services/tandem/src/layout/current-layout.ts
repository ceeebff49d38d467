import {
  laidOutNames,
  LayoutMap,
  nameInLayout,
  readLayout,
  topicName,
  topicSettings,
  type LaidOutTopic,
  type Log,
  type LogLayout,
  type TopicSettings,
} from '@tandem/log';

import { topicOptions } from '../compose/topics.ts';
import type { TandemConfig } from '../config/schema.ts';

/** The layout in force. @throws {LogError} `unknown-topic` where there are no topics */
export async function currentLayout(log: Log, { stream }: Pick<TandemConfig, 'stream'>): Promise<LogLayout> {
  const prefix = stream.kafka.topic_prefix;
  const layout = await readLayout(log, topicName(prefix, 'layout'));
  return layout ?? { version: 0, partitions: await log.partitions(topicName(prefix, 'samples')), past: [] };
}

/** The topics of a layout as the driver has them. */
export function settingsOf(config: TandemConfig, layout: LogLayout): readonly TopicSettings[] {
  const names = laidOutNames(config.stream.kafka.topic_prefix);
  const map = new LayoutMap(layout, names);
  return topicSettings(topicOptions(config))
    .filter(({ name }) => names.has(name))
    .map((one) => map.settings(one));
}

/** The name of one of them. */
export function nameOf(config: TandemConfig, { version }: LogLayout, id: LaidOutTopic): string {
  return nameInLayout(topicName(config.stream.kafka.topic_prefix, id), version);
}
