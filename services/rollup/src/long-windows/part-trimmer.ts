import type { RecordAppender, RecordReader } from '@tandem/log';
import { spanAt } from '@tandem/rules/parts';
import type { Logger } from '@tandem/runtime/telemetry';

import { type IndexedPart, type PartIndex, SAVED_STAGE, storedBytes } from './part-index.ts';
import { addressOf, partTombstone } from './part-records.ts';

/** A full embedded log still takes an append of this many tombstones. */
const APPEND_RECORDS = 12;

export interface TrimOptions {
  readonly log: RecordAppender & Pick<RecordReader, 'partitions'>;
  /** The full name of `windows`. */
  readonly topic: string;
  readonly index: PartIndex;
  /** The size that all parts together may have, if there is a limit. */
  readonly maxBytes: number | undefined;
  /** Resolves to whether the parts take more of the log than they may. */
  readonly isOverfull: (() => Promise<boolean>) | undefined;
  readonly logger: Logger;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly signal: AbortSignal;
}

/**
 * Deletes the oldest parts of all authors until the rest fits. It needs neither a claim nor an evaluation, because a
 * full log stops those. Instances that do it at the same time delete the same parts.
 */
export async function trimParts(options: TrimOptions): Promise<void> {
  const { log, index, maxBytes, isOverfull, logger, now } = options;
  let untilMs: number | undefined;
  const isOverLimit = (): boolean => maxBytes !== undefined && storedBytes(index.parts) > maxBytes;
  while (!index.isEmpty && (isOverLimit() || (await isOverfull?.()) === true)) {
    const parts = [...index.parts];
    untilMs = parts.reduce((firstMs, part) => Math.min(firstMs, endOf(part)), Infinity);
    // The loss is on record before it happens, so no reader takes it for damage.
    if (untilMs > index.trimmedUntilMs) await log.append(index.trimming(untilMs, now()));
    await deleteParts(
      options,
      parts.filter((each) => endOf(each) === untilMs),
    );
  }
  if (untilMs === undefined) return;
  const room = maxBytes === undefined ? 'give the log more space' : 'raise stream.windows_retention_size';
  const remedy = `${room}, or shorten the windows`;
  if (untilMs === -Infinity) {
    logger.warn({ remedy }, 'the saved windows do not fit the log, so restarts are slow');
    return;
  }
  logger.warn(
    { until: new Date(untilMs).toISOString(), remedy },
    'the long windows do not fit the log, and have lost their oldest samples',
  );
}

/** Deletes parts without a claim. */
export async function deleteParts(
  { log, topic, index, signal }: Pick<TrimOptions, 'log' | 'topic' | 'index' | 'signal'>,
  parts: readonly IndexedPart[],
): Promise<void> {
  const partitions = await log.partitions(topic);
  for (const part of parts) {
    const address = addressOf(part, topic, partitions);
    const records = Array.from({ length: part.records }, (_, number) => partTombstone(address, number));
    records.push(index.removal(part));
    while (records.length > 0) await log.append(records.splice(0, APPEND_RECORDS));
  }
  await index.refresh(signal);
}

/** Saves go first, because no result depends on them. */
function endOf({ stage, level, fromMs }: IndexedPart): number {
  return stage === SAVED_STAGE ? -Infinity : spanAt(level, fromMs).toMs;
}
