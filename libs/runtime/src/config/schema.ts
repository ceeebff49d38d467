import { z } from 'zod';

import { type Address, formatAddress, parseAddress } from './address.ts';
import { formatDuration, parseDuration } from './duration.ts';
import {
  EXPECTATION,
  FILE_PATHS,
  KINDS,
  QUOTES_OPTIONAL,
  SECRET_FILES,
  USUAL_VALUES,
  VERBATIM,
} from './schema-tree.ts';
import { maskUrl, Secret, SecretUrl } from './secret.ts';
import { formatSize, parseSize } from './size.ts';

/**
 * Declares a section. It rejects unknown keys and is optional if all its keys are. Rules across keys use `refine`:
 * `section({…}).refine(({ a, b }) => a < b, { path: ['a'], message: 'must be less than b' })`.
 */
export function section<const Shape extends z.core.$ZodShape>(
  shape: Shape,
): z.ZodPrefault<z.ZodObject<Shape, z.core.$strict>> {
  const object = z.strictObject(shape);
  // An empty default suits every section, since required keys are then reported as missing.
  return object.prefault({} as z.core.input<typeof object>);
}

/** A key whose default depends on other keys, so that its section fills it in. `usual` is the documented default. */
export function derived<Value extends z.ZodType>(value: Value, usual: string): z.ZodOptional<Value> {
  USUAL_VALUES.set(value, usual);
  return value.optional();
}

/** Inclusive bounds in the file's notation. */
export interface Bounds {
  readonly min?: string;
  readonly max?: string;
}

/** A duration in Prometheus' notation, compiled to ms. */
export function duration(bounds: Bounds = {}): z.ZodType<number, string | number> {
  return compiledSchema({
    name: 'duration',
    expected: `a duration such as 30s, 1m30s or 100ms${boundsText(bounds)}`,
    read: readDuration(bounds),
    format: formatDuration,
  });
}

function readDuration(bounds: Bounds): (value: string | number | undefined) => number | undefined {
  return bounded(
    bounds,
    (value) => (value === 0 ? 0 : typeof value === 'string' ? parseDuration(value) : undefined),
    parseDuration,
  );
}

/** A duration, or a keyword such as `auto` that is passed through unchanged. */
export function durationOr<const Word extends string>(
  word: Word,
  bounds: Bounds = {},
): z.ZodType<number | Word, string | number> {
  const read = readDuration(bounds);
  return compiledSchema<string | number, number | Word>({
    name: `duration or ${word}`,
    expected: `${word} or a duration such as 30s or 1m30s${boundsText(bounds)}`,
    read: (value) => (value === word ? word : read(value)),
    format: (value) => (typeof value === 'number' ? formatDuration(value) : value),
  });
}

/** A duration that `false` switches off. It is then compiled to 0. */
export function durationOrFalse(): z.ZodType<number, string | number | false> {
  const read = readDuration({});
  return compiledSchema<string | number | false, number>({
    name: 'duration or false',
    expected: 'a duration such as 30s or 1m30s',
    read: (value) => (value === false ? 0 : read(value)),
    format: formatDuration,
  });
}

/** A size, `16MiB`, `1GiB` or plain bytes, compiled to bytes. */
export function size(bounds: Bounds = {}): z.ZodType<number, string | number> {
  return compiledSchema({
    name: 'size',
    expected: `a size such as 512KiB, 16MiB or 1GiB${boundsText(bounds)}`,
    read: bounded(
      bounds,
      (value: string | number | undefined) =>
        typeof value === 'string' || typeof value === 'number' ? parseSize(String(value)) : undefined,
      parseSize,
    ),
    format: formatSize,
  });
}

/** A listen address: `:9460`, `127.0.0.1:9460`, `[::1]:0`. */
export function address(): z.ZodType<Address, string> {
  return compiledSchema({
    name: 'address',
    expected: 'an address such as :9460, 127.0.0.1:9460 or "[::1]:9460"',
    read: (value: string | undefined) => (typeof value === 'string' ? parseAddress(value) : undefined),
    format: formatAddress,
  });
}

/** An absolute URL with one of the given protocols. Credentials are rejected, since they have their own keys. */
export function url(protocols: readonly string[] = ['http', 'https']): z.ZodType<URL, string> {
  const example = `${protocols[0] ?? 'http'}://host/path`;
  return compiledSchema({
    name: 'url',
    expected: `a URL such as ${example} (${protocols.join(', ')}), without credentials in it`,
    read: (value: string | undefined) => {
      const parsed = readUrl(value, protocols);
      return parsed?.username === '' && parsed.password === '' ? parsed : undefined;
    },
    format: ({ href }) => maskUrl(href),
  });
}

