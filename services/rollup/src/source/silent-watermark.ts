import { type Claim, type ConsumerGroups, firstRecordFrom, type RecordReader } from '@tandem/log';

import { type RollupSettings } from '../settings.ts';

/**
 * Derives an idle partition's watermark from the wall clock, once dedup has read all its input and this stage has read
 * all of dedup's output. Returns `undefined` while anything is still unread.
 */
export async function silentWatermark({
  log,
  settings,
  claim: { partition, signal },
  position,
  nowMs,
}: {
  readonly log: Pick<RecordReader, 'bounds' | 'read'> & Pick<ConsumerGroups, 'committed'>;
  readonly settings: Pick<RollupSettings, 'topics' | 'dedupGroup' | 'watermarkDelayMs'>;
  readonly claim: Pick<Claim, 'partition' | 'signal'>;
  /** The next offset to read in `deduped`. */
  readonly position: number;
  readonly nowMs: number;
}): Promise<number | undefined> {
  const { samples, deduped } = settings.topics;
  const received = await log.bounds(samples, partition);
  const read = (await log.committed(settings.dedupGroup, samples, partition)) ?? received.start;
  if (read < received.end) return undefined;
  // The end is fetched after dedup's offset, so it covers all output up to that offset. It may also include a
  // transaction marker, which readers never see.
  const { end } = await log.bounds(deduped, partition);
  const unread =
    position < end
      ? await firstRecordFrom(log, { topic: deduped, partition, signal }, { from: position, until: end })
      : undefined;
  return unread === undefined ? nowMs - settings.watermarkDelayMs : undefined;
}
