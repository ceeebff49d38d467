import type { StreamConfig } from '@tandem/admin/context';
import type { Host, LocalArguments } from '@tandem/admin/operation/operation';
import { withInterruption } from '@tandem/admin/terminal/interruption';
import { formatJsonItem } from '@tandem/admin/terminal/output';
import { type RecordReader, topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { type DecisionsQuery, followDecisions } from '../../nflog/read-decisions.ts';
import type { TAIL } from '../parameters.ts';
import { decisionLine } from './decision-table.ts';
import { filterOf } from './filter.ts';

const DEFAULT_SINCE_MS = 86_400_000;

/** Runs `tandem nflog tail` until a signal arrives or standard output is closed. */
export async function nflogTail(args: LocalArguments<typeof TAIL>, host: Host<StreamConfig>): Promise<number> {
  const filter = filterOf({ ...args, sinceMs: args.sinceMs ?? args.nowMs - DEFAULT_SINCE_MS });
  const closed = new AbortController();
  process.stdout.once('error', () => closed.abort());
  const write = (line: string): void => void process.stdout.write(`${line}\n`);
  await withInterruption((interrupted) =>
    host.withLog(({ log, config }) =>
      tailDecisions(log, topicName(config.stream.kafka.topic_prefix, 'notifications'), {
        ...args,
        filter,
        write,
        signal: AbortSignal.any([interrupted, closed.signal]),
      }),
    ),
  );
  return 0;
}

interface TailQuery extends DecisionsQuery {
  readonly json: boolean;
  readonly signal: AbortSignal;
  readonly write: (line: string) => void;
}

export function tailDecisions(
  reader: RecordReader,
  topic: string,
  { json, write, ...query }: TailQuery,
): Promise<void> {
  return followDecisions(reader, topic, query, (decision) =>
    write(json ? formatJsonItem(decisionJson(decision)) : decisionLine(decision)),
  );
}
