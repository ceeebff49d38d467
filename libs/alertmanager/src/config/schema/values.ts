import {
  formatGoUrl,
  formatHostPort,
  type GoUrl,
  type HostPort,
  NO_HOST,
  parseGoUrl,
  parseHostPort,
} from '@tandem/go/net';
import {
  formatGoDuration,
  formatPrometheusDuration,
  parseGoDuration,
  parsePrometheusDuration,
  TimeZone,
} from '@tandem/go/time';
import {
  emitText,
  FAILED,
  list,
  mapOf,
  optionalParsed,
  parsed,
  resolveNode,
  text,
  textMap,
  textOf,
  type Type,
} from '@tandem/go/yaml';
import { compileAnchored, failure, type Matcher, type Outcome, success } from '@tandem/prometheus/series';

import { isClassicLabelName, isLabelName } from '../../labels/label-set.ts';
import { compareMatchers, formatMatcher } from '../../matchers/matcher.ts';
import { parseMatchers } from '../../matchers/parse-matchers.ts';
import { matcherModeOf } from './matcher-mode.ts';
import { MASK, SecretText } from './secret.ts';

const NO_SECRET = new SecretText('');

export const secret: Type<SecretText> = parsed({
  name: 'a string',
  zero: NO_SECRET,
  isZero: (value) => value.empty,
  parse: (raw) => success(new SecretText(raw)),
  format: (value) => (value.empty ? null : MASK),
});

/** A Prometheus duration, decoded to ms. */
export const duration: Type<number> = parsed({
  name: 'a duration',
  zero: 0,
  parse: parsePrometheusDuration,
  format: formatPrometheusDuration,
});

const NANOSECONDS_PER_MS = 1e6;

/** A Go duration, decoded to ms. A bare number means nanoseconds. */
export const timeout: Type<number> = {
  name: 'a duration such as 10s',
  zero: () => 0,
  isZero: (ms) => ms === 0,
  decode: (node, decoding) => {
    const resolved = node.kind === 'scalar' ? resolveNode(node) : undefined;
    if (resolved?.tag === '!!int' || resolved?.tag === '!!float') return Number(resolved.value) / NANOSECONDS_PER_MS;
    const raw = resolved?.tag === '!!str' ? textOf(node, decoding, 'a duration') : FAILED;
    const nanoseconds = raw === FAILED ? failure('') : parseGoDuration(raw);
    return nanoseconds.ok ? nanoseconds.value / NANOSECONDS_PER_MS : decoding.mismatch(node, 'a duration such as 10s');
  },
  encode: (ms) => emitText(formatGoDuration(Math.round(ms * NANOSECONDS_PER_MS))),
};

/** Like `timeout`, but rejects a bare number. */
export const strictTimeout: Type<number> = parsed({
  name: 'a duration such as 10s',
  zero: 0,
  parse: (raw) => {
    const nanoseconds = parseGoDuration(raw);
    return nanoseconds.ok ? success(nanoseconds.value / NANOSECONDS_PER_MS) : nanoseconds;
  },
  format: (ms) => formatGoDuration(Math.round(ms * NANOSECONDS_PER_MS)),
});

/** Parses an integration's URL, which must be http or https and have a host. */
export function parseHttpUrl(text: string): Outcome<GoUrl> {
  const url = parseGoUrl(text);
  if (!url.ok) return url;
  if (url.value.scheme !== 'http' && url.value.scheme !== 'https') {
    return failure(`unsupported scheme "${url.value.scheme}" for URL`);
  }
  return url.value.host === '' ? failure('missing host for URL') : url;
}

/** An http or https URL. */
export const url: Type<GoUrl | undefined> = optionalParsed('a URL', parseHttpUrl, formatGoUrl);

/** A secret URL. It also accepts `<secret>`, so that a printed configuration can be read back. */
export const secretUrl: Type<SecretText | undefined> = optionalParsed('a URL', parseSecretUrl, () => MASK);

