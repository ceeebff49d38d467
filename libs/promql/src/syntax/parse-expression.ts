import { checkTypes } from './check-types.ts';
import { readOffset, readRange } from './durations.ts';
import {
  type Aggregation,
  BINARY_OPERATORS,
  childrenOf,
  type Expression,
  type Grouping,
  type Matching,
  precedenceOf,
  type Selector,
  SIGN_PRECEDENCE,
  type Span,
  type Subquery,
} from './expression.ts';
import { fail, MAX_DEPTH, type PromqlResult, resultOf, TOO_DEEP } from './problem.ts';
import { readName, readSelector } from './selector.ts';
import { AGGREGATIONS } from './signatures.ts';
import { type Token, Tokens } from './tokens.ts';

const WHOLE: Span = { from: 0, to: 0 };

/**
 * Parses and type-checks an expression like Prometheus 3.17 with all its feature flags. `experimentalFeatureOf` tells
 * which parts need one.
 */
export function parseExpression(text: string): PromqlResult<Expression> {
  return resultOf(() => {
    const tokens = new Tokens(text);
    if (tokens.next.kind === 'end') fail('no expression found in input', WHOLE);
    const expression = atEnd(tokens, readChain(tokens, 0, 0));
    if (depthOf(expression) > MAX_DEPTH) fail(TOO_DEEP, WHOLE);
    checkTypes(expression);
    return expression;
  });
}

/** Parses an instant selector for `match[]`. Unlike in a query, `{}` and `{a=""}` are valid. */
export function parseSelector(text: string): PromqlResult<Selector> {
  return resultOf(() => {
    const tokens = new Tokens(text);
    return atEnd(tokens, readSelector(tokens, readName(tokens)));
  });
}

function atEnd<Read>(tokens: Tokens, read: Read): Read {
  return tokens.next.kind === 'end' ? read : tokens.unexpected();
}

function depthOf(expression: Expression): number {
  return 1 + childrenOf(expression).reduce((deepest, child) => Math.max(deepest, depthOf(child)), 0);
}

/**
 * Reads operands and the operators whose precedence is at least `minPrecedence`. A span includes the parentheses of the
 * operands but not its own. Stored ids are derived from the text of spans, so that must not change.
 */
function readChain(tokens: Tokens, minPrecedence: number, depth: number): Expression {
  if (depth > MAX_DEPTH) fail(TOO_DEEP, WHOLE);
  const { from } = tokens.next;
  let left = readOperand(tokens, depth + 1);
  for (;;) {
    const operator = BINARY_OPERATORS.find((one) => one === tokens.keyword);
    if (operator === undefined || precedenceOf(operator) < minPrecedence) return left;
    tokens.take();
    const bool = tokens.accept('bool') !== undefined;
    const matching = { ...readMatching(tokens), ...readFill(tokens) };
    const right = readChain(tokens, precedenceOf(operator) + Number(operator !== '^'), depth + 1);
    left = { kind: 'binary', span: { from, to: tokens.end }, operator, bool, matching, left, right };
  }
}

function readMatching(tokens: Tokens): Matching {
  const mode = tokens.accept('on', 'ignoring');
  if (mode === undefined) return { mode: 'ignoring', labels: [] };
  const labels = readLabels(tokens);
  const group = tokens.accept('group_left', 'group_right');
  if (group === undefined) return { mode, labels };
  const include = tokens.keyword === '(' ? readLabels(tokens) : [];
  return { mode, labels, group: { many: group === 'group_left' ? 'left' : 'right', include } };
}

/** Reads `fill (0)`, or `fill_left (0) fill_right (1)`. Without a parenthesis, these are names of metrics. */
function readFill(tokens: Tokens): Pick<Matching, 'fill'> {
  const fill = tokens.isCall ? tokens.accept('fill', 'fill_left', 'fill_right') : undefined;
  if (fill === undefined) return {};
  tokens.expect('(');
  readSignedNumber(tokens);
  tokens.expect(')');
  return { ...readFill(tokens), fill };
}

function readSignedNumber(tokens: Tokens): number {
  return tokens.accept('+', '-') === '-' ? -tokens.number() : tokens.number();
}

function readLabels(tokens: Tokens): readonly string[] {
  tokens.expect('(');
  return tokens.list(')', () => {
    const token = tokens.next;
    const name = token.kind === 'word' ? tokens.take().text : tokens.string();
    return name === '' ? fail('invalid label name for grouping: ""', token) : name;
  });
}

function readOperand(tokens: Tokens, depth: number): Expression {
  const { from } = tokens.next;
  const sign = tokens.accept('+', '-');
  if (sign === undefined) return readModifiers(tokens, readTerm(tokens, depth), from);
  const body = readChain(tokens, SIGN_PRECEDENCE + 1, depth);
  if (sign === '+') return body;
  const span = { from, to: tokens.end };
  return body.kind === 'number' ? { ...body, span, value: -body.value } : { kind: 'negation', span, body };
}

