// A merge partition that has recorded the future goes back, and its checkpoint says so (SPEC.md, "A wrong clock").
import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';

import type { WentBack } from './checkpoint.ts';

/** Ends a claim, so that the next one begins anew from the log. */
export class WentAheadError extends Error {
  constructor(timeMs: number) {
    super(`the clock was ahead: rules have come to ${new Date(timeMs).toISOString()}, and go back to the present`);
  }
}

export function isTakenBack({ offset, headers }: LogRecord, back: WentBack | undefined): boolean {
  return back !== undefined && offset < back.offset && Number(headers[HEADER.maxTimestampMs]) > back.timeMs;
}
