import { describe, expect, it } from '@jest/globals';

import { NoMemoryError, type Problem, throwIfNoMemory } from '../src/index.ts';

describe('throwIfNoMemory', () => {
  it.each<Problem['code']>(['malformed', 'too-large', 'invalid-labels'])(
    'ignores %s, which is the fault of the record',
    (code) => {
      expect(() => {
        throwIfNoMemory({ code, message: 'x' });
      }).not.toThrow();
    },
  );

  it('throws on no-memory so that the record is reread', () => {
    expect(() => {
      throwIfNoMemory({ code: 'no-memory', message: 'cannot allocate 64 MiB of memory for the request' });
    }).toThrow(new NoMemoryError('cannot read a body: cannot allocate 64 MiB of memory for the request'));
  });
});
