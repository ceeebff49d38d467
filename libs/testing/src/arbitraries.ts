import * as fc from 'fast-check';

const LAST_CODE_POINT = 0x10_ffff;
const FIRST_SURROGATE = 0xd800;
const SURROGATES = 0x800;

/**
 * Any code point but a surrogate, for `fc.string({ unit: anyCharacter })`. It gives the same strings as the unit
 * `binary`, for which fast-check first spends seconds in each test file on a table of a million characters.
 */
export const anyCharacter: fc.Arbitrary<string> = fc.nat(LAST_CODE_POINT - SURROGATES).map(characterAt, indexOf);

function characterAt(index: number): string {
  return String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATES);
}

/** Without this inverse, fast-check would not mix in words such as `__proto__`. */
function indexOf(character: unknown): number {
  const codePoint = String(character).codePointAt(0) ?? 0;
  const index = codePoint < FIRST_SURROGATE ? codePoint : codePoint - SURROGATES;
  if (characterAt(index) !== character) throw new Error('cannot number a character: it is not one code point');
  return index;
}
