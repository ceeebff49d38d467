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

/** What a fill looks back at. */
export interface FillStretch {
  readonly step: FillStep;
  /** Offset at which its term began. */
  readonly term: number;
  /** Samples from this time on, Unix ms. */
  readonly sinceMs: number;
}

/** The table of a term, by the settings at its place: those that came later must not matter. */
export function tableOf({ state, name }: Pick<LaneOptions, 'state' | 'name'>, { offset }: FillStep): FillTable {
  const settingsOf = fillSettingsResolver(state.inForce.at(offset));
  return new FillTable(settingsOf(name.tenant, clusterId(name.tenant, name.cluster)).up);
}

/**
 * From when on a step looks back, Unix ms: from a seam window before the oldest sample of its record. That may be older than the
 * record, where the elected replica is behind or nothing could be written for a while; but no more than a window is what its
 * samples are apart: one that is far out of order costs no long way back.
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

/** Shows a table what went on, before a step, of the targets that it adds. */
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
        // Of ends that no fill has let through there may be any number, and no second one comes.
        if (!item.stale) table.ends.admits(high, low, timestampMs, item);
        else if (isOfFill) table.ends.add(high, low, timestampMs);
        return true;
      },
    };
  };
  const sourceOf = (replica: string | undefined): FillSource =>
    replica === elected ? 'elected' : replica === standby ? 'standby' : 'other';
  // Done a second time, after a crash, there is more than there was then.
  const wasThere = ({ sourceOffset, fill = -1 }: DedupedHeaders): boolean => sourceOffset < offset && fill < term;
  const outputs = unwritten().flatMap((transaction) => transaction.outputs);
  await state.history.show({ key: keyText(key), sinceMs, unwritten: outputs }, (headers) =>
    wasThere(headers) ? noting(sourceOf(headers.pair?.replica), headers.fill !== undefined) : undefined,
  );
}
