// Reads ranges, steps and offsets, which may be computed: `[2m * 2]`, `offset (1h + 30m)`.
import { type BinaryOperator, precedenceOf, SIGN_PRECEDENCE } from './expression.ts';
import { fail } from './problem.ts';
import type { Tokens } from './tokens.ts';

interface Duration {
  readonly seconds: number;
  /** Prometheus checks a literal when it parses it, and a computed duration only when it evaluates the rule. */
  readonly isLiteral: boolean;
}

/** Go counts nanoseconds in 64 bits. */
const MAX_SECONDS = 2 ** 63 / 1e9;

const ARITHMETIC: Partial<Record<BinaryOperator, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => (right === 0 ? NaN : left / right),
  '%': (left, right) => left % right,
  '^': (left, right) => left ** right,
};

/** Reads a range or a step, in ms. A computed one may be NaN, zero or negative. */
export function readRange(tokens: Tokens): number {
  const { from } = tokens.next;
  const duration = readChain(tokens, 0);
  if (duration.isLiteral && duration.seconds <= 0) fail('duration must be greater than 0', { from, to: tokens.end });
  return toMs(duration);
}

/** Reads an offset, in ms. In `x offset 5m * 2`, the product is that of the series. A computed one may be NaN. */
export function readOffset(tokens: Tokens): number {
  if (tokens.keyword === '(') return toMs(readChain(tokens, 0));
  const sign = tokens.accept('+', '-');
  return toMs(withSign(sign, readOperand(tokens)));
}

function toMs({ seconds, isLiteral }: Duration): number {
  if (isLiteral) return Math.trunc(Math.round(seconds * 1e9) / 1e6);
  return Math.abs(seconds) > MAX_SECONDS ? NaN : Math.trunc(seconds * 1000);
}

function readChain(tokens: Tokens, minPrecedence: number): Duration {
  let left = readOperand(tokens);
  for (;;) {
    const operator = tokens.next.kind === 'symbol' ? (tokens.keyword as BinaryOperator) : 'or';
    const calculate = ARITHMETIC[operator];
    if (calculate === undefined || precedenceOf(operator) < minPrecedence) return left;
    const token = tokens.take();
    const right = readChain(tokens, precedenceOf(operator) + Number(operator !== '^'));
    if (right.isLiteral && right.seconds === 0 && (operator === '/' || operator === '%')) {
      fail(`${operator === '/' ? 'division' : 'modulo'} by zero`, token);
    }
    left = { seconds: calculate(left.seconds, right.seconds), isLiteral: false };
  }
}

function readOperand(tokens: Tokens): Duration {
  const sign = tokens.accept('+', '-');
  if (sign !== undefined) return withSign(sign, readChain(tokens, SIGN_PRECEDENCE + 1));
  const name = tokens.accept('step', 'range', 'min_of', 'max_of');
  if (name === undefined && tokens.keyword !== '(') return readLiteral(tokens);
  tokens.expect('(');
  // A rule is an instant query, whose step and range are 0.
  let seconds = name === 'step' || name === 'range' ? 0 : readChain(tokens, 0).seconds;
  if (name === 'min_of' || name === 'max_of') {
    tokens.expect(',');
    seconds = Math[name === 'min_of' ? 'min' : 'max'](seconds, readChain(tokens, 0).seconds);
  }
  tokens.expect(')');
  return { seconds, isLiteral: false };
}

function readLiteral(tokens: Tokens): Duration {
  const token = tokens.next;
  const seconds = tokens.number();
  return seconds > MAX_SECONDS ? fail('duration out of range', token) : { seconds, isLiteral: true };
}

function withSign(sign: string | undefined, duration: Duration): Duration {
  return sign === '-' ? { ...duration, seconds: 0 - duration.seconds } : duration;
}
