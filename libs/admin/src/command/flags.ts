import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { parseDuration, parseTime } from '@tandem/runtime/config';

import { CommandExit } from '../command-exit.ts';

/** Parses an optional duration flag into ms. @throws {CommandExit} 2 if it is invalid */
export function durationFlag(flag: string, text: string | undefined, example: string): number | undefined {
  if (text === undefined) return undefined;
  const durationMs = parseDuration(text);
  if (durationMs !== undefined) return durationMs;
  throw CommandExit.usage(`${flag}: expected a duration such as ${example}, got "${text}"`);
}

/** Parses an optional time flag. Durations count back from `nowMs`. @throws {CommandExit} 2 if it is invalid */
export function timeFlag(flag: string, text: string | undefined, nowMs: number): number | undefined {
  if (text === undefined) return undefined;
  const durationMs = text === 'now' ? 0 : parseDuration(text);
  const timeMs = durationMs === undefined ? parseTime(text) : nowMs - durationMs;
  if (timeMs !== undefined) return timeMs;
  const expected = 'a duration before now such as 24h, RFC 3339 or Unix seconds';
  throw CommandExit.usage(`${flag}: expected ${expected}, got "${text}"`);
}

/** Parses a positive integer. @throws {CommandExit} 2 if it is invalid */
export function countFlag(flag: string, text: string): number {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count >= 1) return count;
  throw CommandExit.usage(`${flag}: expected a positive integer, got "${text}"`);
}

/** Validates `--tenant`. @throws {CommandExit} 2 if it is not a valid tenant name */
export function tenantFlag(text: string | undefined): string | undefined {
  if (text === undefined || isValidTenant(text)) return text;
  throw CommandExit.usage(`--tenant: expected ${TENANT_RULE}, got ${JSON.stringify(text)}`);
}
