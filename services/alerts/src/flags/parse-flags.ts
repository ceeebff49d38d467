import { failure, type Outcome, success } from '@tandem/alertmanager';

import type { Flag, FlagTable, FlagValues } from './flag.ts';

export interface ParsedFlags<Table extends FlagTable> {
  readonly values: FlagValues<Table>;
  /** Names of the flags that were given. */
  readonly given: ReadonlySet<string>;
  /** The prefixed flags with the prefix removed, such as `--stream.driver=kafka`. */
  readonly prefixed: readonly string[];
}

type Question = 'help' | 'help-long' | 'version';

/** Like in kingpin, `help` and `version` take precedence over invalid values but not over unknown flags. */
export type FlagsOutcome<Table extends FlagTable> =
  | { readonly kind: 'parsed'; readonly flags: ParsedFlags<Table> }
  | { readonly kind: Question }
  /** The error is one short line, such as `unknown long flag '--x'`. */
  | { readonly kind: 'refused'; readonly error: string };

interface FlagSyntax<Table extends FlagTable> {
  readonly flags: Table;
  /** Flags with this prefix (`tandem.`) are passed through unparsed. */
  readonly prefix: string;
  /** Returns whether a prefixed flag is boolean, or undefined if the flag does not exist. */
  readonly isPrefixedSwitch: (name: string) => boolean | undefined;
}

/**
 * Parses flags like kingpin, the parser used by Prometheus and Alertmanager. It accepts `--name value` (unless the
 * value looks like a flag), `--name=value`, `--name` and `--no-name` for switches, and `-h`. `--` ends the flags.
 */
export function parseFlags<Table extends FlagTable>(
  argv: readonly string[],
  syntax: FlagSyntax<Table>,
): FlagsOutcome<Table> {
  const reader = new FlagsReader(argv, syntax);
  const error = reader.read();
  if (error !== undefined) return { kind: 'refused', error };
  if (reader.asked !== undefined) return { kind: reader.asked };
  const values = parseValues(syntax.flags, reader.texts);
  if (!values.ok) return { kind: 'refused', error: values.error };
  const given = new Set(reader.texts.keys());
  return { kind: 'parsed', flags: { values: values.value, given, prefixed: reader.prefixed } };
}

const INFO_FLAGS: ReadonlyMap<string, Question> = new Map([
  ['help', 'help'],
  ['no-help', 'help'],
  ['help-long', 'help-long'],
  ['version', 'version'],
  ['no-version', 'version'],
]);

class FlagsReader {
  readonly texts = new Map<string, string[]>();
  readonly prefixed: string[] = [];
  asked: Question | undefined;
  readonly #remaining: string[];
  readonly #syntax: FlagSyntax<FlagTable>;

  constructor(argv: readonly string[], syntax: FlagSyntax<FlagTable>) {
    this.#remaining = [...argv];
    this.#syntax = syntax;
  }

  /** Returns the first error, if any. */
  read(): string | undefined {
    for (let argument = this.#remaining.shift(); argument !== undefined; argument = this.#remaining.shift()) {
      const error = this.#argument(argument);
      if (error !== undefined) return error;
    }
    return undefined;
  }

  #argument(argument: string): string | undefined {
    if (argument === '--') return this.#remaining.length === 0 ? undefined : `unexpected ${this.#remaining[0] ?? ''}`;
    if (argument.startsWith('--')) return this.#long(argument.slice(2));
    if (argument === '-h') this.asked = 'help';
    else if (argument.length > 1 && argument.startsWith('-')) {
      const letter = argument.startsWith('-h') ? argument.slice(2, 3) : argument.slice(1, 2);
      return `unknown short flag '-${letter}'`;
    } else return `unexpected ${argument}`;
    return undefined;
  }

  #long(argument: string): string | undefined {
    const mark = argument.indexOf('=');
    const name = mark === -1 ? argument : argument.slice(0, mark);
    const inline = mark === -1 ? undefined : argument.slice(mark + 1);
    const asked = INFO_FLAGS.get(name);
    if (asked !== undefined) {
      this.asked ??= asked;
      return unexpected(inline);
    }
    const flag = this.#flag(name);
    if (flag !== undefined) return flag.kind === 'switch' ? this.#switch(name, inline) : this.#valued(name, inline);
    const negated = name.startsWith('no-') ? this.#flag(name.slice('no-'.length)) : undefined;
    if (negated?.kind === 'switch') return this.#switch(name, inline);
    return this.#parsePrefixed(name, inline);
  }

  #flag(name: string): Flag<unknown> | undefined {
    const { flags } = this.#syntax;
    return Object.hasOwn(flags, name) ? flags[name] : undefined;
  }

  #switch(rawName: string, inline: string | undefined): string | undefined {
    const off = this.#flag(rawName) === undefined;
    const name = off ? rawName.slice('no-'.length) : rawName;
    return unexpected(inline) ?? this.#addValue(name, off ? 'false' : 'true');
  }

  #valued(name: string, inline: string | undefined): string | undefined {
    const value = inline ?? this.#value();
    return value === undefined ? `expected argument for flag '--${name}'` : this.#addValue(name, value);
  }

  #addValue(name: string, value: string): string | undefined {
    const values = this.texts.get(name);
    if (values === undefined) this.texts.set(name, [value]);
    else if (this.#flag(name)?.kind !== 'list') return `flag '${name}' cannot be repeated`;
    else values.push(value);
    return undefined;
  }

  /** Consumes the next argument unless it is a flag. */
  #value(): string | undefined {
    const [next] = this.#remaining;
    if (next === undefined || (next.startsWith('-') && next !== '-')) return undefined;
    return this.#remaining.shift();
  }

  #parsePrefixed(name: string, inline: string | undefined): string | undefined {
    const prefixed = this.#findPrefixed(name);
    if (prefixed === undefined) return `unknown long flag '--${name}'`;
    const value = inline ?? (prefixed.isSwitch ? undefined : this.#value());
    if (value === undefined && !prefixed.isSwitch) return `expected argument for flag '--${name}'`;
    this.prefixed.push(value === undefined ? prefixed.flag : `${prefixed.flag}=${value}`);
    return undefined;
  }

  /** Looks up a prefixed flag and strips the prefix. */
  #findPrefixed(name: string): { readonly flag: string; readonly isSwitch: boolean } | undefined {
    const { prefix, isPrefixedSwitch } = this.#syntax;
    const negation = name.startsWith(`no-${prefix}`) ? 'no-' : '';
    const bare = name.slice(negation.length);
    if (!bare.startsWith(prefix)) return undefined;
    const key = bare.slice(prefix.length);
    const isSwitch = isPrefixedSwitch(key);
    if (isSwitch === undefined || (!isSwitch && negation !== '')) return undefined;
    return { flag: `--${negation}${key}`, isSwitch };
  }
}

function unexpected(inline: string | undefined): string | undefined {
  return inline === undefined ? undefined : `unexpected ${inline}`;
}

function parseValues<Table extends FlagTable>(
  flags: Table,
  texts: ReadonlyMap<string, readonly string[]>,
): Outcome<FlagValues<Table>> {
  const values: [string, unknown][] = [];
  for (const [name, flag] of Object.entries(flags)) {
    const args = texts.get(name);
    const value = args === undefined ? success(flag.initial) : flag.read(args);
    if (!value.ok) return failure(value.error);
    values.push([name, value.value]);
  }
  // The cast is safe because every value was parsed by its own flag.
  return success(Object.fromEntries(values) as FlagValues<Table>);
}
