import { describe, expect, it } from '@jest/globals';

import { resolveScalar } from '../../src/yaml/resolve-scalar.ts';

// The expectations follow resolve.go of yaml.v2 2.4.0.
describe('resolving a plain scalar', () => {
  it.each(['', '~', 'null', 'Null', 'NULL'])('%j is null', (input) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!null' });
  });

  it.each('y Y yes Yes YES true True TRUE on On ON'.split(' '))('%s is true', (input) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!bool', value: true });
  });

  it.each('n N no No NO false False FALSE off Off OFF'.split(' '))('%s is false', (input) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!bool', value: false });
  });

  it.each([
    ['0', 0n],
    ['+42', 42n],
    ['-0x2a', -42n],
    ['0X2A', 42n],
    ['0644', 420n],
    ['-0o10', -8n],
    ['-0b11', -3n],
    ['9__093_', 9093n],
    ['-9223372036854775808', -(2n ** 63n)],
    ['+9223372036854775807', 2n ** 63n - 1n],
    ['0xffffffffffffffff', 2n ** 64n - 1n],
  ])('%s is an integer', (input, value) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!int', value });
  });

  it.each([
    ['3.', 3],
    ['-.25', -0.25],
    ['2E-2', 0.02],
    ['1_0.5', 10.5],
    ['0900', 900],
    ['+.INF', Infinity],
    ['-.Inf', -Infinity],
    ['.NaN', NaN],
    ['+9223372036854775808', 2 ** 63],
    ['-9223372036854775809', -(2 ** 63)],
  ])('%s is a float', (input, value) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!float', value });
  });

  it.each(['2028-02-29', '2026-1-2', '2026-01-02T03:04:05Z', '2026-01-02t3:4:5.25+01:00', '2026-01-02 03:04:05'])(
    '%s is a timestamp',
    (input) => {
      expect(resolveScalar(input)).toEqual({ tag: '!!timestamp' });
    },
  );

  it.each([
    'nULL',
    'tRUE',
    'inf',
    '-.nan',
    '.',
    '_1',
    '0x',
    '0b2',
    '1e',
    '1e999',
    '1.2.3',
    '5m',
    '09:30',
    '0x10000000000000000',
    '2026-02-29',
    '2026-13-01',
    '2026-01-02T03:04:05',
    '2026-01-02 24:00:00',
  ])('%s is a string', (input) => {
    expect(resolveScalar(input)).toEqual({ tag: '!!str' });
  });
});
