import { parseTime } from '@tandem/runtime/config';

import { CommandExit } from '../command-exit.ts';

const CLOCK_TIME = /^(?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d)?$/u;
const DAY_MS = 86_400_000;

/**
 * Parses RFC 3339, Unix seconds or a UTC time of day such as `03:12`, which means its most recent occurrence.
 *
 * @throws {CommandExit} 2 if it is invalid
 */
export function pointInTime(text: string, nowMs: number): number {
  const timeMs = CLOCK_TIME.test(text) ? lastTimeOfDay(text, nowMs) : parseTime(text);
  if (timeMs !== undefined) return timeMs;
  const expected = 'RFC 3339, Unix seconds, or a time of day in UTC such as 03:12';
  throw CommandExit.usage(`TIME: expected ${expected}, got "${text}"`);
}

function lastTimeOfDay(text: string, nowMs: number): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.split(':').map(Number);
  const timeMs = nowMs - (nowMs % DAY_MS) + ((hours * 60 + minutes) * 60 + seconds) * 1000;
  return timeMs <= nowMs ? timeMs : timeMs - DAY_MS;
}
