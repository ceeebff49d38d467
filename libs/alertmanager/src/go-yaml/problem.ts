import { type Position } from './node.ts';

/** An error or warning at a position in a file. It never contains a secret. */
export interface Problem extends Position {
  readonly message: string;
}
