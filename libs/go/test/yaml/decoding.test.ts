import { describe, expect, it } from '@jest/globals';

import { anyValue, list, listOf, optional, optionalList, textMap, texts } from '../../src/yaml/collections.ts';
import { count, flag, fraction, integer, text } from '../../src/yaml/scalars.ts';
import { always, omitEmpty, struct } from '../../src/yaml/struct.ts';
import { decode, problemsOf } from './fixtures.ts';

// The expectations follow strict mode in decode.go of yaml.v2 2.4.0. Columns and type names are Tandem's own.
const fields = {
  host: always(text),
  port: omitEmpty(integer),
  tls: omitEmpty(flag),
  weight: omitEmpty(fraction),
  retries: omitEmpty(count),
  tags: omitEmpty(texts),
  labels: omitEmpty(textMap),
};
const server = struct({ name: 'server', fields });

describe('typed scalars', () => {
  it.each([
    ['host: 0x10', { host: '0x10' }],
    ['host: no', { host: 'no' }],
    ['host: ~', { host: '' }],
    ['host: !!binary ZGI=', { host: 'db' }],
    ['port: 80.9', { port: 80 }],
    ['port: !!int "80"', { port: 80 }],
    ['tls: on', { tls: true }],
    ['weight: 2', { weight: 2 }],
    ['tags: [a, ~, 1]', { tags: ['a', '', '1'] }],
  ])('decodes %j', (yaml, expected) => {
    expect(decode(server, yaml)).toMatchObject(expected);
  });

  it.each([
    ['port: "80"', '1:7: cannot unmarshal !!str `80` into an integer'],
    ['port: .inf', '1:7: cannot unmarshal !!float `.inf` into an integer'],
    ['port: abcdefghij', '1:7: cannot unmarshal !!str `abcdefghij` into an integer'],
    ['port: abcdefghijk', '1:7: cannot unmarshal !!str `abcdefg...` into an integer'],
    ['retries: -1', '1:10: cannot unmarshal !!int `-1` into a non-negative integer'],
    ['tls: 1', '1:6: cannot unmarshal !!int `1` into a boolean'],
    ['weight: yes', '1:9: cannot unmarshal !!bool `yes` into a number'],
    ['tags: a', '1:7: cannot unmarshal !!str `a` into a list'],
    ['tags:\n  - a\n  - {b: c}', '3:5: cannot unmarshal !!map into a string'],
    ['labels: [a]', '1:9: cannot unmarshal !!seq into a map'],
    ['- a', '1:1: cannot unmarshal !!seq into server'],
  ])('rejects %j at the offending value', (yaml, problem) => {
    expect(problemsOf(server, yaml)).toEqual([problem]);
  });

  it('rejects integers from 2^53 up, unlike yaml.v2', () => {
    expect(decode(integer, '9007199254740991')).toBe(Number.MAX_SAFE_INTEGER);
    expect(problemsOf(integer, '9007199254740992')).toHaveLength(1);
  });
});

describe('unknown and duplicate keys', () => {
  it.each([
    ['Host: a', ['1:1: field Host not found in server']],
    ['constructor: a', ['1:1: field constructor not found in server']],
    ['host: a\n"host": b', ['2:1: field host already set in server']],
    ['labels:\n  a: x\n  a: z', ['3:6: key "a" already set in map']],
    ['x: 1\r\n# comment\r\nz: 2', ['1:1: field x not found in server', '3:1: field z not found in server']],
  ])('rejects %j', (yaml, problems) => {
    expect(problemsOf(server, yaml)).toEqual(problems);
  });

  it.each([
    ['{1: a, "1": b}', []],
    ['{1: a, 0x1: b}', ['1:13: key "1" already set in map']],
    ['{[a]: b}', ['1:2: invalid map key']],
  ])('compares free-form keys by resolved value: %s', (yaml, problems) => {
    expect(problemsOf(anyValue, yaml)).toEqual(problems);
  });
});

