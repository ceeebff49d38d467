// A merge partition that has recorded the future goes back, and its progress says so (SPEC.md, "A wrong clock").
import type { LogRecord, PartitionSource, RecordHeaders } from '@tandem/log';
import { HEADER } from '@tandem/records';

import { type LastReader, readLast } from './last-records.ts';

/** The records of a partition of `rollups` before this offset do not count if they are for a later time than this. */
export interface WentBack {
  readonly offset: number;
  /** Unix ms. */
  readonly timeMs: number;
}

/** Ends a claim, so that the next one begins anew from the log. */
export class WentAheadError extends Error {
  constructor(timeMs: number) {
    super(`the clock was ahead: rules have come to ${new Date(timeMs).toISOString()}, and go back to the present`);
  }
}

export function wentBackHeaders(back: WentBack | undefined): RecordHeaders {
  return back === undefined ? {} : { [HEADER.wentBack]: `${back.offset}:${back.timeMs}` };
}

export async function readWentBack(log: LastReader, source: PartitionSource): Promise<WentBack | undefined> {
  const text = (await readLast(log, source))?.headers[HEADER.wentBack];
  const [offset, timeMs] = text?.split(':').map(Number) ?? [];
  return offset === undefined || timeMs === undefined ? undefined : { offset, timeMs };
}

export function isTakenBack({ offset, headers }: LogRecord, back: WentBack | undefined): boolean {
  return back !== undefined && offset < back.offset && Number(headers[HEADER.maxTimestampMs]) > back.timeMs;
}
