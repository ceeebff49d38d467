import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { jsonString } from '../../src/json/encode.ts';
import { endOfFirstValue } from '../../src/json/read-json.ts';

/** Random sequences of JSON tokens. */
const nearlyJson = fc
  .array(fc.constantFrom('{', '}', '[', ']', ',', ':', '"', '\\', 'u00e9', 'null', 'tru', '0', '-1.5e3', '.', ' ', 'é'))
  .map((parts) => parts.join(''));

describe('the JSON scanner', () => {
  test('accepts any value that JSON.parse does and stops right after it', async () => {
    await fc.assert(
      fc.property(fc.jsonValue(), fc.constantFrom('', ' ', '\n{', ' x', ']]'), (value, behind) => {
        const text = JSON.stringify(value);
        // None of these suffixes can continue a number.
        expect(endOfFirstValue(text + behind)).toEqual({ ok: true, value: text.length });
      }),
    );
  });

  test('agrees with JSON.parse on where a value ends and on invalid input', async () => {
    await fc.assert(
      fc.property(nearlyJson, (text) => {
        const end = endOfFirstValue(text);
        expect(isJson(end.ok ? text.slice(0, end.value) : text)).toBe(end.ok);
      }),
    );
  });
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

describe('an encoded string', () => {
  test('round-trips and is safe in HTML', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const json = jsonString(text);
        expect(JSON.parse(json)).toBe(text);
        expect(json).not.toMatch(/[<>&\u2028\u2029]/u);
      }),
    );
  });
});
