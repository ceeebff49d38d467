import { countFlag } from '@tandem/admin/command/flags';
import type { Host } from '@tandem/admin/command/host';
import type { StreamConfig } from '@tandem/admin/context';
import { withInterruption } from '@tandem/admin/terminal/interruption';
import { formatJsonItem } from '@tandem/admin/terminal/output';
import { type RecordReader, topicName } from '@tandem/log';

import { decisionJson } from '../../../decisions/format-decision.ts';
import { type DecisionsQuery, followDecisions } from '../../nflog/read-decisions.ts';
import { decisionLine } from './decision-table.ts';
import { type NflogFilterFlags, parseFilterFlags } from './flags.ts';

interface NflogTailFlags extends NflogFilterFlags {
  readonly lines: string;
}

/** Runs `tandem nflog tail` until a signal arrives or standard output is closed. */
export async function nflogTail(
  args: readonly string[],
  flags: NflogTailFlags,
  host: Host<StreamConfig>,
): Promise<number> {
  const filter = parseFilterFlags({ ...flags, since: flags.since ?? '1d' }, Date.now());
  const { cluster, json = false } = flags;
  const closed = new AbortController();
  process.stdout.once('error', () => closed.abort());
  const write = (line: string): void => void process.stdout.write(`${line}\n`);
  const query = { filter, cluster, json, limit: countFlag('--lines', flags.lines), write };
  await withInterruption((interrupted) =>
    host.withLog(args, (reader, { stream }) =>
      tailDecisions(reader, topicName(stream.kafka.topic_prefix, 'notifications'), {
        ...query,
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
