import { describe, expect, test } from '@jest/globals';

import { typeOf } from '../../src/syntax/check-types.ts';
import { childrenOf, type Expression, metricOf } from '../../src/syntax/expression.ts';
import { parseExpression, parseSelector } from '../../src/syntax/parse-expression.ts';
import { formatProblem } from '../../src/syntax/problem.ts';

function parsed(text: string): Expression {
  const result = parseExpression(text);
  if (!result.ok) throw new Error(formatProblem(text, result.problem));
  return result.value;
}

function problemOf(text: string): string {
  const result = parseExpression(text);
  return result.ok ? 'accepted' : formatProblem(text, result.problem);
}

/** Prints the tree with explicit parentheses, and offsets in brackets. */
function shapeOf(expression: Expression): string {
  if (expression.kind === 'number') return String(expression.value);
  if (expression.kind === 'negation') return `-${nested(expression.body)}`;
  if (expression.kind === 'binary') return nested(expression.left) + expression.operator + nested(expression.right);
  if (expression.kind !== 'selector') return expression.kind;
  return `${metricOf(expression) ?? ''}${expression.offsetMs === undefined ? '' : `[${expression.offsetMs / 60_000}m]`}`;
}

function nested(expression: Expression): string {
  const isWhole = expression.kind === 'selector' || (expression.kind === 'number' && expression.value >= 0);
  return isWhole ? shapeOf(expression) : `(${shapeOf(expression)})`;
}

describe('parsing expressions', () => {
  test.each([
    ['1.5e3', 1500],
    ['0x1F', 31],
    ['017', 15],
    ['1h30m', 5400],
    ['-Inf', -Infinity],
    ['+3', 3],
    ['2.', 2],
    ['- - 1', 1],
    ['1_000.5', 1000.5],
    ['08', 8],
  ])('the number %s', (text, value) => {
    expect(parsed(text)).toMatchObject({ kind: 'number', value });
  });

  test('a selector with a range, an offset and names in UTF-8', () => {
    expect(parsed(`{"http.requests", 'service.name'=~"a|b", zone!=""}[5m] offset -1m`)).toMatchObject({
      kind: 'selector',
      rangeMs: 300_000,
      offsetMs: -60_000,
      matchers: [
        { type: '=', name: '__name__', value: 'http.requests' },
        { type: '=~', name: 'service.name', value: 'a|b' },
        { type: '!=', name: 'zone', value: '' },
      ],
    });
  });

  test('an aggregation with a leading or trailing clause', () => {
    const before = parsed('sum by (job) (rate(x[1m]))');
    expect(before).toMatchObject({ kind: 'aggregation', operator: 'sum', grouping: { mode: 'by', labels: ['job'] } });
    expect(parsed('sum(rate(x[1m])) by (job)')).toMatchObject({ operator: 'sum', grouping: { labels: ['job'] } });
    expect(parsed('topk(3, x)')).toMatchObject({ operator: 'topk', parameter: { value: 3 } });
  });

  test('vector matching and group modifiers', () => {
    expect(parsed('a * on (x) group_left (y) b')).toMatchObject({
      operator: '*',
      matching: { mode: 'on', labels: ['x'], group: { many: 'left', include: ['y'] } },
    });
    expect(parsed('a / b')).toMatchObject({ matching: { mode: 'ignoring', labels: [] } });
  });

  test('^ binds tighter than a sign and is right-associative', () => {
    expect(parsed('-1 ^ 2')).toMatchObject({ kind: 'negation', body: { operator: '^', left: { value: 1 } } });
    expect(parsed('2 ^ 3 ^ 2')).toMatchObject({ left: { value: 2 }, right: { operator: '^' } });
  });

  test.each([
    ['(-1) ^ 2', '(-1)^2'],
    ['a - b offset 1m', 'a-b[1m]'],
    ['a + b offset 1m * c', 'a+(b[1m]*c)'],
    ['a ^ b offset 1m ^ -c * d', '(a^(b[1m]^(-c)))*d'],
    ['-a offset 1m * b', '(-a[1m])*b'],
    ['a or b and c > d + e % f', 'aor(band(c>(d+(e%f))))'],
    ['a - b - c offset 1m', '(a-b)-c[1m]'],
    ['a + b </ c or d >/ 1', '((a+b)</c)or(d>/1)'],
    ['a offset 1m * 2', 'a[1m]*2'],
    ['a offset (1m) * 2', 'a[2m]'],
    ['a offset -(1m + 2m) * 2', 'a[-3m]*2'],
    ['sum + by * fill - offset offset 1m', '(sum+(by*fill))-offset[1m]'],
    ['a - (b - c) @ 5 offset 1m', 'refused'],
  ])('%s is %s, with modifiers bound to the nearest selector', (text, shape) => {
    const result = parseExpression(text);
    expect(result.ok ? shapeOf(result.value) : 'refused').toBe(shape);
  });

  test.each([
    ['1 + 2', 'scalar'],
    ['x > 1', 'vector'],
    ['x[5m]', 'matrix'],
    ['"text"', 'string'],
    ['scalar(x) * 2', 'scalar'],
    ['rate(x[5m:1m])', 'vector'],
  ])('%s is a %s', (text, type) => {
    expect(typeOf(parsed(text))).toBe(type);
  });

  test.each([
    ['x[2m*2]', { rangeMs: 240_000 }],
    ['x[1h - 2 ^ 3 * 1m % 7m]', { rangeMs: 3_540_000 }],
    ['x[max_of(step(), 90) + range()]', { rangeMs: 90_000 }],
    ['x[(1h):min_of(1m, 30s) / 2]', { rangeMs: 3_600_000, stepMs: 15_000 }],
    ['x[1m - 2m]', { rangeMs: -60_000 }],
  ])('the durations of %s are computed', (text, durations) => {
    expect(parsed(text)).toMatchObject(durations);
  });

  test('the text of a span, from which stored ids are derived, has the parentheses of its operands only', () => {
    const text = '(+(a) * -(rate((b offset 1m)[5m:]))) ';
    const spans = (node: Expression): readonly string[] => [
      text.slice(node.span.from, node.span.to),
      ...childrenOf(node).flatMap(spans),
    ];
    const subquery = '(b offset 1m)[5m:]';
    const right = `-(rate(${subquery}))`;
    expect(spans(parsed(text))).toEqual([`+(a) * ${right}`, 'a', right, `rate(${subquery})`, subquery, 'b offset 1m']);
  });

  test('comments are ignored', () => {
    expect(parsed('sum(x # all of them\n) # done')).toMatchObject({ kind: 'aggregation' });
  });
});

