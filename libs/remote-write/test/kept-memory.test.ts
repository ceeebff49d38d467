import { expect, test } from '@jest/globals';

import { compress, encode, inflate } from '../src/index.ts';
import { onMachine } from '../src/wire/machines.ts';

const BODY = encode('v1', [{ labels: [{ name: '__name__', value: 'up' }], samples: [{ timestampMs: 1, value: 1 }] }]);

test('the parts of inflated requests are all walked in one memory, not in a new one each', () => {
  const machines = new Set<unknown>();
  for (let request = 0; request < 3; request++) {
    inflate(compress(BODY), 1000, () => onMachine('v1', BODY, ({ machine }) => machines.add(machine)));
  }
  expect(machines.size).toBe(1);
});

test('walks inside one another never share a memory', () => {
  const machines = new Set<unknown>();
  const nest = (depth: number): unknown =>
    onMachine('v1', BODY, ({ machine }) => {
      machines.add(machine);
      return depth > 1 && nest(depth - 1);
    });
  nest(4);
  expect(machines.size).toBe(4);
});
