// Shows the last minutes of `samples` to the keeper of order and the fillers of a partition that has been taken over.
import type { LogRecord } from '@tandem/log';
import { inTurn } from '@tandem/runtime/time';

import type { Sites } from '../guests/sites.ts';
import { fetchEntries } from '../input/fetch-records.ts';
import { entryOf, streamIdOf } from '../input/read-again.ts';
import type { SkimmedSamples } from '../input/skimmed-samples.ts';
import { isTakenBack, setsClockBack } from '../log-time.ts';
import { ListedRecord } from '../merge/fill/recent-records.ts';
import type { Trackers } from '../merge/trackers.ts';
import type { OrderKeeper } from '../order/order-keeper.ts';
import { runsOf } from '../output/bodies.ts';
import { bodyOf, type OutputOptions } from '../output/deduped-output.ts';
import type { PassedRecords } from '../output/passed-records.ts';
import type { ReplicaRecord } from '../replica-record.ts';

interface Recalling {
  readonly options: OutputOptions;
  readonly order: OrderKeeper;
  readonly trackers: Trackers;
  readonly sites: ReadonlyMap<string, Sites>;
}

export async function recallInput(recalling: Recalling, skimmed: SkimmedSamples, passed: PassedRecords): Promise<void> {
  const { options, order, trackers, sites } = recalling;
  const { nowMs } = options.state.elections;
  const unfinished: { readonly offset: number; readonly valueBytes: number }[] = [];
  let clockMs = -Infinity;

  const recall = (record: LogRecord): void => {
    const entry = entryOf(record);
    const body = skimmed.bodyOf(record);
    if (entry === undefined || body === undefined) return;
    order.hear(entry);
    const { pair, upLabels } = entry.headers;
    const streamId = streamIdOf(entry.headers) ?? '';
    if (pair !== undefined && upLabels !== undefined) sites.get(streamId)?.recall(pair.replica, upLabels, clockMs);
    const tracker = trackers.get(streamId);
    if (body.runs !== undefined)
      tracker?.filler?.list(entry, new ListedRecord(entry, body.runs, clockMs, body.valueBytes));
    const mayWait = wasAccepted(trackers, entry, clockMs) && !isTakenBack(entry.headers, nowMs);
    if (mayWait && !passed.has(entry)) unfinished.push({ offset: record.offset, valueBytes: body.valueBytes });
  };

  for (const record of sinceSetBack(skimmed.records)) {
    clockMs = Math.max(clockMs, record.timestampMs);
    await inTurn(() => recall(record), options.clock);
  }
  for (const { filler } of trackers.all) filler?.reopen();
  for await (const entry of fetchEntries(options, unfinished)) {
    const tracker = trackers.get(streamIdOf(entry.headers) ?? '');
    const gate = tracker?.filler?.gateFor(entry, runsOf(bodyOf(options, entry), options.settings));
    await order.restore({ ...entry, epoch: tracker?.state.elected?.epoch }, gate);
  }
  await order.resume();
}

/** Checks whether a record has reached the keeper of order: it is of no pair, or of the replica that is still elected. */
function wasAccepted(trackers: Trackers, { headers }: ReplicaRecord, arrivedMs: number): boolean {
  const streamId = streamIdOf(headers);
  if (streamId === undefined) return true;
  const { elected, electedAtMs = Infinity } = trackers.get(streamId)?.state ?? {};
  return elected?.replica === headers.pair?.replica && arrivedMs >= electedAtMs;
}

/** Returns the records since the clock was last set back. Dedup has forgotten the earlier ones at that moment. */
function sinceSetBack(records: readonly LogRecord[]): readonly LogRecord[] {
  let first = 0;
  let clockMs = -Infinity;
  for (const [at, record] of records.entries()) {
    if (setsClockBack(record, clockMs)) first = at;
    clockMs = first === at ? record.timestampMs : Math.max(clockMs, record.timestampMs);
  }
  return records.slice(first);
}
