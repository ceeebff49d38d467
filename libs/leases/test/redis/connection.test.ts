import { expect, test } from '@jest/globals';

import { isDemoted } from '../../src/redis/connection.ts';

const READONLY = "READONLY You can't write against a read only replica.";

test.each([
  ['Redis 7', READONLY, true],
  [
    'a script on Redis 5 or 6',
    `ERR Error running script (call to f_0a1b): @user_script:12: @user_script: 12: -${READONLY}`,
    true,
  ],
  ['a script that is unknown', 'NOSCRIPT No matching script.', false],
])('the error of %s shows whether the primary was demoted', (_of, message, expected) => {
  expect(isDemoted(new Error(message))).toBe(expected);
});