describe('anchors and merge keys', () => {
  it.each([
    ['an alias is decoded as the type of its own field', 'port: &p 80\nhost: *p', { port: 80, host: '80' }],
    ['an alias uses the latest anchor of its name', 'tags: [&t a, *t, &t b, *t]', { tags: ['a', 'a', 'b', 'b'] }],
    ['an alias may be a key', 'host: &k port\n*k : 80', { port: 80 }],
    ['an aliased mapping is merged', 'labels: &m {host: a}\n<<: *m', { host: 'a' }],
    ['a later key overrides a merge', '<<: {host: a, port: 1}\nhost: b', { host: 'b', port: 1 }],
    ['a later merge overrides a key', 'host: b\n<<: {host: a}', { host: 'a' }],
    ['the first mapping in a merge list wins', '<<: [{host: a}, {host: b, port: 1}]', { host: 'a', port: 1 }],
    ['merges nest', '<<: {<<: {port: 1}, host: a}', { host: 'a', port: 1 }],
    ['maps support merges', 'labels: {<<: {a: b}}', { labels: new Map([['a', 'b']]) }],
  ])('%s', (_, yaml, expected) => {
    expect(decode(server, yaml)).toMatchObject(expected);
  });

  const NOT_A_MAP = 'yaml: map merge requires map or sequence of maps as the value';
  it.each([
    ['<<: a', `1:5: ${NOT_A_MAP}`],
    ['<<: [{host: a}, b]', `1:5: ${NOT_A_MAP}`],
    ['tags: &l []\n<<: *l', `2:5: ${NOT_A_MAP}`],
    ['"<<": {host: a}', '1:1: field << not found in server'],
    ['<<: {x: 1}', '1:6: field x not found in server'],
    ['labels: {<<: {a: b}, a: c}', '1:25: key "a" already set in map'],
    ['host: &h a\nport: *h', '1:10: cannot unmarshal !!str `a` into an integer'],
  ])('rejects %j', (yaml, problem) => {
    expect(problemsOf(server, yaml)).toEqual([problem]);
  });
});

describe('defaults and validation', () => {
  const validated = struct({
    name: 'server',
    fields: { ...fields, port: omitEmpty(integer, 9093) },
    finish: (value, refuse) => {
      if (value.host === '') refuse('missing host', 'host');
      return { ...value, host: value.host.toLowerCase() };
    },
  });

  it('uses the default for a missing key and zero for null', () => {
    expect(decode(validated, 'host: DB')).toMatchObject({ host: 'db', port: 9093 });
    expect(decode(validated, 'host: DB\nport:').port).toBe(0);
  });

  it.each([
    ['reports at the key', 'port: 1\nhost: ""', '2:1: missing host'],
    ['reports at a merged key', 'port: 1\n<<: [{host: ""}]', '2:7: missing host'],
    ['reports at the struct if the key is missing', '\n  port: 1', '2:3: missing host'],
    ['is skipped after a decoding error', 'x: 1', '1:1: field x not found in server'],
  ])('validation %s', (_, yaml, problem) => {
    expect(problemsOf(validated, yaml)).toEqual([problem]);
  });

  it('distinguishes null from empty in optional values', () => {
    expect(decode(list(optional(text)), '[~, ""]')).toEqual([undefined, '']);
    expect(decode(list(optionalList(text)), '[~, []]')).toEqual([undefined, []]);
    expect(problemsOf(listOf(text, 'missing item'), '- a\n-')).toEqual(['1:1: missing item']);
  });
});

describe('limits', () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
  const aliased = (uses: number): string => `[&a [${'x,'.repeat(200)}], ${'*a,'.repeat(uses)}]`;

  it('allows 500 levels of nesting and no more', () => {
    expect(problemsOf(anyValue, nested(500))).toEqual([]);
    expect(() => decode(anyValue, nested(501))).toThrow('the limit is 500 levels');
  });

  it('allows aliases to produce up to 99% of the nodes', () => {
    expect(problemsOf(anyValue, aliased(190))).toEqual([]);
    expect(() => decode(anyValue, aliased(200))).toThrow('yaml: document contains excessive aliasing');
  });
});
