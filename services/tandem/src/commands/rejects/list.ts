import { countFlag } from '@tandem/admin/command/flags';
import { formatJson, formatTable } from '@tandem/admin/terminal/output';
import { formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';
import { listRejects, type RejectSummary } from '@tandem/forward/replay';
import { topicName } from '@tandem/log';

import { HOST } from '../parsing/tandem-host.ts';
import { parseFilter, type RejectFilterFlags } from './flags.ts';

interface RejectsListFlags extends RejectFilterFlags {
  readonly includeRetried?: boolean;
  readonly limit: string;
}

const HEAD = ['ID', 'TIME', 'STATE', 'BY', 'TENANT', 'CLUSTER', 'SAMPLES', 'REASON', 'DETAIL'];
const MAX_DETAIL = 80;

/** Runs `tandem rejects list`. */
export function rejectsList(args: readonly string[], flags: RejectsListFlags): Promise<number> {
  const { includeRetried = false, json = false } = flags;
  const filter = { ...parseFilter(flags, Date.now()), includeRetried };
  const limit = countFlag('--limit', flags.limit);
  return HOST.report(args, async (log, { stream }) => {
    const topic = topicName(stream.kafka.topic_prefix, 'rejects');
    const { rejects, total, unreadable } = await listRejects(log, topic, filter, limit);
    const notes = [...unreadableNote(topic, unreadable)];
    if (total > limit) notes.push(`showing the newest ${limit} of ${total}: raise --limit to see more`);
    if (total === 0 && !json) notes.push(`no ${includeRetried ? '' : 'open '}rejects found`);
    if (json) return { text: formatJson(rejects.map(rejectJson)), notes };
    return { text: total === 0 ? '' : formatTable(HEAD, rejects.map(row)), notes };
  });
}

export function rejectJson({ rejectedAtMs, retriedAtMs, oldestSampleMs, ...rest }: RejectSummary): object {
  return {
    ...rest,
    state: retriedAtMs === null ? 'open' : 'retried',
    rejected_at: rfc3339(rejectedAtMs),
    retried_at: rfc3339(retriedAtMs),
    oldest_sample: rfc3339(oldestSampleMs),
  };
}

function row(reject: RejectSummary): readonly string[] {
  const { detail } = reject;
  return [
    reject.id,
    formatTime(reject.rejectedAtMs),
    reject.retriedAtMs === null ? 'open' : 'retried',
    reject.by,
    reject.tenant ?? NOTHING,
    reject.cluster ?? NOTHING,
    String(reject.samples ?? NOTHING),
    reject.reason,
    detail.length > MAX_DETAIL ? `${detail.slice(0, MAX_DETAIL - 1)}…` : detail,
  ];
}