describe('expressions that Prometheus rejects fail with a position', () => {
  test.each([
    ['', 'unknown position: parse error: no expression found in input'],
    [' ', '1:1: parse error: no expression found in input'],
    ['rate(foo)', '1:6: parse error: expected type range vector in call to function "rate", got instant vector'],
    ['sum(foo[5m])', '1:5: parse error: expected type instant vector in aggregation expression, got range vector'],
    ['foo +', '1:6: parse error: unexpected end of input'],
    ['foo bar', '1:5: parse error: unexpected identifier "bar"'],
    ['sum(\n  "ü" foo)', '2:8: parse error: unexpected identifier "foo"'],
    ['1 > 2', '1:1: parse error: comparisons between scalars must use BOOL modifier'],
    ['a + bool b', '1:1: parse error: bool modifier can only be used on comparison operators'],
    ['1 and a', '1:1: parse error: set operator "and" not allowed in binary scalar expression'],
    ['{a=~".*"}', '1:1: parse error: vector selector must contain at least one non-empty matcher'],
    ['foo{__name__="bar"}', '1:1: parse error: metric name must not be set twice: "foo" or "bar"'],
    ['nope(x)', '1:1: parse error: unknown function with name "nope"'],
    ['clamp(x, 1)', '1:1: parse error: expected 3 argument(s) in call to "clamp", got 2'],
    ['round(x, 1, 2)', '1:1: parse error: expected at most 2 argument(s) in call to "round", got 3'],
    ['topk(x)', '1:1: parse error: wrong number of arguments for aggregate expression provided, expected 2, got 1'],
    ['x[-5m]', '1:3: parse error: duration must be greater than 0'],
    ['x[5m / 0]', '1:6: parse error: division by zero'],
    ['x[1e10]', '1:3: parse error: duration out of range'],
    ['x[5m][5m]', '1:1: parse error: ranges only allowed for vector selectors'],
    ['x offset 1m offset 2m', '1:1: parse error: offset may not be set multiple times'],
    ['1__0', '1:1: parse error: bad number or duration syntax: "1__0"'],
    ['5min', '1:1: parse error: bad number or duration syntax: "5min"'],
    ['abs(x,)', '1:7: parse error: unexpected ")"'],
    ['a + on', '1:7: parse error: unexpected end of input'],
    [
      'sum(x) offset 5m',
      '1:1: parse error: offset modifier must be preceded by an instant vector selector or range vector selector or a subquery',
    ],
    ['a * on(x) group_left(x) b', '1:1: parse error: label "x" must not occur in ON and GROUP clause at once'],
    [String.raw`x{a="\z"}`, '1:6: parse error: invalid escape sequence'],
  ])('%j', (text, problem) => {
    expect(problemOf(text)).toBe(problem);
  });

  test('an invalid regular expression', () => {
    expect(problemOf('x{a=~"("}')).toBe('1:3: parse error: error parsing regexp: missing closing ): `(`');
  });
});

