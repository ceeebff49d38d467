import { formatHostPort, parseGoUrl, parseHostPort } from '@tandem/go/net';
import { compareText } from '@tandem/go/strings';
import {
  duration,
  escapeQuery,
  functionTable,
  type GoFunction,
  GoMap,
  GoTime,
  humanizeDuration,
  ofText,
  SHARED_TEXT_FUNCTIONS,
  show,
  sprintf,
  TIME_STEPS,
  toFloat,
  toTitle,
  type Value,
  ValueError,
} from '@tandem/go/template';
import { parsePrometheusDuration } from '@tandem/go/time';
import type { Element } from '@tandem/promql';

import { QUERY_RESULT, type QueryResult, queryResultOf, SAMPLE, type Sample, sortedResult } from './data.ts';

/** What the functions that depend on the evaluation need. */
export interface Surroundings {
  /** Unix ms. */
  readonly timeMs: number;
  readonly externalUrl: string;
  /** Runs an instant query, or throws a `ValueError`. */
  readonly query: (text: string) => readonly Element[];
}

const ARGUMENTS = { name: 'map[string]interface {}' };
/** Nanoseconds fit Go's `int64` up to here. */
const MAX_NANOSECONDS = 2 ** 63;
const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?!$)|$)){4}$/u;
const IPV6 = /^[\da-f]*:[\da-f:]*:[\da-f.]*$/iu;

const FIXED: ReadonlyMap<string, GoFunction> = functionTable({
  ...SHARED_TEXT_FUNCTIONS,
  first: { parameters: [QUERY_RESULT.name], lookup: true, call: ([result]: [QueryResult]) => firstOf(result) },
  label: { parameters: ['string', SAMPLE.name], call: ([name, sample]: [string, Sample]) => sample.label(name) },
  value: { parameters: [SAMPLE.name], call: ([sample]: [Sample]) => sample.values[1] },
  strvalue: { parameters: [SAMPLE.name], call: ([sample]: [Sample]) => sample.label('__value__') },
  sortByLabel: {
    parameters: ['string', QUERY_RESULT.name],
    call: ([name, result]: [string, QueryResult]) =>
      sortedResult(result, (a, b) => compareText(a.label(name), b.label(name))),
  },
  args: {
    parameters: [],
    rest: 'any',
    call: (values: Value[]) => new GoMap(ARGUMENTS, new Map(values.map((value, at) => [`arg${at}`, value])), null),
  },
  title: ofText((text) => toTitle(text, 'keep')),
  graphLink: ofText((text) => `/graph?g0.expr=${escapeQuery(text)}&g0.tab=0`),
  tableLink: ofText((text) => `/graph?g0.expr=${escapeQuery(text)}&g0.tab=1`),
  urlQueryEscape: ofText(escapeQuery),
  stripPort: ofText((text) => splitHostPort(text).host),
  stripDomain: ofText(stripDomain),
  parseDuration: ofText(parseSeconds),
  humanize: ofNumber(humanize),
  humanize1024: ofNumber((value) => (Math.abs(value) <= 1 ? scaled(value, 1, []) : scaled(value, 1024, BINARY))),
  humanizeDuration: ofNumber(humanizeDuration),
  humanizePercentage: ofNumber((value) => sprintf('%.4g%%', [value * 100])),
  humanizeTimestamp: {
    ...ofNumber((value) => show(Number.isFinite(value) ? toTime(value) : value)),
    steps: TIME_STEPS,
  },
  toTime: ofNumber(toTime),
  toDuration: ofNumber((seconds) =>
    duration(Number.isFinite(seconds) ? BigInt(Math.trunc(seconds * 1e9)) : -(2n ** 63n)),
  ),
});

const OF_EVALUATION: ReadonlyMap<string, (surroundings: Surroundings) => GoFunction> = new Map([
  ['query', ({ query }: Surroundings) => ofText((text) => queryResultOf(query(text)))],
  ['now', ({ timeMs }: Surroundings) => constant(timeMs / 1000)],
  ['externalURL', ({ externalUrl }: Surroundings) => constant(externalUrl)],
  ['pathPrefix', ({ externalUrl }: Surroundings) => constant(pathOf(externalUrl))],
]);

/** The functions that Prometheus adds to Go's in the templates of alerting rules. */
export const FUNCTION_NAMES: ReadonlySet<string> = new Set([...FIXED.keys(), ...OF_EVALUATION.keys()]);

export function functionOf(name: string, surroundings: Surroundings): GoFunction | undefined {
  return FIXED.get(name) ?? OF_EVALUATION.get(name)?.(surroundings);
}

function constant(value: Value): GoFunction {
  return { parameters: [], call: () => value };
}

function ofNumber(convert: (value: number) => Value): GoFunction {
  return { parameters: ['any'], call: ([value]: [Value]) => convert(toFloat(value)) };
}

function firstOf({ items: [first] }: QueryResult): Sample {
  if (first === undefined) throw new ValueError('first() called on vector with no elements');
  return first;
}

function pathOf(url: string): string {
  const parsed = parseGoUrl(url);
  return parsed.ok ? parsed.value.path : '';
}

/** Text that is not `host:port` is all host. */
function splitHostPort(text: string): { readonly host: string; readonly port: string } {
  // Unlike a setting, a label may have an empty port.
  const hasNoPort = text.endsWith(':');
  const split = parseHostPort(hasNoPort ? `${text}0` : text);
  if (!split.ok) return { host: text, port: '' };
  return hasNoPort ? { host: split.value.host, port: '' } : split.value;
}

function stripDomain(text: string): string {
  const { host, port } = splitHostPort(text);
  if (IPV4.test(host) || IPV6.test(host)) return text;
  const [name = ''] = host.split('.');
  return port === '' ? name : formatHostPort({ host: name, port });
}

function parseSeconds(text: string): number {
  const isNegative = text.startsWith('-');
  const parsed = parsePrometheusDuration(isNegative ? text.slice(1) : text);
  if (!parsed.ok) throw new ValueError(parsed.error);
  return (isNegative ? 0 - parsed.value : parsed.value) / 1000;
}

const LARGE = ['k', 'M', 'G', 'T', 'P', 'E', 'Z', 'Y'];
const SMALL = ['m', 'u', 'n', 'p', 'f', 'a', 'z', 'y'];
const BINARY = LARGE.map((prefix) => `${prefix}i`);

function humanize(value: number): string {
  if (value === 0 || !(Math.abs(value) < 1)) return scaled(value, 1000, LARGE);
  let rest = value;
  let steps = 0;
  for (; Math.abs(rest) < 1 && steps < SMALL.length; steps++) rest *= 1000;
  return sprintf('%.4g%s', [rest, SMALL[steps - 1]]);
}

/** Divides by the base for each prefix that it takes. */
function scaled(value: number, base: number, prefixes: readonly string[]): string {
  let rest = value;
  let steps = 0;
  for (; Number.isFinite(rest) && Math.abs(rest) >= base && steps < prefixes.length; steps++) rest /= base;
  return sprintf('%.4g%s', [rest, prefixes[steps - 1] ?? '']);
}

/** Prometheus keeps whole milliseconds. */
function toTime(seconds: number): GoTime {
  if (!Number.isFinite(seconds)) throw new ValueError('value is NaN or Inf');
  if (Math.abs(seconds * 1e9) > MAX_NANOSECONDS) {
    throw new ValueError(`${show(seconds)} cannot be represented as a nanoseconds timestamp since it overflows int64`);
  }
  return GoTime.fromMs(Number(BigInt(Math.trunc(seconds * 1e9)) / 1_000_000n));
}
