import { expect, test } from '@jest/globals';

import { operatorName } from '../../src/command/operator-name.ts';

const hostname = (): string => 'pod-0';

function noEntry(): never {
  throw new Error('A system error occurred: uv_os_get_passwd returned ENOENT');
}

test('an operator is named by user and host', () => {
  expect(operatorName({ hostname, userInfo: () => ({ username: 'ada' }) }, 1000)).toBe('ada@pod-0');
});

test('a user without a passwd entry is named by id', () => {
  expect(operatorName({ hostname, userInfo: noEntry }, 1_000_650_000)).toBe('1000650000@pod-0');
});
