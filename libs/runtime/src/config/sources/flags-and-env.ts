import { ENV_DEFAULT_LISTEN_HOST } from '../address.ts';
import { ENV_PREFIX, type Settable } from '../config-key.ts';
import { type ConfigProblem, suggestion } from '../problem.ts';

/** The unparsed value that a flag or an environment variable assigns to a key. */
export interface Assignment {
  readonly path: readonly string[];
  readonly text: string;
  /** The flag's or the variable's name. */
  readonly where: string;
}

interface Assignments {
  readonly assignments: readonly Assignment[];
  readonly problems: readonly ConfigProblem[];
}

const FLAG_CONFIG_FILE = '--config.file';

export interface Flags extends Assignments {
  /** The value of `--config.file`. */
  readonly file: string | undefined;
}

/** Reads `--key=value` and `--key value`, plus `--key` and `--no-key` for booleans. A list flag may be repeated. */
export function readFlags(keys: readonly Settable[], argv: readonly string[]): Flags {
  const reader = new FlagReader(keys);
  reader.read(argv);
  return reader;
}

class FlagReader implements Flags {
  readonly assignments: Assignment[] = [];
  readonly problems: ConfigProblem[] = [];
  file: string | undefined;
  readonly #keys: ReadonlyMap<string, Settable>;
  readonly #seen = new Map<string, number>();

  constructor(keys: readonly Settable[]) {
    this.#keys = new Map(keys.map((key) => [key.flag, key]));
  }

  read(argv: readonly string[]): void {
    for (let index = 0; index < argv.length; index++) {
      const argument = argv[index] ?? '';
      const [, flag = argument, inline] = /^(--?[^=]*)(?:=(.*))?$/su.exec(argument) ?? [];
      if (this.#readBoolean(flag, inline)) continue;
      if (!this.#isKnown(flag)) continue;
      const next = argv[index + 1];
      if (inline !== undefined) this.#assign(flag, inline);
      else if (next !== undefined && !next.startsWith('--')) {
        this.#assign(flag, next);
        index++;
      } else {
        this.problems.push({ where: flag, message: `a value is missing: ${flag}=…` });
        // What follows may be a password that begins with two dashes, so it is not reported as an unknown flag.
        if (!this.#keys.has(next?.split('=')[0] ?? '')) index++;
      }
    }
  }

  /** Handles a boolean flag without a value. Returns false for any other flag. */
  #readBoolean(flag: string, inline: string | undefined): boolean {
    if (inline !== undefined) return false;
    const positive = this.#keys.get(flag);
    if (positive?.boolean === true) {
      this.#assign(flag, 'true');
      return true;
    }
    const negative = flag.startsWith('--no-') ? this.#keys.get(`--${flag.slice('--no-'.length)}`) : undefined;
    if (negative?.boolean !== true) return false;
    this.#assign(negative.flag, 'false');
    return true;
  }

  #isKnown(flag: string): boolean {
    if (flag === FLAG_CONFIG_FILE || this.#keys.has(flag)) return true;
    const problem = flag.startsWith('-') ? 'unknown flag' : 'unexpected argument';
    this.problems.push({
      where: flag,
      message: `${problem}${suggestion(flag, [...this.#keys.keys(), FLAG_CONFIG_FILE])}`,
    });
    return false;
  }

  #assign(flag: string, text: string): void {
    const key = this.#keys.get(flag);
    const previousIndex = this.#seen.get(flag);
    if (previousIndex !== undefined && key?.list !== true) {
      this.problems.push({ where: flag, message: 'given more than once' });
    } else if (key === undefined) {
      this.#seen.set(flag, 0);
      this.file = text;
    } else if (previousIndex === undefined) {
      this.#seen.set(flag, this.assignments.push({ path: key.path, text, where: flag }) - 1);
    } else {
      const earlier = this.assignments[previousIndex];
      this.assignments[previousIndex] = { path: key.path, text: `${earlier?.text ?? ''},${text}`, where: flag };
    }
  }
}

export const ENV_CONFIG_FILE = `${ENV_PREFIX}CONFIG_FILE`;

/** Tandem reads these variables too, but they set no key. */
const OTHER_VARIABLES: ReadonlySet<string> = new Set([ENV_CONFIG_FILE, ENV_DEFAULT_LISTEN_HOST]);

/**
 * Reads the `TANDEM_` variables. An empty variable counts as unset, because Compose files produce those for omitted
 * values. Unknown variables are only warnings, because Kubernetes injects its own for a service named "tandem"
 * (`TANDEM_SERVICE_HOST`, `TANDEM_PORT_9460_TCP`).
 */
export function readEnv(keys: readonly Settable[], env: Readonly<Record<string, string | undefined>>): Assignments {
  const byName = new Map(keys.map((key) => [key.env, key]));
  const assignments: Assignment[] = [];
  const problems: ConfigProblem[] = [];
  for (const [name, text] of Object.entries(env)) {
    if (text === undefined || text === '' || !name.startsWith(ENV_PREFIX) || OTHER_VARIABLES.has(name)) continue;
    const key = byName.get(name);
    if (key !== undefined) assignments.push({ path: key.path, text, where: name });
    else if (!isFromKubernetes(name)) {
      problems.push({ where: name, message: `unknown environment variable${suggestion(name, byName.keys())}` });
    }
  }
  return { assignments, problems };
}

/** Recognises the variables that Kubernetes injects for a service named "tandem" or "tandem-…". */
function isFromKubernetes(name: string): boolean {
  return /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP)(?:_(?:ADDR|PORT|PROTO))?)?)$/u.test(name);
}
