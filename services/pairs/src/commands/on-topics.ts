import type { StreamConfig } from '@tandem/admin/context';
import type { Answer, Site } from '@tandem/admin/operation/operation';

import { haTopics, type HaTopics } from '../topics.ts';

export function topicsOf({ config }: Pick<Site<StreamConfig>, 'config'>): HaTopics {
  return haTopics(config.stream.kafka.topic_prefix);
}

/** Makes an operation of a question to the topics. */
export function onTopics<Query>(
  answer: (log: Site<StreamConfig>['log'], topics: HaTopics, query: Query) => Promise<Answer>,
): (query: Query, site: Site<StreamConfig>) => Promise<Answer> {
  return (query, site) => answer(site.log, topicsOf(site), query);
}
