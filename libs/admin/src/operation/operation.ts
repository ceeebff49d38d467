import type { RepartitionedLog } from '@tandem/log';

import type { ReadOnlyLog } from '../context.ts';
import type { Arguments, Parameters } from './parameters.ts';

/** What an operation has found or done. */
export interface Answer {
  /** What `--json` prints, and the route returns. */
  readonly result: unknown;
  /** What a terminal shows. */
  readonly text: string;
  /** What the answer lacks, or why it failed. A command prints them to standard error. */
  readonly notes?: readonly string[];
  /** Tells people that nothing was found. An empty result says that by itself. */
  readonly nothing?: string | undefined;
  /** Anything but 0 makes the route answer 409. */
  readonly exitCode?: number;
}

/** The installation that an operation inspects or steers. */
export interface Site<Config, Log = ReadOnlyLog> {
  readonly log: Log;
  readonly config: Config;
  /** Who asks, as in `ann@host`. */
  readonly by: string;
}

/** A command only reads the log unless it asks for more. */
export type CommandAccess = 'read' | 'write';

/** What `tandem` does for a local operation, because it alone knows all keys and drivers. */
export interface Host<Config> {
  readonly version: string;
  /** The flags of the configuration that the command line has. */
  readonly argv: readonly string[];
  /** @throws {CommandExit} 2 if it is invalid */
  config(): Config;
  /**
   * Loads the configuration in a file. One that was not asked for must not keep a command from working, so without a
   * file the defaults stand in for an invalid `tandem.yaml`.
   */
  configOrDefaults(file: string | undefined, warn: (problems: string) => void): Config;
  /**
   * Runs `work` on the configured log, then closes the log.
   *
   * @throws {CommandExit} 2 if the configuration is invalid
   * @throws {LogError} `misconfigured` if the log does not exist, `unavailable` if it is unreachable
   */
  withLog<T>(work: (site: Site<Config, RepartitionedLog>) => Promise<T>, access?: CommandAccess): Promise<T>;
}

/** A command that only holds others, such as `ha`. */
export interface Group {
  readonly name: string;
  readonly summary: string;
}

/** Several packages have operations in this group. */
export const CHECK: Group = { name: 'check', summary: 'check files before they are used' };

interface Description<Declared> {
  readonly group?: Group;
  readonly name: string;
  readonly summary: string;
  /** Takes the place of a long summary in the list of commands. */
  readonly shortSummary?: string;
  /** Whole command lines. The help begins with them. */
  readonly examples: readonly [string, ...string[]];
  /** The paragraph that ends the help. */
  readonly note?: string;
  readonly parameters: Declared;
}

/** It has a route, and the console's users may call it if they may read, or steer. */
interface Served<Role, Args, Place> {
  readonly role: Role;
  /** The help of `--json`. */
  readonly json?: string;
  readonly load: () => Promise<(args: Args, site: Place) => Promise<Answer>>;
}

/** It has no route, because it needs the user's files, runs for long, or would keep a server from its work. */
interface Local<Args, OwnHost> {
  readonly role: 'local';
  /** The help of `--json`, if it has that flag. */
  readonly json?: string;
  /** Whether it accepts the keys of the configuration as flags. */
  readonly isConfigured?: boolean;
  /** An operation that prints by itself returns its exit code. */
  readonly load: () => Promise<(args: Args, host: OwnHost) => Answer | number | Promise<Answer | number>>;
}

type Implementation<Args, LocalArgs, Config, OwnHost> =
  | Served<'read', Args, Site<Config>>
  | Served<'steer', Args, Site<Config, RepartitionedLog>>
  | Local<LocalArgs, OwnHost>;

/** The arguments of a local operation also say whether it is to print JSON. */
export type LocalArguments<Declared extends Parameters> = Arguments<Declared> & { readonly json: boolean };

/**
 * The one definition from which a command, its help, completion, `--json`, route and reference come. `load` imports the
 * implementation, so that a command loads only its own.
 */
export type Operation<Config = unknown, OwnHost = Host<Config>> = Description<Parameters> &
  Implementation<never, never, Config, OwnHost>;

/** Has the compiler check that the implementation takes what the parameters give. */
export function operation<Declared extends Parameters, Config, OwnHost>(
  definition: Description<Declared> &
    Implementation<NoInfer<Arguments<Declared>>, NoInfer<LocalArguments<Declared>>, NoInfer<Config>, NoInfer<OwnHost>>,
): Operation<Config, OwnHost> {
  return definition;
}

export const OPERATIONS_PATH = '/api/v1/console/operations';

/** Returns the last part of an operation's route, such as `ha-list`. */
export function routeName({ group, name }: Pick<Operation, 'group' | 'name'>): string {
  return group === undefined ? name : `${group.name}-${name}`;
}
