import { parseDuration, parseTime } from '@tandem/runtime/config';
import { z } from 'zod';

export const startFrom = z
  .string()
  .refine((text) => startTimeMs(text, 0) !== undefined, {
    error: 'expected oldest, now, an age such as 2h, or a time such as 2026-01-31T08:00:00Z',
  })
  .optional()
  .describe(
    'Where a new store begins in the log: oldest, now, an age such as 2h, or a time in RFC 3339. The default is oldest at the first start, and now later. It never moves a known store.',
  );

/** Returns the append time at which a new target begins, Unix ms, or `undefined` if the text is invalid. */
export function startTimeMs(text: string, nowMs: number): number | undefined {
  if (text === 'oldest') return 0;
  const ageMs = text === 'now' ? 0 : parseDuration(text);
  // A bare number could be meant as an age or as a time.
  if (/^[\d.]+$/u.test(text)) return undefined;
  return ageMs === undefined ? parseTime(text) : Math.max(0, nowMs - ageMs);
}