/** A URL that may contain a password, like `redis://:password@host:6379`. The password is never printed. */
export function secretUrl(protocols: readonly string[]): z.ZodType<SecretUrl, string> {
  return compiledSchema({
    name: 'url',
    secret: true,
    expected: `a URL of ${protocols.join(', ')}, with its scheme, such as ${protocols[0] ?? 'http'}://host:port`,
    read: (value: string | undefined) =>
      readUrl(value, protocols) === undefined ? undefined : new SecretUrl(value ?? ''),
    format: String,
  });
}

/** A value that is never printed. */
export function secret(): z.ZodType<Secret, string> {
  return compiledSchema({
    name: 'secret',
    secret: true,
    expected: 'text (in quotes when it looks like a number)',
    read: (value: string | undefined) => (typeof value === 'string' && value !== '' ? new Secret(value) : undefined),
    format: String,
  });
}

/**
 * A file path. In the configuration file it is relative to that file, as in Prometheus. The compiled path is relative
 * to the working directory.
 */
export function filePath(): z.ZodString {
  const path = z.string().min(1);
  FILE_PATHS.add(path, { isPath: true });
  return path;
}

/**
 * Text that is read as Prometheus reads it: `${name}` is not expanded, `1.10` and `true` need no quotes, and a key
 * without a value is empty.
 */
export function verbatim(text: z.ZodString = z.string()): z.ZodString {
  VERBATIM.add(text);
  return text;
}

/** Text that is often a number, such as an account ID. Unlike with `verbatim`, `${NAME}` is expanded. */
export function quotesOptional<Text extends z.ZodType>(text: Text): Text {
  QUOTES_OPTIONAL.add(text);
  return text;
}

export type SecretKeys<Name extends string> = Readonly<
  Record<Name, z.ZodOptional<z.ZodType<Secret, string>>> & Record<`${Name}_file`, z.ZodOptional<z.ZodString>>
>;

/**
 * Declares a secret and its file variant. Spreading `...secretKeys('password', '…')` into a section adds `password`
 * and `password_file`. If the file is given, `password` holds its trimmed content.
 */
export function secretKeys<const Name extends string>(name: Name, description: string): SecretKeys<Name> {
  const file = filePath();
  SECRET_FILES.add(file, { of: name });
  return {
    [name]: secret().optional().describe(description),
    [`${name}_file`]: file
      .optional()
      .describe(`File to read ${name} from, instead of setting it directly. It is reread when it changes.`),
  } as unknown as SecretKeys<Name>;
}

function readUrl(value: string | undefined, protocols: readonly string[]): URL | undefined {
  if (typeof value !== 'string' || !URL.canParse(value)) return undefined;
  const parsed = new URL(value);
  return protocols.includes(parsed.protocol.slice(0, -1)) && parsed.host !== '' ? parsed : undefined;
}

function boundsText({ min, max }: Bounds): string {
  if (min !== undefined && max !== undefined) return `, from ${min} to ${max}`;
  if (min !== undefined) return `, at least ${min}`;
  return max === undefined ? '' : `, at most ${max}`;
}

function bounded<Input>(
  bounds: Bounds,
  read: (value: Input | undefined) => number | undefined,
  parse: (text: string) => number | undefined,
): (value: Input | undefined) => number | undefined {
  const [min, max] = [bounds.min, bounds.max].map((bound) => (bound === undefined ? undefined : parse(bound)));
  return (value) => {
    const number = read(value);
    if (number === undefined || number < (min ?? 0) || number > (max ?? Infinity)) return undefined;
    return number;
  };
}

/** Converts between the written and the compiled form of a value. */
interface Reader<Input, Output> {
  readonly name: string;
  readonly secret?: boolean;
  /** The text after "expected" in error messages, like `a duration such as 30s`. */
  readonly expected: string;
  /** Returns `undefined` for invalid input. The input is unvalidated and may have any type. */
  readonly read: (value: Input | undefined) => Output | undefined;
  readonly format: (value: Output) => string | number;
}

/** Builds a schema that compiles a value from the file, a flag or the environment. */
function compiledSchema<Input, Output>(reader: Reader<Input, Output>): z.ZodType<Output, Input> {
  const schema = z.custom<Input>().transform((value, context): Output => {
    const output = reader.read(value);
    if (output !== undefined) return output;
    context.issues.push({
      code: 'custom',
      message: reader.expected,
      input: value,
      params: { [EXPECTATION]: true },
    });
    return z.NEVER;
  });
  KINDS.add(schema, {
    name: reader.name,
    secret: reader.secret ?? false,
    format: (value) => reader.format(value as Output),
  });
  return schema;
}
