import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { parseDuration, parseSize, parseTime } from '@tandem/runtime/config';

import { CommandExit } from '../command-exit.ts';
import { type Arguments, isOperand, type Kinds, nameOf, type Parameter, type Parameters } from './parameters.ts';

interface Reader<Value> {
  readonly expected: string;
  readonly parse: (text: string, nowMs: number) => Value | undefined;
}

const READERS: { readonly [Kind in keyof Kinds]: Reader<Kinds[Kind]> } = {
  text: { expected: 'text', parse: (text) => text },
  duration: { expected: 'a duration such as 30s or 24h', parse: (text) => parseDuration(text) },
  time: {
    expected: 'a duration before now such as 24h, RFC 3339 or Unix seconds',
    parse: (text, nowMs) => {
      const durationMs = text === 'now' ? 0 : parseDuration(text);
      return durationMs === undefined ? parseTime(text) : nowMs - durationMs;
    },
  },
  count: {
    expected: 'a positive integer',
    parse: (text) => (Number.isSafeInteger(Number(text)) && Number(text) >= 1 ? Number(text) : undefined),
  },
  size: { expected: 'a size such as 2GiB', parse: (text) => parseSize(text) },
  tenant: { expected: TENANT_RULE, parse: (text) => (isValidTenant(text) ? text : undefined) },
  switch: {
    expected: 'true or false',
    parse: (text) => (/^(?:true|false)$/u.test(text) ? text === 'true' : undefined),
  },
};

/** Reads a value whose kind an operation knows only after a look at it. @throws {CommandExit} 2 if it is invalid */
export function readValue<Kind extends keyof Kinds>(kind: Kind, label: string, text: string, nowMs = 0): Kinds[Kind] {
  const { expected, parse } = READERS[kind];
  return parse(text, nowMs) ?? refuse(label, expected, text);
}

/** Where the texts of an operation's parameters come from: a command line or a request. */
export interface ArgumentTexts {
  readonly textsOf: (parameter: Parameter) => readonly string[];
  /** Unix ms. */
  readonly nowMs: number;
  /** Is told of a parameter that takes one value and has got several. The last one counts if it returns. */
  readonly onRepeated?: (label: string) => void;
  /** A command line that works, if the texts come from one. Errors then write names as flags. */
  readonly example?: string | undefined;
}

/** @throws {CommandExit} 2, naming the first parameter that is missing or invalid */
export function readArguments<Declared extends Parameters>(
  parameters: Declared,
  source: ArgumentTexts,
): Arguments<Declared> {
  const values = Object.entries(parameters).map(([key, parameter]) => [key, valueOf(parameter, source)]);
  return { ...Object.fromEntries(values), nowMs: source.nowMs } as Arguments<Declared>;
}

function valueOf(parameter: Parameter, { textsOf, nowMs, example, onRepeated }: ArgumentTexts): unknown {
  const { kind, fallback, choices, isList = false, isRequired = false } = parameter;
  const name = nameOf(parameter);
  const texts = textsOf(parameter);
  if (texts.length === 0 && isRequired) {
    const missing = isList ? `the ${name} are missing` : `the ${name} is missing`;
    throw CommandExit.usage(example === undefined ? missing : `${missing}, as in: ${example}`);
  }
  if (isList) return texts;
  const text = texts.at(-1) ?? fallback;
  if (text === undefined) return undefined;
  const label = example === undefined ? name : isOperand(parameter) ? name.toUpperCase() : `--${name}`;
  if (texts.length > 1) onRepeated?.(label);
  if (choices?.includes(text) === false) refuse(label, choices.toSorted().join(' or '), text);
  return readValue(kind, label, text, nowMs);
}

function refuse(label: string, expected: string, text: string): never {
  throw CommandExit.usage(`${label}: expected ${expected}, got ${JSON.stringify(text)}`);
}
