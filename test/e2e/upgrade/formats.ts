import type { Log, LogRecord } from '@tandem/log';

import { readTopic } from '../../harness/stage/topics.ts';
import { FIRST_NAMES, RETIRED } from './changes.ts';

/**
 * Counts what a log holds of the formats that `fixtures.test.ts` asks for. The other tests judge only what a user sees,
 * and would also pass on a recording that lacks them.
 */
export async function countFormats(log: Log): Promise<Record<string, number>> {
  const withHeader = (topic: string, name: string, part = ''): Promise<number> =>
    countIn(log, topic, ({ headers }) => headers[name]?.includes(part) === true);
  return {
    'begun with an added rule': await withHeader('rollups', 'begun', ','),
    'part-bytes': await withHeader('window-index', 'part-bytes'),
    'renamed targets': await countRenamed(log),
    'aggregates of forward': await withHeader('aggregates', 'kind', 'aggregates'),
    'aggregator steps': await withHeader('aggregates', 'kind', 'steps'),
    'aggregator snapshots with totals': await countLaterSnapshots(log),
    'aggregate forms': await withHeader('aggregate-forms', 'kind', 'form'),
    'aggregate entries': await withHeader('aggregate-forms', 'kind', 'entries'),
    ...(await countLayouts(log)),
  };
}

export async function countPartitionedFormats(log: Log): Promise<Record<string, number>> {
  const retired = await countIn(log, 'deduped', ({ headers }) => headers['retired'] === `anonymous/${RETIRED}`);
  return { retired, ...(await countLayouts(log)) };
}

/** Counts the records of `layout` by the fields that not every log has. */
async function countLayouts(log: Log): Promise<Record<string, number>> {
  const counts: Record<string, number> = {};
  for (const field of ['spread', 'isLean', 'mergePartitions']) {
    const count = await countIn(log, 'layout', ({ value }) => Buffer.from(value ?? []).includes(`"${field}"`));
    if (count > 0) counts[`layout with ${field}`] = count;
  }
  return counts;
}

async function countIn(log: Log, topic: string, isWanted: (record: LogRecord) => boolean): Promise<number> {
  let sum = 0;
  for await (const { record } of readTopic(log, `tandem.${topic}`)) sum += Number(isWanted(record));
  return sum;
}

async function countRenamed(log: Log): Promise<number> {
  const registry = await log.committedProgress('tandem.forward:targets', 'tandem.layout', 0);
  return Object.entries(FIRST_NAMES).filter(([name, id]) => registry?.progress.includes(`["${id}","${name}"`)).length;
}

/** A snapshot from before the first aggregate is empty. */
function countLaterSnapshots(log: Log): Promise<number> {
  let hasTotals = false;
  return countIn(log, 'aggregates', ({ headers }) => {
    hasTotals ||= headers['kind'] === 'aggregates';
    return hasTotals && headers['kind'] === 'snapshot';
  });
}
