import { show } from '../format/print.ts';
import { sprintf } from '../format/printf.ts';
import { unsignedFloat } from '../syntax/literals.ts';
import { DURATION, inUnits, SECOND } from '../time/duration.ts';
import { ValueError } from '../values/errors.ts';
import { GoInteger, INT64, typeName, type Value } from '../values/value.ts';

/** Converts a number, a duration in seconds, or the text of a number. */
export function toFloat(value: Value): number {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value);
  if (value instanceof GoInteger && value.type === DURATION) return inUnits(value.value, SECOND);
  if (value instanceof GoInteger && value.type === INT64) return Number(value.value);
  if (typeName(value) !== 'string') throw new ValueError(`can't convert ${typeName(value)} to float`);
  const text = show(value).toLowerCase();
  if (text === 'nan') return NaN;
  const digits = text.replace(/^[-+]/u, '');
  const size = /^inf(?:inity)?$/u.test(digits) ? Infinity : unsignedFloat(digits);
  if (size === undefined || (size === Infinity && !digits.startsWith('inf'))) {
    const reason = size === undefined ? 'invalid syntax' : 'value out of range';
    throw new ValueError(sprintf('strconv.ParseFloat: parsing %.100q: %s', [value, reason]));
  }
  return text.startsWith('-') ? -size : size;
}

/** Formats seconds like `1h 2m 3s` or `250ms`. */
export function humanizeDuration(seconds: number): string {
  if (!Number.isFinite(seconds)) return show(seconds);
  if (seconds < 0) return `-${humanizeDuration(-seconds)}`;
  if (seconds >= 60) {
    const whole = BigInt(Math.trunc(seconds));
    return `${whole / 86_400n}d ${(whole / 3600n) % 24n}h ${(whole / 60n) % 60n}m ${whole % 60n}s`.replace(
      /^(?:0. )+/u,
      '',
    );
  }
  const prefixes = ['', 'm', 'u', 'n', 'p', 'f', 'a', 'z', 'y'];
  let scaled = seconds;
  for (; scaled > 0 && scaled < 1 && prefixes.length > 1; scaled *= 1000) prefixes.shift();
  return sprintf('%.4g%ss', [scaled, prefixes[0]]);
}
