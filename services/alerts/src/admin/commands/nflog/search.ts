import { countFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import type { StreamConfig } from '@tandem/admin/context';
import { formatJson, type Report, type WithJson } from '@tandem/admin/terminal/output';
import { unreadableNote } from '@tandem/admin/text/words';
import { type RecordReader, topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { type DecisionsQuery, readDecisions } from '../../nflog/read-decisions.ts';
import { decisionTable } from './decision-table.ts';
import { type NflogFilterFlags, parseFilterFlags } from './flags.ts';

interface NflogSearchFlags extends NflogFilterFlags {
  readonly limit: string;
}

export async function nflogSearch(
  args: readonly string[],
  flags: NflogSearchFlags,
  host: Host<StreamConfig>,
): Promise<number> {
  const filter = parseFilterFlags(flags, Date.now());
  const { cluster, json = false } = flags;
  const query = { filter, cluster, json, limit: countFlag('--limit', flags.limit) };
  return host.report(args, (reader, { stream }) =>
    searchDecisions(reader, topicName(stream.kafka.topic_prefix, 'notifications'), query),
  );
}

/** Lists the matching decisions, oldest first. @throws {LogError} `unknown-topic` */
export async function searchDecisions(
  reader: RecordReader,
  topic: string,
  { json, ...query }: WithJson<DecisionsQuery>,
): Promise<Report> {
  const { decisions, cut, unreadable } = await readDecisions(reader, topic, query);
  const notes = [
    ...(decisions.length === 0 ? ['no decisions'] : []),
    ...(cut > 0
      ? [`the newest ${decisions.length} of ${decisions.length + cut} decisions: raise --limit to see more`]
      : []),
    ...unreadableNote(topic, unreadable),
  ];
  if (json) return { text: formatJson(decisions.map(decisionJson)), notes };
  return { text: decisions.length === 0 ? '' : decisionTable(decisions), notes };
}
