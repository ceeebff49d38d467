import type { Log, LogRecord } from '@tandem/log';
import { auditRecord, instanceReportRecord, partsRecord, rollupProgressRecord } from '@tandem/records';

import { readTopic } from '../../harness/stage/topics.ts';
import { FIRST_NAMES, RETIRED } from './changes.ts';
import { has, type OldCommit } from './old-build.ts';

/**
 * Counts what a log holds of the formats that came with 5a7df2f6 and later. The tests judge only what a user sees, and
 * would also pass on a recording that lacks them.
 */
export async function countFormats(log: Log, commit: OldCommit): Promise<Record<string, number>> {
  const count = (topic: string, isWanted: (record: LogRecord) => boolean): Promise<number> =>
    countIn(log, topic, isWanted);
  const withHeader = (topic: string, name: string, part = ''): Promise<number> =>
    count(topic, ({ headers }) => headers[name]?.includes(part) === true);
  const withProgress = async (group: string, topic: string, start: string): Promise<number> => {
    const all = await Promise.all([0, 1].map((at) => log.committedProgress(`tandem.${group}`, `tandem.${topic}`, at)));
    return all.filter((committed) => committed?.progress.startsWith(start)).length;
  };
  let recordedMs = 0;
  for await (const { record } of readTopic(log, 'tandem.rollups')) {
    const progress = rollupProgressRecord.decode(record);
    if (progress.ok) recordedMs = Math.max(recordedMs, ...Object.values(progress.value.groups));
  }
  return {
    'progress with lanes': await withProgress('forward.throttling', 'deduped', '[2,'),
    'progress of the notifier': await withProgress('rollup-notifier', 'rollups', '{"aliveAtMs"'),
    'compact samples': await withHeader('samples', 'protocol', '+compact'),
    'compact deduped': await withHeader('deduped', 'protocol', '+compact'),
    pulses: await withHeader('clusters', 'pulses'),
    'history-ts': await withHeader('clusters', 'history-ts'),
    'silent-ms': await withHeader('clusters', 'silent-ms'),
    'filled-series': await withHeader('clusters', 'filled-series'),
    'audit results': await count('commands', ({ headers }) => auditRecord.is(headers)),
    'reports with sampled senders': await count('instances', (record) => {
      const report = instanceReportRecord.decode(record);
      return report.ok && report.value.metrics.some(({ name }) => name === 'tandem_ingest_sampled_senders');
    }),
    'alert snapshots': await withHeader('rollups', 'kind', 'alerts'),
    'snapshots with due-ts': await withHeader('rollups', 'due-ts'),
    'partials with due-ts': await withHeader('partials', 'due-ts'),
    'unmerged partials of avg': await count('partials', (record) => {
      const parts = partsRecord.decode(record);
      if (!parts.ok || !parts.value.group.includes(';average;') || parts.value.timeMs <= recordedMs) return false;
      const groups = parts.value.tenants.flatMap(({ leaves }) => leaves).flatMap((leaf) => leaf.groups);
      return groups.some(({ numbers }) => numbers.length === 4);
    }),
    ...(has(commit, 'ownClocks') && {
      'progress with tenants from a label': await withProgress('forward.throttling', 'deduped', '[4,'),
      'rule sets': await count('rule-sets', ({ value }) => value !== null),
      'lanes of rules': await withHeader('rollups', 'lanes'),
      ...(!has(commit, 'forwardAggregates') && {
        aggregates: await withHeader('rollups', 'kind', 'aggregates'),
        aggregated: await withHeader('rollups', 'aggregated'),
      }),
      begun: await withHeader('rollups', 'begun'),
      targets: await withHeader('samples', 'targets'),
      reason: await withHeader('deduped', 'reason'),
      'own-watermark': await withHeader('deduped', 'own-watermark'),
      'unheard-ms': await withHeader('clusters', 'unheard-ms'),
    }),
    ...(has(commit, 'changes') && {
      'begun with an added rule': await withHeader('rollups', 'begun', ','),
      'part-bytes': await withHeader('window-index', 'part-bytes'),
      'renamed targets': await countRenamed(log),
    }),
    ...(has(commit, 'forwardAggregates') && {
      'aggregates of forward': await withHeader('aggregates', 'kind', 'aggregates'),
      'aggregator steps': await withHeader('aggregates', 'kind', 'steps'),
      'aggregator snapshots with totals': await countLaterSnapshots(log),
      'aggregate forms': await withHeader('aggregate-forms', 'kind', 'form'),
      'aggregate entries': await withHeader('aggregate-forms', 'kind', 'entries'),
    }),
    ...(has(commit, 'firstLayout') && (await countLayouts(log))),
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
