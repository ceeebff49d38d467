import { type Claim, type ConsumerGroups, firstRecordFrom, type RecordReader } from '@tandem/log';

import { type RollupSettings } from '../settings.ts';

/**
 * The watermark of a partition of which nothing comes: by the clock, where dedup has read all there was, and we have read all
 * that dedup has made of it. `undefined`: something is still on its way, or nobody reads `samples`.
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
  /** How far `deduped` was read. */
  readonly position: number;
  readonly nowMs: number;
}): Promise<number | undefined> {
  const { samples, deduped } = settings.topics;
  const received = await log.bounds(samples, partition);
  const read = (await log.committed(settings.dedupGroup, samples, partition)) ?? received.start;
  if (read < received.end) return undefined;
  // Asked for after dedup's position: what dedup made of everything before it is in front of this end. Behind the last record
  // there may be a marker of its transaction, which nobody is given.
  const { end } = await log.bounds(deduped, partition);
  const unread =
    position < end
      ? await firstRecordFrom(log, { topic: deduped, partition, signal }, { from: position, until: end })
      : undefined;
  return unread === undefined ? nowMs - settings.watermarkDelayMs : undefined;
}
