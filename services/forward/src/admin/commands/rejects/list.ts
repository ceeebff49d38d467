import type { Answer, Site } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatTable } from '@tandem/admin/terminal/output';
import { formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { unreadableNote } from '@tandem/admin/text/words';

import { listRejects, type RejectSummary } from '../../../replay/rejects.ts';
import { type ForwardConfig, registryOf, rejectsTopic } from '../../context.ts';
import type { LIST } from '../parameters.ts';

const HEAD = ['ID', 'TIME', 'STATE', 'BY', 'TENANT', 'CLUSTER', 'SAMPLES', 'REASON', 'DETAIL'];
const MAX_DETAIL = 80;

export async function rejectsList(
  { limit, ...filter }: Arguments<typeof LIST>,
  site: Site<ForwardConfig>,
): Promise<Answer> {
  const topic = rejectsTopic(site.config);
  const registry = await registryOf(site.log, site.config);
  const { rejects, total, unreadable } = await listRejects(site.log, topic, filter, limit, registry);
  const notes = [...unreadableNote(topic, unreadable)];
  if (total > limit) notes.push(`showing the newest ${limit} of ${total}: raise --limit to see more`);
  if (total > 0) return { result: rejects.map(rejectJson), text: formatTable(HEAD, rejects.map(row)), notes };
  return { result: [], text: '', notes, nothing: `no ${filter.includeRetried ? '' : 'open '}rejects found` };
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
