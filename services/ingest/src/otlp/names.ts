// The names that Prometheus gives to OpenTelemetry's metrics, units and attributes.
import type { OtlpConfig } from '../config.ts';
import type { Metric } from './messages.ts';

const UNITS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    d: 'days',
    h: 'hours',
    min: 'minutes',
    s: 'seconds',
    ms: 'milliseconds',
    us: 'microseconds',
    ns: 'nanoseconds',
    By: 'bytes',
    KiBy: 'kibibytes',
    MiBy: 'mebibytes',
    GiBy: 'gibibytes',
    TiBy: 'tibibytes',
    KBy: 'kilobytes',
    MBy: 'megabytes',
    GBy: 'gigabytes',
    TBy: 'terabytes',
    m: 'meters',
    V: 'volts',
    A: 'amperes',
    J: 'joules',
    W: 'watts',
    g: 'grams',
    Cel: 'celsius',
    Hz: 'hertz',
    1: '',
    '%': 'percent',
  }),
);

const PERIODS: ReadonlyMap<string, string> = new Map(
  Object.entries({ s: 'second', m: 'minute', h: 'hour', d: 'day', w: 'week', mo: 'month', y: 'year' }),
);

const SEPARATORS = /[^a-zA-Z0-9:]+/gu;
const ONLY_UNDERSCORES = /^_*$/u;

type Strategy = OtlpConfig['translation_strategy'];

/** Returns the words of a unit: `bytes` and `per_second` for `By/s`. Either may be empty. */
function wordsOf(unit: string): readonly [string, string] {
  const slash = unit.indexOf('/');
  const word = (text: string, words: ReadonlyMap<string, string>): string =>
    /[{}]/u.test(text) ? '' : (words.get(text.trim()) ?? text.trim());
  if (slash < 0) return [word(unit, UNITS), ''];
  const period = word(unit.slice(slash + 1), PERIODS);
  return [word(unit.slice(0, slash), UNITS), period === '' ? '' : `per_${period}`];
}

const escapeWord = (word: string): string => word.replace(SEPARATORS, '_').replace(/^_/u, '');
const trimEnd = (word: string): string => word.replace(/_$/u, '');
const present = (words: readonly string[]): string[] => words.filter((word) => word !== '');

/** Returns the unit for a metric's metadata. */
export function unitName(unit: string): string {
  return trimEnd(present(wordsOf(unit).map(escapeWord)).join('_'));
}

/** Returns the name of a metric's family, which is empty if it cannot have one. */
export function metricName(metric: Metric, strategy: Strategy): string {
  const { name, unit } = metric;
  const type = metric.sum?.isMonotonic === true ? 'total' : metric.gauge !== null && unit === '1' ? 'ratio' : '';
  if (strategy === 'NoTranslation') return name;
  if (strategy === 'NoUTF8EscapingWithSuffixes') return withSuffixes(name, unit, type);
  const words = strategy === 'UnderscoreEscapingWithSuffixes' ? escapedWords(name, unit, type) : name.split(/[^\w:]+/u);
  const escaped = present(words).join('_').replace(/^\d/u, '_$&');
  return escaped !== name && ONLY_UNDERSCORES.test(escaped) ? '' : escaped;
}

function escapedWords(name: string, unit: string, type: string): readonly string[] {
  const words = name.split(SEPARATORS);
  const [main = '', rate = ''] = wordsOf(unit).map(escapeWord);
  const period = rate === 'per_' || words.includes(trimEnd(rate)) ? '' : trimEnd(rate);
  if (!words.includes(main)) words.push(period === '' ? main : trimEnd(main));
  return [...[...words, period].filter((word) => word !== type), type];
}

function withSuffixes(name: string, unit: string, type: string): string {
  const [main, period] = wordsOf(unit);
  const without = (text: string, suffix: string): string =>
    suffix !== '' && text.endsWith(suffix) && text.length > suffix.length + 1
      ? text.slice(0, -suffix.length - 1)
      : text;
  const stem = without(without(name, type), period);
  return [stem, ...present([stem.endsWith(main) ? '' : main, period, type])].join('_');
}

/** Returns the name of an attribute's label, which is empty if it cannot have one. */
export function labelName(key: string, config: OtlpConfig): string {
  if (!config.translation_strategy.startsWith('Underscore')) return key;
  const name = config.label_name_preserve_multiple_underscores ? key.replace(/\W/gu, '_') : collapsed(key);
  if (/^\d/u.test(name)) return `key_${name}`;
  if (config.label_name_underscore_sanitization && /^_(?!_)/u.test(name)) return `key${name}`;
  return ONLY_UNDERSCORES.test(name) ? '' : name;
}

/** A reserved name keeps the two underscores at each end. */
function collapsed(key: string): string {
  const collapse = (text: string): string => text.replace(/[^a-zA-Z0-9]+/gu, '_');
  const isReserved = key.length >= 4 && key.startsWith('__') && key.endsWith('__');
  return isReserved ? `__${collapse(key.slice(2, -2))}__` : collapse(key);
}