function parseSecretUrl(raw: string): Outcome<SecretText> {
  if (raw === MASK) return success(NO_SECRET);
  const outcome = parseHttpUrl(raw);
  return outcome.ok ? success(new SecretText(formatGoUrl(outcome.value))) : outcome;
}

/** A proxy URL with any scheme. Its password is masked when printed. */
export const proxyUrl: Type<GoUrl | undefined> = optionalParsed('a URL', parseGoUrl, (value) => {
  const { user } = value;
  if (user?.password === undefined) return formatGoUrl(value);
  return formatGoUrl({ ...value, user: { name: user.name, password: 'xxxxx' } });
});

/** Parses a constant URL, and throws if it is invalid. */
export function mustParseUrl(raw: string): GoUrl {
  const outcome = parseHttpUrl(raw);
  if (!outcome.ok) throw new Error(`cannot read the URL "${raw}": ${outcome.error}`);
  return outcome.value;
}

export const hostPort: Type<HostPort> = parsed({
  name: 'an address',
  zero: NO_HOST,
  isZero: ({ host, port }) => host === '' && port === '',
  parse: parseHostPort,
  format: formatHostPort,
});

/** A time zone name. */
export const location: Type<TimeZone | undefined> = optionalParsed('a location', parseZone, (zone) => zone.name);

function parseZone(name: string): Outcome<TimeZone> {
  const zone = TimeZone.of(name);
  return zone === undefined ? failure(`unknown time zone ${name}`) : success(zone);
}

/** A list of matchers, sorted after parsing. One item may contain several matchers. */
export const matchers: Type<readonly Matcher[]> = {
  name: 'a list',
  zero: () => [],
  isZero: (value) => value.length === 0,
  decode: (node, decoding) => {
    if (node.kind !== 'list') return decoding.mismatch(node, 'a list');
    const decoded: Matcher[] = [];
    for (const item of node.items) {
      const raw = decoding.read(text, item, '');
      if (raw === FAILED) continue;
      const outcome = parseMatchers(raw, matcherModeOf(decoding));
      if (!outcome.ok) return decoding.fail(item.at, outcome.error);
      if (outcome.value.warning !== undefined) decoding.warn(item.at, outcome.value.warning);
      decoded.push(...outcome.value.matchers);
    }
    return decoded.toSorted(compareMatchers);
  },
  encode: (value) => ({ kind: 'list', items: value.map((matcher) => emitText(formatMatcher(matcher))) }),
};

/** A validated regular expression, kept as written. */
const expression = optionalParsed('a regular expression', checkExpression, (raw) => (raw === '' ? null : raw));

function checkExpression(raw: string): Outcome<string> {
  const compiled = compileAnchored(raw);
  return compiled.ok ? success(raw) : compiled;
}

const expressions = mapOf(expression);

/** The `match_re` map from label names to regular expressions. */
export const matchExpressions: Type<ReadonlyMap<string, string>> = {
  ...textMap,
  decode: (node, decoding) => {
    const before = decoding.problems.length;
    const decoded = expressions.decode(node, decoding, new Map());
    if (decoded === FAILED || decoding.problems.length > before) return FAILED;
    for (const [name, raw] of decoded) {
      if (!isClassicLabelName(name)) return decoding.fail(node.at, `invalid label name "${name}"`);
      if (raw === undefined) return decoding.fail(node.at, `invalid regexp value for "${name}"`);
    }
    return new Map([...decoded].map(([name, raw]) => [name, raw ?? '']));
  },
  encode: (value) => expressions.encode(value),
};

export const labelSet: Type<ReadonlyMap<string, string>> = {
  ...textMap,
  decode: (node, decoding, current) => {
    const decoded = textMap.decode(node, decoding, current);
    if (decoded === FAILED) return FAILED;
    if (decoded.has('')) return decoding.fail(node.at, '"" is not a valid label name');
    for (const name of decoded.keys()) {
      if (!isLabelName(name, matcherModeOf(decoding)))
        return decoding.fail(node.at, `invalid label name "${name}" in route labels`);
    }
    return decoded;
  },
};

export const secretLists: Type<ReadonlyMap<string, readonly SecretText[]>> = mapOf(list(secret));
