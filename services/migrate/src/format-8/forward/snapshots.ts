// The last snapshot of each aggregator.
import { aggregatorGroup } from '@tandem/admin/log/target-registry';
import { readJournal, snapshotPieces, stepsRecord, type Stored } from '@tandem/forward/stored';
import type { OutgoingRecord } from '@tandem/log';
import { type AggregatorState, aggregatorStateRecord, type EncodedRecord } from '@tandem/records';
import { compress, decompressSnappy } from '@tandem/remote-write';

import { commitAll } from '../../step/commit.ts';
import { appendAll } from '../../step/compacted.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';
import { type OldAggregatorState, oldStateRecord } from './old-records.ts';
import { storeIds, unlessForbidden } from './stores.ts';

type OldOutput = OldAggregatorState['metrics'][number]['outputs'][number];
type Output = AggregatorState['metrics'][number]['outputs'][number];

/**
 * The base of a late series followed its aggregate as an output of this kind. It had the name as the value of its only
 * label, and the index of the late series in `intervalMs`.
 */
const BASE_KIND = 'late-base';

export const snapshotsStep: MigrationStep = {
  name: 'the totals of aggregates',
  async run(context) {
    if (!(await context.hasTopic('aggregates'))) return;
    for (const id of await storeIds(context)) {
      const stored = await readSnapshot(context, id);
      const parts = stored && convertParts(stored.parts);
      if (stored === undefined || parts === undefined) continue;
      await writeSnapshot(context, id, { ...stored, parts });
      context.report(`rewrote the totals of the aggregates of ${id}`);
    }
  },
};

/** Returns what a store's next aggregator would begin with. */
export async function readSnapshot(context: MigrationContext, id: string): Promise<Stored | undefined> {
  const { log, prefix, signal } = context;
  const topic = context.topic('aggregates');
  const committed = await log.committed(aggregatorGroup(prefix, id), topic, 0).catch(unlessForbidden);
  // An aggregator that has written a snapshot has also committed.
  return committed === undefined ? undefined : readJournal(log, id, { topic, partition: 0, from: committed, signal });
}

/**
 * The snapshot's end and the steps since share a transaction. Without those steps, the next aggregator would write
 * their results a second time.
 */
export async function writeSnapshot(context: MigrationContext, id: string, stored: Stored): Promise<void> {
  const { start, parts, since } = stored;
  const topic = context.topic('aggregates');
  const placed = (record: EncodedRecord): OutgoingRecord => ({ topic, partition: 0, key: null, ...record });
  const group = aggregatorGroup(context.prefix, id);
  const { end: position } = await context.log.bounds(topic, 0);
  const progress = (await context.log.committedProgress(group, topic, 0))?.progress;
  const pieces = snapshotPieces(id, start);
  await appendAll(context, parts.flatMap((part) => pieces.of(part)).map(placed));
  const outputs = [pieces.end(), ...since.map((steps) => stepsRecord(id, steps))].map(placed);
  await commitAll(context, group, [{ topic, partition: 0, position, progress, outputs }]);
}

export function encodePart(state: AggregatorState): Uint8Array {
  return compress(aggregatorStateRecord.encode(state).value);
}

/** Returns `undefined` if a part is in today's form or is damaged. */
function convertParts(blocks: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
  const parts: Uint8Array[] = [];
  for (const block of blocks) {
    const inflated = decompressSnappy(block, Infinity);
    const old = inflated.ok ? oldStateRecord.decode({ value: inflated.data, headers: {} }) : inflated;
    if (!old.ok) return undefined;
    parts.push(encodePart(stateOf(old.value)));
  }
  return parts;
}

/** A metric without outputs stood for its cluster's `up` series. */
function stateOf(old: OldAggregatorState): AggregatorState {
  const metrics = old.metrics
    .filter(({ outputs }) => outputs.length > 0)
    .map(({ lateMs, heardMs, pausedMs, outputs, ...same }) => ({
      ...same,
      behindAtMs: lateMs,
      beganMs: heardMs,
      completeMs: pausedMs,
      outputs: outputsOf(outputs),
    }));
  return { metrics };
}

function outputsOf(all: readonly OldOutput[]): readonly Output[] {
  const outputs: Output[] = [];
  let lateSeries: Output['lateSeries'][number][] = [];
  for (const old of all) {
    if (old.kind === BASE_KIND) {
      const series = lateSeries[old.intervalMs];
      const base = { name: old.labels[1] ?? '', value: old.total };
      if (series !== undefined) lateSeries[old.intervalMs] = { ...series, base };
    } else {
      lateSeries = old.lateSeries.map((series) => ({ ...series, base: null }));
      outputs.push({ ...old, lateSeries });
    }
  }
  return outputs;
}
