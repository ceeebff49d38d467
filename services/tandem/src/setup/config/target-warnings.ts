import { clusterProblem } from '@tandem/aggregates/entries';
import { clusterLabelsOf } from '@tandem/rule-sources';
import { startTimeMs, wrongPathOf } from '@tandem/forward';
import { TOPICS } from '@tandem/log';
import type { ConfigProblem } from '@tandem/runtime/config';

import type { TandemConfig } from './schema.ts';

/** Warns of targets that are valid, but will not do what they seem to. */
export function targetWarnings({ forward }: TandemConfig, nowMs: number): readonly ConfigProblem[] {
  return forward.targets.flatMap((target, index) => {
    const warnings: ConfigProblem[] = [];
    const wrong = wrongPathOf(target);
    if (wrong !== undefined)
      warnings.push({ where: `forward.targets[${index}].url`, message: `${wrong.problem}. ${wrong.remedy}` });
    if ((startTimeMs(target.start_from ?? 'oldest', nowMs) ?? 0) > nowMs)
      warnings.push({ where: `forward.targets[${index}].start_from`, message: 'lies in the future, and means now' });
    return warnings;
  });
}

/** Lists the `aggregate` entries that drop a cluster label. */
export function entryProblems({ forward, dedup }: TandemConfig): readonly ConfigProblem[] {
  return forward.targets.flatMap(({ aggregate }, target) =>
    aggregate.flatMap((entry, index) => {
      const message = clusterProblem(entry, clusterLabelsOf(dedup));
      return message === undefined ? [] : { where: `forward.targets[${target}].aggregate[${index}].without`, message };
    }),
  );
}

/** Lists the targets that are Kafka topics, but have no brokers or would write into the log. */
export function topicProblems({ forward, stream }: TandemConfig): readonly ConfigProblem[] {
  const own = new Set(Object.keys(TOPICS).map((id) => stream.kafka.topic_prefix + id));
  return forward.targets.flatMap(({ kafka }, index) => {
    if (kafka === undefined) return [];
    const where = `forward.targets[${index}].kafka`;
    if (kafka.brokers.length === 0 && stream.driver !== 'kafka')
      return { where: `${where}.brokers`, message: 'expected at least one broker, because the log is not on Kafka' };
    // Other addresses may lead to the log's brokers too. A repartitioned topic has a version after its name.
    if (!own.has(kafka.topic.replace(/\.v\d+$/u, ''))) return [];
    return {
      where: `${where}.topic`,
      message: `"${kafka.topic}" is the name of one of the log’s topics: choose another`,
    };
  });
}
