// Compares what an expression gives on windows that lack their oldest samples with what it would give on whole ones.
import {
  type Aggregation,
  type BinaryOperation,
  type Call,
  type Expression,
  isComparison,
  type Selector,
  typeOf,
} from '@tandem/promql/syntax';

/**
 * Each time is the evaluation (Unix ms) from which a statement holds, or −∞ if it always does.
 *
 * Say that the samples of `increase(x[1h]) > 5` begin at 12:00. The missing ones could only add to the increase, so a
 * result at 12:10 is sure to be one, and its value is not too high. That none is missing holds only from 13:00 on.
 */
export interface Certainty {
  /** Each of its results would also be one if the windows lacked no samples. */
  readonly sureMs: number;
  /** Whole windows would give no further results. */
  readonly allMs: number;
  /** No value is above the true one. */
  readonly lowMs: number;
  /** No value is below the true one. */
  readonly highMs: number;
  readonly isNonNegative: boolean;
}

/** What is known of a selector. */
export interface Selected {
  /** The evaluation from which its window lacks no sample. */
  readonly wholeMs: number;
  /** The samples may themselves be results of rules. */
  readonly samples: Certainty;
}

type Lookup = (selector: Selector) => Selected;

const ALWAYS = -Infinity;
export const EXACT: Certainty = { sureMs: ALWAYS, allMs: ALWAYS, lowMs: ALWAYS, highMs: ALWAYS, isNonNegative: false };

/** Older samples in the window can only raise these, and they are never negative. */
const COUNTING = /^(?:rate|increase|changes|resets|count_over_time)$/u;
/** These read only the newest samples of their window. */
const NEWEST = /^(?:irate|idelta|present_over_time)$/u;
/** These rise with their first argument. */
const RISING = /^(?:label_\w+|sort\w*|vector|ceil|floor|round|sqrt|exp|ln|log\d+|clamp\w*)$/u;

const { max } = Math;

/** Returns the evaluation from which an expression gives exactly what whole windows would. */
export function exactFrom({ sureMs, allMs, lowMs, highMs }: Certainty): number {
  return max(sureMs, allMs, lowMs, highMs);
}

/** Returns what holds for the results of all of several expressions, some time later. */
export function weakest(all: readonly Certainty[], laterMs = 0): Certainty {
  const latest = (time: (each: Certainty) => number): number => max(...all.map(time)) + laterMs;
  return {
    sureMs: latest(({ sureMs }) => sureMs),
    allMs: latest(({ allMs }) => allMs),
    lowMs: latest(({ lowMs }) => lowMs),
    highMs: latest(({ highMs }) => highMs),
    isNonNegative: all.length > 0 && all.every(({ isNonNegative }) => isNonNegative),
  };
}

export function certaintyOf(expression: Expression, lookup: Lookup): Certainty {
  if (expression.kind === 'number') return { ...EXACT, isNonNegative: expression.value >= 0 };
  if (expression.kind === 'call') return ofCall(expression, lookup);
  if (expression.kind === 'aggregation') return ofAggregation(expression, lookup);
  if (expression.kind === 'binary') return ofBinary(expression, lookup);
  if (expression.kind === 'negation') return negated(certaintyOf(expression.body, lookup));
  if (expression.kind !== 'selector') return EXACT;
  const { wholeMs, samples } = lookup(expression);
  return { ...samples, allMs: max(samples.allMs, wholeMs) };
}

function negated(of: Certainty): Certainty {
  return { ...of, lowMs: of.highMs, highMs: of.lowMs, isNonNegative: false };
}

/** Keeps what is known of which results there are, and knows their values only from a time on. */
function valuesFrom(of: Certainty, timeMs: number, isNonNegative = false): Certainty {
  return { ...of, lowMs: timeMs, highMs: timeMs, isNonNegative };
}

