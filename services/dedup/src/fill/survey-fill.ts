import { FillTable } from '../election/fill/fill-table.ts';
import { type FillSource } from '../election/fill/fill-sample.ts';
import { type FillStep } from '../election/fill/fill-plan.ts';
import { clusterId, decodeSamplesHeaders, type DedupedHeaders } from '@tandem/records';
import { type SeriesTracker } from '@tandem/remote-write';
import { firstRecordFrom } from '@tandem/log';

import { keyText } from '../bytes.ts';
import { type LaneOptions } from '../seam/cluster-lane.ts';
import { samplesEndMs } from '../seam/open-seam.ts';
import { fillSettingsResolver } from './fill-overrides.ts';

export interface FillStretch {
  readonly step: FillStep;
  /** Offset at which its term began. */
  readonly term: number;
  /** Samples from this time on, Unix ms. */
  readonly sinceMs: number;
}

/** Creates a term's table with the settings active at its offset, so that later changes do not affect it. */
export function tableOf({ state, name }: Pick<LaneOptions, 'state' | 'name'>, { offset }: FillStep): FillTable {
  const settingsOf = fillSettingsResolver(state.inForce.at(offset));
  return new FillTable(settingsOf(name.tenant, clusterId(name.tenant, name.cluster)).up);
}

/**
 * Returns the start of a step's look-back, Unix ms, which is one seam window before its record's oldest sample. That
 * sample may be old if the replica lags or could not write for a while. The record's span counts for one window at
 * most, so a sample far out of order does not cause a long read.
 */
export async function lookBackFromMs(options: LaneOptions, { offset, atMs }: FillStep): Promise<number> {
  const { reader, topics, partition, signal, state } = options;
  const source = { topic: topics.samples, partition, signal };
  const record = await firstRecordFrom(reader, source, { from: offset, until: offset + 1 });
  const decoded = record && decodeSamplesHeaders(record.headers);
  const span = decoded?.ok === true ? decoded.headers.span : undefined;
  const windowMs = state.inForce.at(offset).seamWindowMs;
  const endMs = samplesEndMs(atMs, span?.maxTimestampMs ?? null);
  return Math.max(Math.min(endMs, span?.minTimestampMs ?? endMs), endMs - windowMs) - windowMs;
}

/**
 * Loads the samples emitted before a step into the table, for the targets that the step adds.
 *
 * @param term the offset at which the step's term began
 */
export async function surveyFill(
  { state, unwritten, key }: Pick<LaneOptions, 'state' | 'unwritten' | 'key'>,
  table: FillTable,
  { step: { offset, elected, standby }, term, sinceMs }: FillStretch,
): Promise<void> {
  const noting = (by: FillSource, isOfFill: boolean): SeriesTracker => {
    const note = table.noting(by);
    return {
      advance: (high, low, timestampMs, item) => {
        if (timestampMs < sinceMs) return true;
        note(high, low, timestampMs, item);
        if (table.wants(item)) return true;
        // Only a fill's markers are tracked. Other markers are unbounded in number and are never duplicated.
        if (!item.stale) table.ends.admits(high, low, timestampMs, item);
        else if (isOfFill) table.ends.add(high, low, timestampMs);
        return true;
      },
    };
  };
  const sourceOf = (replica: string | undefined): FillSource =>
    replica === elected ? 'elected' : replica === standby ? 'standby' : 'other';
  // After a crash, `deduped` also holds later output, which has to be ignored.
  const wasThere = ({ sourceOffset, fill = -1 }: DedupedHeaders): boolean => sourceOffset < offset && fill < term;
  const outputs = unwritten().flatMap((transaction) => transaction.outputs);
  await state.history.show({ key: keyText(key), sinceMs, unwritten: outputs }, (headers) =>
    wasThere(headers) ? noting(sourceOf(headers.pair?.replica), headers.fill !== undefined) : undefined,
  );
}
