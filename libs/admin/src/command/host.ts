import type { RepartitionedLog } from '@tandem/log';

import type { Report } from '../terminal/output.ts';

/** A command only reads the log unless it asks for more. */
export type CommandAccess = 'read' | 'write';

export interface Operands {
  readonly operands: readonly string[];
  /** The remaining arguments, which are configuration flags. */
  readonly argv: readonly string[];
}

export interface OperandSpec {
  /** The name and usage example appear in the error for a missing operand. */
  readonly name: string;
  readonly usage: string;
}

/** What the `tandem` command does for the commands of a package, because it alone knows all keys and drivers. */
export interface Host<Config> {
  /** Extracts the operands, which may appear anywhere among the flags. @throws {CommandExit} 2 if one is missing */
  takeOperands(args: readonly string[], expected: readonly OperandSpec[]): Operands;
  /** Extracts any number of operands. */
  takeAllOperands(args: readonly string[]): Operands;
  /**
   * Loads the configuration in a file. One that was not asked for must not keep a command from working, so without a
   * file the defaults stand in for an invalid `tandem.yaml`.
   */
  configOrDefaults(file: string | undefined, warn: (problems: string) => void): Config;
  /**
   * Runs `work` on the log that the flags configure, then closes the log.
   *
   * @throws {CommandExit} 2 if the configuration is invalid
   * @throws {LogError} `misconfigured` if the log does not exist, `unavailable` if it is unreachable
   */
  withLog<T>(
    argv: readonly string[],
    work: (log: RepartitionedLog, config: Config) => Promise<T>,
    access?: CommandAccess,
  ): Promise<T>;
  /** Prints what `work` finds in the log, and returns the exit code 0. */
  report(argv: readonly string[], work: (log: RepartitionedLog, config: Config) => Promise<Report>): Promise<number>;
}