function readTerm(tokens: Tokens, depth: number): Expression {
  const { kind, from, to } = tokens.next;
  if (kind === 'number' || kind === 'duration') return { kind: 'number', span: { from, to }, value: tokens.number() };
  if (kind === 'string') return { kind, span: { from, to }, value: tokens.string() };
  if (tokens.accept('(') !== undefined) {
    const body = readChain(tokens, 0, depth);
    tokens.expect(')');
    return body;
  }
  const name = readName(tokens);
  if (name !== undefined && AGGREGATIONS.has(name.text.toLowerCase()) && /^(?:\(|by|without)$/u.test(tokens.keyword)) {
    return readAggregation(tokens, name, depth);
  }
  if (name === undefined || tokens.keyword !== '(') return readSelector(tokens, name);
  const args = readArguments(tokens, depth);
  return { kind: 'call', span: { from, to: tokens.end }, name: name.text, args };
}

function readArguments(tokens: Tokens, depth: number): readonly Expression[] {
  tokens.expect('(');
  if (tokens.accept(')') !== undefined) return [];
  const args = [readChain(tokens, 0, depth)];
  while (tokens.expect(',', ')') === ',') args.push(readChain(tokens, 0, depth));
  return args;
}

function readAggregation(tokens: Tokens, { from, text }: Token, depth: number): Aggregation {
  const leading = readGrouping(tokens);
  const args = readArguments(tokens, depth);
  const grouping = leading ?? readGrouping(tokens) ?? { mode: 'by', labels: [] };
  const span = { from, to: tokens.end };
  const body = args.at(-1) ?? fail('no arguments for aggregate expression provided', span);
  if (args.length > 2) fail(`wrong number of arguments for aggregate expression provided, got ${args.length}`, span);
  const [parameter] = args.slice(0, -1);
  return { kind: 'aggregation', span, operator: text.toLowerCase(), grouping, body, ...(parameter && { parameter }) };
}

function readGrouping(tokens: Tokens): Grouping | undefined {
  const mode = tokens.accept('by', 'without');
  return mode && { mode, labels: readLabels(tokens) };
}

/** Reads the ranges, offsets and other modifiers that follow a term, which begins at `from`. */
function readModifiers(tokens: Tokens, term: Expression, from: number): Expression {
  let expression = term;
  for (;;) {
    const modifier = tokens.accept('[', 'offset', '@', 'anchored', 'smoothed');
    if (modifier === undefined) return expression;
    const at = { from, to: tokens.end };
    const modified = modifier === '[' ? readWindow(tokens, expression, at) : modify(tokens, expression, modifier, at);
    expression = { ...modified, span: { from, to: tokens.end } };
  }
}

/** Reads what follows the opening bracket of a range or a subquery. */
function readWindow(tokens: Tokens, body: Expression, span: Span): Selector | Subquery {
  const rangeMs = readRange(tokens);
  if (tokens.expect(':', ']') === ':') {
    const step = tokens.keyword !== ']' && { stepMs: readRange(tokens) };
    tokens.expect(']');
    return { kind: 'subquery', span, body, rangeMs, ...step };
  }
  if (body.kind !== 'selector' || body.rangeMs !== undefined)
    return fail('ranges only allowed for vector selectors', span);
  if (body.at !== undefined) fail('no @ modifiers allowed before range', span);
  return { ...body, rangeMs };
}

function modify(
  tokens: Tokens,
  body: Expression,
  modifier: 'offset' | '@' | 'anchored' | 'smoothed',
  span: Span,
): Selector | Subquery {
  if (body.kind !== 'selector' && body.kind !== 'subquery') {
    const targets = 'an instant vector selector or range vector selector or a subquery';
    return fail(`${modifier} modifier must be preceded by ${targets}`, span);
  }
  if (modifier === 'offset') {
    if ((body.offsetMs ?? 0) !== 0) fail('offset may not be set multiple times', span);
    return { ...body, offsetMs: readOffset(tokens) };
  }
  if (modifier === '@') {
    if (body.at !== undefined) fail('@ <timestamp> may not be set multiple times', span);
    return { ...body, at: readAt(tokens, span) };
  }
  if (body.kind !== 'selector') return fail(`${modifier} modifier is not supported for subqueries`, span);
  if ((body.edges ?? modifier) !== modifier) fail('anchored and smoothed modifiers cannot be used together', span);
  return { ...body, edges: modifier };
}

function readAt(tokens: Tokens, span: Span): number | 'start' | 'end' {
  const end = tokens.accept('start', 'end');
  if (end === undefined) {
    const seconds = readSignedNumber(tokens);
    return Math.abs(seconds) < 2 ** 63
      ? Math.round(seconds * 1000)
      : fail('timestamp out of bounds for @ modifier', span);
  }
  tokens.expect('(');
  tokens.expect(')');
  return end;
}
