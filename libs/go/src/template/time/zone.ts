import { TimeZone } from '../../time/time-zone.ts';
import { ValueError } from '../values/errors.ts';
import { ABBREVIATIONS } from './abbreviations.ts';

export interface Zone {
  readonly name: string;
  /** Returns the seconds east of UTC at an instant. */
  offsetSeconds(timeMs: number): number;
  /** Returns a name such as `CEST`, or "" if there is none. */
  abbreviation(offsetSeconds: number): string;
}

export function fixedZone(name: string, offsetSeconds: number): Zone {
  return { name, offsetSeconds: () => offsetSeconds, abbreviation: () => name };
}

export const UTC = fixedZone('UTC', 0);

/** Holds valid names only, and is emptied when it holds more than the time zone database has. */
const zones = new Map<string, Zone>();
const MAX_ZONES = 1000;

/** Go's `time.LoadLocation`. */
export function loadZone(name: string): Zone {
  if (name === '' || name === 'UTC') return UTC;
  if (zones.size > MAX_ZONES) zones.clear();
  const zone = zones.getOrInsertComputed(name, () => createZone(name));
  return zone;
}

function createZone(name: string): Zone {
  const zone = TimeZone.of(name);
  if (zone === undefined) throw new ValueError(`unknown time zone ${name}`);
  const listed = name === 'Local' ? new Intl.DateTimeFormat().resolvedOptions().timeZone : name;
  const [abbreviations] = ABBREVIATIONS.find(([, names]) => names.split(/\s+/u).includes(listed)) ?? [];
  return {
    name,
    offsetSeconds: (timeMs) => zone.offsetSeconds(timeMs),
    abbreviation: (offset) =>
      abbreviations?.[offset / 60] ?? formatOffset(offset, offset % 3600 === 0 ? '-07' : '-0700'),
  };
}

/** Formats an offset after a layout element such as `-0700` or `Z07:00`. */
export function formatOffset(seconds: number, element: string): string {
  if (seconds === 0 && element.startsWith('Z')) return 'Z';
  const size = Math.abs(seconds);
  const parts = [Math.floor(size / 3600), Math.floor(size / 60) % 60, size % 60];
  return (
    (seconds < 0 ? '-' : '+') + element.slice(1).replaceAll(/\d\d/gu, () => String(parts.shift()).padStart(2, '0'))
  );
}
