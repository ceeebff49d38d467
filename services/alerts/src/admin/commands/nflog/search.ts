import type { StreamConfig } from '@tandem/admin/context';
import type { Answer, Site } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { unreadableNote } from '@tandem/admin/text/words';
import { type RecordReader, topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { type DecisionsQuery, readDecisions } from '../../nflog/read-decisions.ts';
import type { SEARCH } from '../parameters.ts';
import { decisionTable } from './decision-table.ts';
import { filterOf } from './filter.ts';

export function nflogSearch(args: Arguments<typeof SEARCH>, { log, config }: Site<StreamConfig>): Promise<Answer> {
  const topic = topicName(config.stream.kafka.topic_prefix, 'notifications');
  return searchDecisions(log, topic, { ...args, filter: filterOf(args) });
}

/** Lists the matching decisions, oldest first. @throws {LogError} `unknown-topic` */
export async function searchDecisions(reader: RecordReader, topic: string, query: DecisionsQuery): Promise<Answer> {
  const { decisions, cut, unreadable } = await readDecisions(reader, topic, query);
  const notes = [
    ...(decisions.length === 0 ? ['no decisions'] : []),
    ...(cut > 0
      ? [`the newest ${decisions.length} of ${decisions.length + cut} decisions: raise --limit to see more`]
      : []),
    ...unreadableNote(topic, unreadable),
  ];
  return { result: decisions.map(decisionJson), text: decisions.length === 0 ? '' : decisionTable(decisions), notes };
}
