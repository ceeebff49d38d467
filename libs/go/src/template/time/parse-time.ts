import { parseOffset } from '../../time/time-zone.ts';
import { ELEMENT, MONTHS, WEEKDAYS } from './layout.ts';
import { GoTime } from './time.ts';
import { fixedZone, UTC } from './zone.ts';

type Field =
  | 'year'
  | 'month'
  | 'day'
  | 'yearDay'
  | 'weekday'
  | 'hour'
  | 'hour12'
  | 'minute'
  | 'second'
  | 'fraction'
  | 'half'
  | 'offset'
  | 'zone';
type Fields = Partial<Record<Field, string>>;
type Reader = readonly [Field, RegExp];

const READERS = new Map<string, Reader>([
  ['2006', ['year', /^\d{4}/u]],
  ['06', ['year', /^\d\d/u]],
  ['January', ['month', anyOf(MONTHS)]],
  ['Jan', ['month', anyOf(MONTHS, 3)]],
  ['1', ['month', /^\d\d?/u]],
  ['01', ['month', /^\d\d/u]],
  ['Monday', ['weekday', anyOf(WEEKDAYS)]],
  ['Mon', ['weekday', anyOf(WEEKDAYS, 3)]],
  ['2', ['day', /^\d\d?/u]],
  ['02', ['day', /^\d\d/u]],
  ['_2', ['day', /^ ?\d\d?/u]],
  ['002', ['yearDay', /^\d{3}/u]],
  ['__2', ['yearDay', /^ {0,2}\d{1,3}/u]],
  ['15', ['hour', /^\d\d?/u]],
  ['3', ['hour12', /^\d\d?/u]],
  ['03', ['hour12', /^\d\d/u]],
  ['4', ['minute', /^\d\d?/u]],
  ['04', ['minute', /^\d\d/u]],
  ['5', ['second', /^\d\d?/u]],
  ['05', ['second', /^\d\d/u]],
  ['PM', ['half', /^[AP]M/u]],
  ['pm', ['half', /^[ap]m/u]],
  ['MST', ['zone', /^(?:UTC|ChST|MeST|(?:GMT)?[-+]\d\d?|(?:WITA|[A-Z]{3,4}T|[A-Z]{3})(?![A-Z]))/u]],
]);
const OPTIONAL_FRACTION: Reader = ['fraction', /^(?:[.,]\d+)?/u];

/** Go's `time.ParseInLocation` in UTC. Returns `undefined` if the text does not fit the layout. */
export function parseTime(layout: string, text: string): GoTime | undefined {
  const fields = readFields(layout, text);
  const wallMs = fields === undefined ? NaN : dateMs(fields) + timeOfDayMs(fields);
  if (fields === undefined || Number.isNaN(wallMs)) return undefined;
  const { offset = '', zone = '', fraction = '' } = fields;
  const seconds = zone === 'UTC' ? 0 : parseOffset(offset);
  const isUtc = zone === 'UTC' || offset === 'Z' || (seconds === 0 && zone === '');
  const nanoseconds = BigInt(fraction.slice(1, 10).padEnd(9, '0'));
  return GoTime.fromMs(wallMs - seconds * 1000, isUtc ? UTC : fixedZone(zone, seconds)).add(nanoseconds);
}

function readFields(layout: string, text: string): Fields | undefined {
  const fields: Fields = {};
  let rest = text;
  const read = ([field, pattern]: Reader): boolean => {
    const match = pattern.exec(rest)?.[0];
    if (match === undefined) return false;
    fields[field] = match;
    rest = rest.slice(match.length);
    return true;
  };
  // Literal text and elements alternate.
  const parts = layout.split(ELEMENT);
  for (const [at, part] of parts.entries()) {
    if (at % 2 === 0) {
      const after = skipLiteral(part, rest);
      if (after === undefined) return undefined;
      rest = after;
      continue;
    }
    const reader = readerOf(part);
    if (!read(reader)) return undefined;
    // Seconds may have a fraction even if the layout shows none.
    if (reader[0] === 'second' && !/^[.,]/u.test(parts[at + 2] ?? '')) read(OPTIONAL_FRACTION);
  }
  return rest === '' ? fields : undefined;
}

/** A run of spaces matches a run of any length. */
function skipLiteral(literal: string, text: string): string | undefined {
  let rest = text;
  for (const character of literal.replaceAll(/ +/gu, ' ')) {
    if (!(rest || ' ').startsWith(character)) return undefined;
    rest = character === ' ' ? rest.replace(/^ +/u, '') : rest.slice(character.length);
  }
  return rest;
}

function readerOf(element: string): Reader {
  const reader = READERS.get(element);
  if (reader !== undefined) return reader;
  if (element.endsWith('9')) return OPTIONAL_FRACTION;
  if (!element.includes('7')) return ['fraction', new RegExp(`^[.,]\\d{${element.length - 1}}`, 'u')];
  const digits = `(?:[01]\\d|2[0-4])${element.slice(3).replaceAll('00', '(?:[0-5]\\d|60)')}`;
  return ['offset', new RegExp(`${element.startsWith('Z') ? '^Z|' : ''}^[-+]${digits}`, 'u')];
}

/** Returns NaN for a date that does not exist. */
function dateMs({ year = '0', month, day, yearDay }: Fields): number {
  const century = Number(year) >= 69 ? 1900 : 2000;
  const fullYear = Number(year) + (year.length === 2 ? century : 0);
  const named = MONTHS.findIndex((name) => name.toLowerCase().startsWith(month?.toLowerCase() ?? ''));
  const monthIndex = named === -1 ? Number(month) - 1 : named;
  const date = new Date(0);
  date.setUTCFullYear(fullYear, yearDay === undefined ? monthIndex : 0, Number(yearDay ?? day ?? 1));
  const exists =
    date.getUTCFullYear() === fullYear &&
    (month === undefined || date.getUTCMonth() === monthIndex) &&
    (day === undefined || date.getUTCDate() === Number(day));
  return exists ? date.getTime() : NaN;
}

/** Returns NaN for a time that does not exist. */
function timeOfDayMs({ hour, hour12 = '0', minute = '0', second = '0', half = '' }: Fields): number {
  let hours = Number(hour ?? hour12);
  if (hours > 23 || Number(hour12) > 12 || Number(minute) > 59 || Number(second) > 59) return NaN;
  if (half !== '' && hours <= 12) hours = (hours % 12) + (half.toLowerCase() === 'pm' ? 12 : 0);
  return (hours * 3600 + Number(minute) * 60 + Number(second)) * 1000;
}

function anyOf(names: readonly string[], length?: number): RegExp {
  return new RegExp(`^(?:${names.map((name) => name.slice(0, length)).join('|')})`, 'iu');
}
