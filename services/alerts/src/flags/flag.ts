import { failure, type Outcome, success } from '@tandem/alertmanager';
import { parseGoDuration } from '@tandem/go/time';

interface FlagText {
  readonly help: string;
  /** Shown in `--help-long` if there is no default. It defaults to the upper-case flag name. */
  readonly placeholder?: string;
  /** The reason why this Alertmanager flag has no effect in Tandem. */
  readonly ignored?: string;
}

export interface Flag<Value> extends FlagText {
  /** A switch takes no value and has a `--no-` form. A list may be repeated. */
  readonly kind: 'value' | 'list' | 'switch';
  /** The default as it is shown in `--help-long`. */
  readonly fallback: string | undefined;
  /** The values that the flag accepts, if they can be listed. */
  readonly choices?: readonly string[];
  /** The parsed default. */
  readonly initial: Value;
  /** Parses the arguments in command-line order. A switch receives `true` or `false`. */
  readonly read: (texts: readonly string[]) => Outcome<Value>;
}

export type FlagTable = Readonly<Record<string, Flag<unknown>>>;

export type FlagValues<Table extends FlagTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Flag<infer Value> ? Value : never;
};

const MS_NANOSECONDS = 1e6;
const HOURS: Readonly<Record<string, number>> = { d: 24, w: 168 };

export function text(fallback: string, about: FlagText): Flag<string> {
  return { ...about, kind: 'value', fallback, initial: fallback, read: (texts) => success(last(texts)) };
}

export function optionalText(about: FlagText): Flag<string | undefined> {
  return { ...about, kind: 'value', fallback: undefined, initial: undefined, read: (texts) => success(last(texts)) };
}

/** Defines a repeatable flag. Explicit values replace the default. */
export function texts(fallback: string | undefined, about: FlagText): Flag<readonly string[]> {
  const initial = fallback === undefined ? [] : [fallback];
  return { ...about, kind: 'list', fallback, initial, read: (args) => success(args) };
}

/** Defines a boolean flag, written `--name` or `--no-name`. */
export function toggle(about: FlagText): Flag<boolean> {
  return {
    ...about,
    kind: 'switch',
    fallback: undefined,
    initial: false,
    read: (args) => success(last(args) === 'true'),
  };
}

/** Defines a Go duration that also accepts days and weeks (`36h`, `5d`). The value is in ms. */
export function duration(fallback: string, initialMs: number, about: FlagText): Flag<number> {
  return { ...about, kind: 'value', fallback, initial: initialMs, read: (args) => parseDurationMs(last(args)) };
}

/** Defines an integer flag. Fractions are truncated. */
export function integer(fallback: number, about: FlagText): Flag<number> {
  const read = (args: readonly string[]): Outcome<number> => {
    const number = parseNumber(last(args));
    return number.ok ? success(Math.trunc(number.value)) : number;
  };
  return { ...about, kind: 'value', fallback: String(fallback), initial: fallback, read };
}

export function decimal(fallback: number, about: FlagText): Flag<number> {
  const read = (args: readonly string[]): Outcome<number> => parseNumber(last(args));
  return { ...about, kind: 'value', fallback: String(fallback), initial: fallback, read };
}

/** Defines a case-insensitive enum. `description` names it in error messages, such as `log level`. */
export function word<const Word extends string>(
  description: string,
  words: readonly [Word, ...Word[]],
  about: FlagText & { readonly fallback: Word },
): Flag<Word> {
  const read = (args: readonly string[]): Outcome<Word> => {
    const match = words.find((candidate) => candidate === last(args).toLowerCase());
    return match === undefined ? failure(`unrecognized ${description} ${last(args)}`) : success(match);
  };
  return { ...about, kind: 'value', choices: words, initial: about.fallback, read };
}

function last(args: readonly string[]): string {
  return args.at(-1) ?? '';
}

function parseDurationMs(input: string): Outcome<number> {
  const inHours = input.replaceAll(
    /(\d*\.?\d+)([dw])/gu,
    (_, amount: string, unit: string) => `${Number(amount) * (HOURS[unit] ?? 1)}h`,
  );
  const nanoseconds = parseGoDuration(inHours);
  return nanoseconds.ok ? success(nanoseconds.value / MS_NANOSECONDS) : nanoseconds;
}

function parseNumber(input: string): Outcome<number> {
  const isNumber = /^[-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/iu.test(input);
  return isNumber ? success(Number(input)) : failure(`strconv.ParseFloat: parsing "${input}": invalid syntax`);
}
