import { type z } from 'zod';

import { type ConfigProblem } from './problem.ts';
import { type Secret } from './secret.ts';

/** Makes a type read-only recursively, except for secrets and URLs. */
export type DeepReadonly<Value> = Value extends Secret | URL | string | number | boolean | null | undefined
  ? Value
  : Value extends readonly (infer Item)[]
    ? readonly DeepReadonly<Item>[]
    : { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };

/** The compiled configuration of a schema. */
export type ConfigOf<Schema extends z.ZodType> = DeepReadonly<z.output<Schema>>;

/** The order of precedence is flags, environment, file, defaults. */
export interface ConfigSources {
  /** The file to read when neither `--config.file` nor `TANDEM_CONFIG_FILE` names one. */
  readonly file?: string;
  /** Replaces the file's content. `file` then only names it in messages. */
  readonly text?: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The flags, without program and command: `['--web.listen-address=:9460']`. */
  readonly argv: readonly string[];
  /** Reads a text file. Defaults to reading from disk. */
  readonly readFile?: (path: string) => string;
}

/** A valid configuration, or all of its problems. */
export type ConfigOutcome<Config> =
  | {
      readonly ok: true;
      readonly config: Config;
      readonly file: string | undefined;
      readonly warnings: readonly ConfigProblem[];
    }
  | { readonly ok: false; readonly problems: readonly ConfigProblem[] };
