/** The placeholder for an empty cell. */
export const NOTHING = '-';

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;
/** The largest time a `Date` can hold (ECMA-262 §21.4.1.1). */
const MAX_DATE_MS = 8.64e15;

/** Formats a time as RFC 3339 in UTC. Returns null if it is null or out of range. */
export function rfc3339(timeMs: number | null): string | null {
  return timeMs === null || Math.abs(timeMs) > MAX_DATE_MS ? null : new Date(timeMs).toISOString();
}

export function formatTime(timeMs: number | null): string {
  return rfc3339(timeMs) ?? NOTHING;
}

/** Formats a time as `2026-03-01T12:00:00.000Z (3m ago)`. */
export function formatTimeAndAge(timeMs: number | null, nowMs: number): string {
  if (timeMs === null || rfc3339(timeMs) === null) return NOTHING;
  const ageMs = nowMs - timeMs;
  const age = ageMs < 0 ? `in ${inLargestUnit(-ageMs)}` : `${inLargestUnit(ageMs)} ago`;
  return `${formatTime(timeMs)} (${age})`;
}

/** Formats a duration as `31.2s`, `5m3s` or `2d4h`. */
export function formatSpan(spanMs: number): string {
  if (Math.abs(spanMs) < 60_000) return `${(spanMs / 1000).toFixed(1)}s`;
  if (spanMs < 0) return `-${formatSpan(-spanMs)}`;
  const [unit, unitMs, index] = largestUnit(spanMs);
  const [smaller, smallerMs] = UNITS[index + 1] ?? ['s', 1000];
  const rest = Math.floor((spanMs % unitMs) / smallerMs);
  return `${Math.floor(spanMs / unitMs)}${unit}${rest === 0 ? '' : `${rest}${smaller}`}`;
}

function inLargestUnit(spanMs: number): string {
  const [unit, unitMs] = largestUnit(spanMs);
  return `${Math.floor(spanMs / unitMs)}${unit}`;
}

function largestUnit(spanMs: number): readonly [unit: string, unitMs: number, index: number] {
  const match = UNITS.findIndex(([, unitMs]) => spanMs >= unitMs);
  const index = match === -1 ? UNITS.length - 1 : match;
  const [unit, unitMs] = UNITS[index] ?? ['s', 1000];
  return [unit, unitMs, index];
}
