import type { ProblemList } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

/** An expected failure, not a bug. A command ends with its message and exit code, and the console shows the message. */
export class CommandExit extends Error implements ProblemList {
  override readonly name: string = 'CommandExit';
  readonly listsProblems = true;
  readonly exitCode: number;

  /** The command line or the configuration is invalid. */
  static usage(message: string): CommandExit {
    return new CommandExit(EXIT_CODES.usage, message);
  }

  /** The request is valid, but cannot be carried out. */
  static failed(message: string): CommandExit {
    return new CommandExit(EXIT_CODES.failed, message);
  }

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}
