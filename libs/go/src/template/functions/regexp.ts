import { type Matcher, RE2JS, RE2JSException } from 're2js';

import { ValueError } from '../values/errors.ts';
import { checkSize, joinBounded } from '../values/limits.ts';
import type { CallContext, GoFunction } from '../values/value.ts';

export const REGEXP_FUNCTIONS: Readonly<Record<string, GoFunction>> = {
  match: {
    parameters: ['string', 'string'],
    steps: 20,
    call: ([pattern, text]: [string, string], context) => prepare(pattern, text, context).matcher(text).find(),
  },
  reReplaceAll: { parameters: ['string', 'string', 'string'], steps: 20, call: replaceAll },
};

const MAX_CACHED = 256;
const MAX_PATTERN_LENGTH = 16_384;
const cache = new Map<string, RE2JS>();

/** Compiles a pattern and charges for one pass over the text. */
function prepare(pattern: string, text: string, context: CallContext): RE2JS {
  let regexp = cache.get(pattern);
  if (regexp === undefined) {
    regexp = compile(pattern);
    context.spend(500 + 20 * regexp.programSize());
    if (cache.size >= MAX_CACHED) cache.clear();
    cache.set(pattern, regexp);
  }
  context.spend((text.length * regexp.programSize()) / 8);
  return regexp;
}

function compile(pattern: string): RE2JS {
  if (pattern.length > MAX_PATTERN_LENGTH)
    throw new ValueError(`pattern is longer than ${MAX_PATTERN_LENGTH} characters`);
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    throw error instanceof RE2JSException ? new ValueError(error.message) : error;
  }
}

function replaceAll([pattern, replacement, text]: [string, string, string], context: CallContext): string {
  const regexp = prepare(pattern, text, context);
  const matcher = regexp.matcher(text);
  // Literal text and references alternate.
  const parts = replacement.split(/\$(\$|[\p{L}\p{Nd}_]+|\{[\p{L}\p{Nd}_]+\})/u);
  // With a repetition, each search may read to the end of the text before it settles for a short match.
  const stepsPerCharacter = /[*+{]/u.test(pattern) ? 1 / 8 : 0;
  let result = '';
  let end = 0;
  for (let isFirst = true; matcher.find(); isFirst = false) {
    context.spend(10 + parts.length + (text.length - end) * stepsPerCharacter);
    // Go ignores an empty match right after another match.
    if (!isFirst && matcher.end() === end) continue;
    result += text.slice(end, matcher.start());
    result += joinBounded(parts, '', (part, at) =>
      at % 2 === 0 || part === '$' ? part : group(regexp, matcher, part),
    );
    checkSize(result.length);
    end = matcher.end();
  }
  return result + text.slice(end);
}

function group(regexp: RE2JS, matcher: Matcher, reference: string): string {
  const name = reference.startsWith('{') ? reference.slice(1, -1) : reference;
  const index = /^(?:0|[1-9]\d*)$/u.test(name) ? Number(name) : new Map(Object.entries(regexp.namedGroups())).get(name);
  return index === undefined || index > regexp.groupCount() ? '' : (matcher.group(index) ?? '');
}
