import { type ConfigProblem } from './problem.ts';

/** The unparsed value that a flag or an environment variable assigns to a key. */
export interface Assignment {
  readonly path: readonly string[];
  readonly text: string;
  /** The flag's or the variable's name. */
  readonly where: string;
}

export interface Assignments {
  readonly assignments: readonly Assignment[];
  readonly problems: readonly ConfigProblem[];
}
