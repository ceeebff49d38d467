import { Buffer } from 'node:buffer';

import type { Outcome } from '../outcome.ts';
import { formatShortest } from '../strconv/float.ts';
import { type Decoding, type Failed, FAILED, type Type } from './decoding.ts';
import { emitLiteral, emitText } from './emit.ts';
import type { ScalarNode, YamlNode } from './node.ts';
import { resolveScalar, type ScalarValue } from './resolve-scalar.ts';

type Resolved = Exclude<YamlNode, { kind: 'alias' }>;

/** Resolves a scalar. An explicit tag takes precedence. */
export function resolveNode(node: ScalarNode): ScalarValue {
  if (node.tag === undefined) return node.plain ? resolveScalar(node.text) : { tag: '!!str' };
  if (node.tag === '!!str' || node.tag === '!!binary') return { tag: '!!str' };
  const value = resolveScalar(node.text);
  if (node.tag === '!!float' && value.tag === '!!int') return { tag: '!!float', value: Number(value.value) };
  return value.tag === node.tag ? value : { tag: '!!str' };
}

/** Decodes any scalar as a string. Numbers and booleans keep their spelling. */
export function textOf(node: Resolved, decoding: Decoding, name: string): string | Failed {
  if (node.kind !== 'scalar') return decoding.mismatch(node, name);
  if (node.tag !== '!!binary') return node.text;
  const bytes = Buffer.from(node.text.replaceAll(/\s/g, ''), 'base64');
  return bytes.toString('utf8');
}

export const text: Type<string> = {
  name: 'a string',
  zero: () => '',
  isZero: (value) => value === '',
  decode: (node, decoding) => textOf(node, decoding, 'a string'),
  encode: emitText,
};

/** A boolean, in any of YAML 1.1's spellings. */
export const flag: Type<boolean> = {
  name: 'a boolean',
  zero: () => false,
  isZero: (value) => !value,
  decode: (node, decoding) => {
    const resolved = node.kind === 'scalar' ? resolveNode(node) : undefined;
    return resolved?.tag === '!!bool' ? resolved.value : decoding.mismatch(node, 'a boolean');
  },
  encode: emitLiteral,
};

function integerAtLeast(name: string, minimum: number): Type<number> {
  return {
    name,
    zero: () => 0,
    isZero: (value) => value === 0,
    decode: (node, decoding) => {
      const value = toNumber(node);
      // No real count or ID is too large for a double to hold exactly.
      if (value === undefined || !(Math.trunc(value) >= minimum) || !Number.isSafeInteger(Math.trunc(value))) {
        return decoding.mismatch(node, name);
      }
      return Math.trunc(value);
    },
    encode: emitLiteral,
  };
}

/** An integer. Fractions are truncated. */
export const integer: Type<number> = integerAtLeast('an integer', Number.MIN_SAFE_INTEGER);

/** A non-negative integer. */
export const count: Type<number> = integerAtLeast('a non-negative integer', 0);

export const fraction: Type<number> = {
  name: 'a number',
  zero: () => 0,
  isZero: (value) => value === 0,
  decode: (node, decoding) => toNumber(node) ?? decoding.mismatch(node, 'a number'),
  encode: (value) => ({ kind: 'scalar', text: formatFloat(value), as: 'literal' }),
};

function toNumber(node: Resolved): number | undefined {
  const resolved = node.kind === 'scalar' ? resolveNode(node) : undefined;
  if (resolved?.tag === '!!int') return Number(resolved.value);
  return resolved?.tag === '!!float' ? resolved.value : undefined;
}

/** Formats a float like yaml.v2. */
export function formatFloat(value: number): string {
  if (Number.isNaN(value)) return '.nan';
  if (!Number.isFinite(value)) return value > 0 ? '.inf' : '-.inf';
  return formatShortest(value);
}

export interface ParsedText<T> {
  readonly name: string;
  readonly zero: T;
  /** By default only `zero` itself is. */
  readonly isZero?: (value: T) => boolean;
  readonly parse: (text: string) => Outcome<T>;
  /** Returning `null` writes a YAML null. */
  readonly format: (value: T) => string | null;
}

/** Builds the type of a value that is parsed from a string and formatted back into one. */
export function parsed<T>({ name, zero, isZero = (value) => value === zero, parse, format }: ParsedText<T>): Type<T> {
  return {
    name,
    zero: () => zero,
    isZero,
    decode: (node, decoding) => {
      const raw = textOf(node, decoding, name);
      if (raw === FAILED) return FAILED;
      const outcome = parse(raw);
      return outcome.ok ? outcome.value : decoding.fail(node.at, outcome.error);
    },
    encode: (value) => {
      const raw = format(value);
      return raw === null ? emitLiteral(null) : emitText(raw);
    },
  };
}

/** Like `parsed`, for a value that is `undefined` unless it is set. */
export function optionalParsed<T>(
  name: string,
  parse: ParsedText<T>['parse'],
  format: ParsedText<T>['format'],
): Type<T | undefined> {
  return parsed<T | undefined>({
    name,
    zero: undefined,
    parse,
    format: (value) => (value === undefined ? null : format(value)),
  });
}
