import { Buffer } from 'node:buffer';

import { failure, type Outcome, success } from '../outcome.ts';

const DATE = String.raw`(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)`;
const SECOND = String.raw`:(?<second>\d\d)`;

/** The formats of go-openapi's `date-time`. Go also accepts a comma before the fraction. */
const FORMATS: readonly RegExp[] = [
  new RegExp(String.raw`^${DATE}T${CLOCK}${SECOND}(?:[.,](?<fraction>\d+))?(?:Z|(?<offset>[+-]\d\d:\d\d))?$`),
  new RegExp(String.raw`^${DATE}T${CLOCK}${SECOND}[.,](?<fraction>\d{3}|\d{6})(?<offset>[+-]\d{4})$`),
  new RegExp(String.raw`^${DATE}T${CLOCK}Z?$`),
  new RegExp(String.raw`^${DATE} ${CLOCK}${SECOND}(?:[.,](?<fraction>\d+))?$`),
  new RegExp(`^${DATE}$`),
];

/** Parses a time like go-openapi, truncated to Unix ms. "" is the Unix epoch. The error is Go's. */
export function parseDateTime(text: string): Outcome<number> {
  if (text === '') return success(0);
  for (const format of FORMATS) {
    const parts = format.exec(text)?.groups;
    const timeMs = parts === undefined ? undefined : toEpochMs(parts);
    if (timeMs !== undefined) return success(timeMs);
  }
  return failure(`parsing time ${goQuote(text)}${describeParseError(text)}`);
}

/** The named groups of a matched format. */
type Parts = Readonly<Partial<Record<string, string>>>;

function toEpochMs(parts: Parts): number | undefined {
  // The first six groups are the same in every format, as far as it has them.
  const [year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0] = Object.values(parts).map(Number);
  const offsetMs = parseOffset(parts['offset']);
  if (hour > 23 || minute > 59 || second > 59 || offsetMs === undefined) return undefined;
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  // An out-of-range day rolls over into another month.
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined;
  const fractionMs = Number((parts['fraction'] ?? '').slice(0, 3).padEnd(3, '0'));
  return date.setUTCHours(hour, minute, second, fractionMs) - offsetMs;
}

/** Returns `undefined` for an invalid offset. Go accepts up to 24 hours and 60 minutes. */
function parseOffset(offset: string | undefined): number | undefined {
  if (offset === undefined) return 0;
  const hours = Number(offset.slice(1, 3));
  const minutes = Number(offset.slice(-2));
  if (hours > 24 || minutes > 60) return undefined;
  return (offset.startsWith('-') ? -1 : 1) * (hours * 60 + minutes) * 60_000;
}

/** Explains why the text is not a plain date. Go tries that format last and reports its error. */
function describeParseError(text: string): string {
  const cannot = (rest: string, element: string): string =>
    ` as "2006-01-02": cannot parse ${goQuote(rest)} as "${element}"`;
  if (!/^\d{4}/.test(text)) return cannot(text, '2006');
  if (text[4] !== '-') return cannot(text.slice(4), '-');
  if (!/^\d\d/.test(text.slice(5))) return cannot(text.slice(5), '01');
  const month = Number(text.slice(5, 7));
  if (month < 1 || month > 12) return ': month out of range';
  if (text[7] !== '-') return cannot(text.slice(7), '-');
  if (!/^\d\d/.test(text.slice(8))) return cannot(text.slice(8), '02');
  return text.length > 10 ? `: extra text: ${goQuote(text.slice(10))}` : ': day out of range';
}

/** Quotes like Go's `time` package, which escapes every byte that is not printable ASCII. */
function goQuote(text: string): string {
  let quoted = '';
  for (const byte of Buffer.from(text, 'utf8')) {
    const character = String.fromCharCode(byte);
    if (byte < 0x20 || byte > 0x7e) quoted += String.raw`\x${byte.toString(16).padStart(2, '0')}`;
    else quoted += character === '"' || character === '\\' ? `\\${character}` : character;
  }
  return `"${quoted}"`;
}
