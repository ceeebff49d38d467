import { atOnce } from '@tandem/admin/console/at-once';
import { limitedLog } from '@tandem/admin/console/limited-log';
import { fromLog, sharedRead } from '@tandem/admin/console/shared-read';
import type { AdminContext } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import type { RejectDetails, Rejects } from '@tandem/api/system';
import type { RecordReader } from '@tandem/log';

import { OpenRejects } from '../../replay/open-rejects.ts';
import { findReject, rejectedRecord, withCurrentName } from '../../replay/rejects.ts';
import { type ForwardContext, registryOf, rejectsTopic } from '../context.ts';
import { parseId } from '../reject-id.ts';
import { readSeries, seriesJson } from '../rejected-series.ts';

const MAX_LISTED = 200;
const MAX_SERIES = 100;
const MAX_SAMPLES = 5;
/** A long topic is read in steps of this length, and the page shows what is known so far. */
const STEP_MS = 2000;
const FIND_MS = 30_000;
/** Each search reads a partition of the topic twice, and decodes a whole request. */
const MAX_SEARCHES = 2;

export function openRejectsOf(context: Pick<AdminContext, 'log' | 'config'>): () => Promise<Omit<Rejects, 'total'>> {
  const open = new OpenRejects(context.log, rejectsTopic(context.config()));
  const read = sharedRead(0, async () => {
    const { rejects, isComplete } = await open.read(AbortSignal.timeout(STEP_MS));
    const registry = rejects.length === 0 ? [] : await registryOf(context.log, context.config());
    return { rejects: rejects.map((one) => withCurrentName(one, registry)), isComplete };
  });
  return () => fromLog(read);
}

export function filterRejects({ rejects, isComplete }: Omit<Rejects, 'total'>, query: URLSearchParams): Rejects {
  const target = query.get('target');
  const search = query.get('search')?.toLowerCase() ?? '';
  const matches = rejects.filter(
    (one) =>
      (target === null || one.target === target) &&
      [one.id, one.by, one.tenant, one.cluster, one.reason, one.detail].some((text) =>
        text?.toLowerCase().includes(search),
      ),
  );
  return { rejects: matches.slice(0, MAX_LISTED), total: matches.length, isComplete };
}

/** Returns a function that reads one reject with its series. */
export function rejectReader(
  context: ForwardContext,
): (query: URLSearchParams, signal: AbortSignal) => Promise<RejectDetails> {
  const limited = atOnce(MAX_SEARCHES, 'other rejects are being read, so try again in a moment');
  return (query, signal) => {
    const id = parseId(query.get('id') ?? '');
    const log = limitedLog(context.log, [signal, context.stopping]);
    return fromLog(() => limited(() => rejectDetails(context, log, id)), FIND_MS);
  };
}

async function rejectDetails(context: ForwardContext, log: RecordReader, id: string): Promise<RejectDetails> {
  const registry = await registryOf(context.log, context.config());
  const stored = await findReject(log, rejectsTopic(context.config()), id, registry);
  if (stored === undefined) throw new Refused(404, `there is no reject ${id}; it may have expired`);
  const record = await rejectedRecord(log, stored.reject);
  const { series: all = [], problem = null } = readSeries(record, context.config().ingest.max_decoded_size);
  const series = all.slice(0, MAX_SERIES).map((one) => {
    const { labels, samples } = seriesJson(one);
    return { labels, samples: samples.slice(0, MAX_SAMPLES), sampleCount: samples.length };
  });
  return { ...stored.summary, series, seriesCount: all.length, problem };
}