describe('a selector for federation', () => {
  test('may select everything, unlike one in a query', () => {
    expect(parseSelector('{}')).toMatchObject({ ok: true, value: { matchers: [] } });
    expect(parseSelector('{foo=""}').ok).toBe(true);
  });

  test.each([
    ['', 'unknown position: parse error: unexpected end of input'],
    [' # all', '1:7: parse error: unexpected end of input'],
    ['x[5m]', '1:2: parse error: unexpected "["'],
    ['x{a="}"} offset 5m', '1:10: parse error: unexpected <offset>'],
    ['x @ 5', '1:3: parse error: unexpected <op:@>'],
    ['x == 5', '1:3: parse error: unexpected <op:==>'],
    ['x and y', '1:3: parse error: unexpected <op:and>'],
    ['-x', '1:1: parse error: unexpected <op:->'],
    ['(x)', '1:1: parse error: unexpected "("'],
    ['sum(x)', '1:4: parse error: unexpected "("'],
    ['x y', '1:3: parse error: unexpected identifier "y"'],
    ['5', '1:1: parse error: unexpected number "5"'],
    ['"x"', String.raw`1:1: parse error: unexpected string "\"x\""`],
    ['{a="b"', '1:7: parse error: unexpected end of input'],
  ])('must be a single instant selector: %p', (text, problem) => {
    const result = parseSelector(text);
    expect(result.ok ? 'accepted' : formatProblem(text, result.problem)).toBe(problem);
  });

  test('anchors regular expressions and lets a dot match newlines', () => {
    const result = parseSelector('{path=~"a.b|c"}');
    const [matcher] = result.ok ? result.value.matchers : [];
    expect(matcher?.value).toBe('a.b|c');
    expect(['a\nb', 'c', 'a-bc', 'ac'].map((value) => matcher?.matches(value))).toEqual([true, true, false, false]);
  });

  test('names its metric', () => {
    const result = parseSelector('{__name__="a.b"}');
    expect(result.ok && metricOf(result.value)).toBe('a.b');
  });
});

describe('unusual input', () => {
  const chain = (operators: number): string => Array.from({ length: operators + 1 }, () => 'up{job="a"}').join(' + ');

  test.each([
    ['600 operators', chain(600)],
    ['a non-breaking space in a string and in a comment', 'up{a="\u00a0"} # \u00a0'],
  ])('accepts %s', (_what, text) => {
    expect(parseExpression(text).ok).toBe(true);
  });

  test.each([
    ['2000 operators', chain(2000), 'the limit is 1000 levels'],
    ['5000 parentheses', `${'('.repeat(5000)}up${')'.repeat(5000)}`, 'the limit is 1000 levels'],
    ['a non-breaking space', 'sum\u00a0(up)', "unexpected character: '\\u00a0'"],
  ])('rejects %s', (_what, text, message) => {
    expect(parseExpression(text)).toMatchObject({ problem: { message: expect.stringContaining(message) } });
  });
});
