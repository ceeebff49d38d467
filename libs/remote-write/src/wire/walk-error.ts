import { failure, type Failure, type Problem, type ProblemCode } from '../problem.ts';

/** Aborts a walk at the first problem. {@link guard} keeps it from escaping this package. */
export class WalkError extends Error {
  override readonly name = 'WalkError';
  readonly problem: Problem;

  constructor(code: ProblemCode, message: string) {
    super(message);
    this.problem = { code, message };
  }
}

/** Runs a walk and converts a {@link WalkError} into a {@link Failure}. */
export function guard<T>(walk: () => T): T | Failure {
  try {
    return walk();
  } catch (error) {
    if (error instanceof WalkError) return failure(error.problem.code, error.problem.message);
    throw error;
  }
}

type Text = (a: number, b: number) => readonly [ProblemCode, string];

/** The fields that refer to symbols, in the order of `wasm/expansion.as`. */
const REFERRING = ['labels', 'exemplar labels', 'help texts and units'];

/** Messages, keyed by the numbers in `wasm/problem.as`. */
const TEXTS: Readonly<Record<number, Text>> = {
  1: (a) => ['malformed', `field number 0 at byte ${a}`],
  2: (a, b) => ['malformed', `length ${b} at byte ${a} exceeds its message`],
  3: (a, b) => ['malformed', `wire type ${b} at byte ${a}`],
  4: (a) => ['malformed', `a field runs past the end of its message at byte ${a}`],
  5: (a) => ['malformed', `more than 32 bits at byte ${a}`],
  6: (a) => ['malformed', `a varint of more than 64 bits at byte ${a}`],
  7: (a) => ['malformed', `a varint of more than ten bytes at byte ${a}`],
  8: () => ['invalid-timestamp', 'a timestamp is beyond 2^52 ms'],
  9: (a) => ['invalid-utf8', `text that is not UTF-8 at byte ${a}`],
  10: () => ['invalid-symbols', 'symbol 0 is not the empty string'],
  11: (a, b) => ['invalid-symbols', `reference ${a >>> 0} into a table of ${b} symbols`],
  12: (a) => ['invalid-labels', `an odd number of label references at byte ${a}`],
  13: (a) => ['invalid-labels', `an odd number of label references of an exemplar at byte ${a}`],
  14: () => ['too-large', 'the distinct labels of the request exceed 128 MiB'],
  15: () => ['too-large', 'the request has millions of metadata entries, exemplar labels, spans or unknown fields'],
  16: (a, b) => [
    'too-large',
    `the series hold more than ${b} MiB with their symbols written out, mostly in ${REFERRING[a]}: send smaller batches`,
  ],
};

/** `a` and `b` are the arguments that the module stored with the problem number. */
export function problemOf(number: number, a: number, b: number): WalkError {
  const text = TEXTS[number];
  if (text === undefined) throw new RangeError(`unknown problem number ${number}`);
  return new WalkError(...text(a, b));
}