function ofCall({ name, args }: Call, lookup: Lookup): Certainty {
  const all = args.map((argument) => certaintyOf(argument, lookup));
  const joint = weakest(all);
  const { sureMs, allMs, lowMs, highMs } = joint;
  const exactMs = exactFrom(joint);
  const [first] = args;
  if (name.startsWith('absent')) return { ...EXACT, sureMs: allMs, allMs: sureMs, isNonNegative: true };
  if (name === 'scalar') return valuesFrom(EXACT, exactMs);
  if (name === 'last_over_time') return joint;
  if (name === 'max_over_time') return { ...joint, lowMs: max(lowMs, sureMs), highMs: max(highMs, allMs) };
  if (name === 'min_over_time') return { ...joint, lowMs: max(lowMs, allMs), highMs: max(highMs, sureMs) };
  if (name === 'sum_over_time') return summed(joint);
  if (first?.kind === 'selector' && (COUNTING.test(name) || NEWEST.test(name))) {
    const samplesMs = exactFrom(lookup(first).samples);
    if (NEWEST.test(name)) return valuesFrom(joint, samplesMs);
    return { ...joint, lowMs: samplesMs, highMs: exactMs, isNonNegative: true };
  }
  if (RISING.test(name) && exactFrom(weakest(all.slice(1))) === ALWAYS) return { ...joint, isNonNegative: false };
  return valuesFrom(joint, exactMs);
}

/** A missing term makes a sum too low, unless it may be negative. */
function summed(of: Certainty): Certainty {
  const { sureMs, allMs, lowMs, highMs, isNonNegative } = of;
  const eitherMs = isNonNegative ? ALWAYS : max(sureMs, allMs);
  return { ...of, lowMs: max(lowMs, sureMs, eitherMs), highMs: max(highMs, allMs, eitherMs) };
}

function ofAggregation({ operator, parameter, body }: Aggregation, lookup: Lookup): Certainty {
  const of = certaintyOf(body, lookup);
  const { sureMs, allMs, lowMs, highMs } = of;
  if (operator === 'sum') return summed(of);
  if (operator === 'count') return { ...of, lowMs: sureMs, highMs: allMs, isNonNegative: true };
  if (operator === 'group') return valuesFrom(of, ALWAYS, true);
  if (operator === 'max') return { ...of, lowMs: max(lowMs, sureMs), highMs: max(highMs, allMs) };
  if (operator === 'min') return { ...of, lowMs: max(lowMs, allMs), highMs: max(highMs, sureMs) };
  const exactMs = max(exactFrom(of), parameter === undefined ? ALWAYS : exactFrom(certaintyOf(parameter, lookup)));
  return valuesFrom({ ...of, sureMs: exactMs, allMs: exactMs }, exactMs);
}

function ofBinary(operation: BinaryOperation, lookup: Lookup): Certainty {
  const { operator } = operation;
  const left = certaintyOf(operation.left, lookup);
  const right = certaintyOf(operation.right, lookup);
  const both = weakest([left, right]);
  if (isComparison(operator)) return compared(operation, left, right);
  if (operator === 'and') return { ...left, sureMs: both.sureMs, allMs: both.allMs };
  if (operator === 'unless')
    return { ...left, sureMs: max(left.sureMs, right.allMs), allMs: max(left.allMs, right.sureMs) };
  if (operator === 'or') {
    const sideMs = max(left.sureMs, left.allMs);
    return { ...both, lowMs: max(both.lowMs, sideMs), highMs: max(both.highMs, sideMs) };
  }
  if (operator === '+') return both;
  if (operator === '-') return weakest([left, negated(right)]);
  const unsigned = (of: Certainty): Certainty => valuesFrom(of, max(of.lowMs, of.highMs));
  if (operator !== '*' && operator !== '/') return unsigned(both);
  // A product rises with one factor if the other is not negative.
  const factor = operator === '*' ? right : negated(right);
  const factors = [right.isNonNegative ? left : unsigned(left), left.isNonNegative ? factor : unsigned(factor)];
  return { ...weakest(factors), isNonNegative: both.isNonNegative };
}

function compared(operation: BinaryOperation, left: Certainty, right: Certainty): Certainty {
  const isAboveZero = left.isNonNegative && operation.right.kind === 'number' && operation.right.value === 0;
  const operator = operation.operator === '!=' && isAboveZero ? '>' : operation.operator;
  const { sureMs, allMs, lowMs, highMs } = weakest([left, negated(right)]);
  // From these times on, a comparison that is true here is really true, and one that is false is really false.
  const trueMs = max(operator.startsWith('<') ? ALWAYS : lowMs, operator.startsWith('>') ? ALWAYS : highMs);
  const falseMs = max(operator.startsWith('>') ? ALWAYS : lowMs, operator.startsWith('<') ? ALWAYS : highMs);
  if (operation.bool) return { sureMs, allMs, lowMs: trueMs, highMs: falseMs, isNonNegative: true };
  const kept = typeOf(operation.left) === 'scalar' ? right : left;
  return { ...kept, sureMs: max(sureMs, trueMs), allMs: max(allMs, falseMs) };
}
