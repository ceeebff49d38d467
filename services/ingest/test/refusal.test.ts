import { describe, expect, test } from '@jest/globals';
import type { ProblemCode } from '@tandem/remote-write';

import { toRefusal } from '../src/refusal.ts';

const statusOf = (code: ProblemCode): number => toRefusal({ ok: false, problem: { code, message: 'why' } }).status;

describe('a request that the codec refuses', () => {
  test('is retryable only if memory ran out', () => {
    expect(statusOf('no-memory')).toBe(503);
    expect(statusOf('too-large')).toBe(400);
    expect(statusOf('malformed')).toBe(400);
    expect(statusOf('unsupported-encoding')).toBe(415);
  });
});
