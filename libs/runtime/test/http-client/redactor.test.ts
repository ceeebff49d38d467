import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { Redactor } from '../../src/http-client/secrets.ts';

describe('a redactor', () => {
  it('removes a URL and its path, user and tokens, however they are quoted', () => {
    const redactor = new Redactor();
    redactor.addUrl(new URL('https://us%40er:p%40ss@hooks.example/services/T0001/abcdefgh?key=ijklmnop'));
    expect(redactor.redact('no hook /services/T0001/abcdefgh?key=ijklmnop')).toBe('no hook <secret>');
    expect(redactor.redact('token abcdefgh or ijklmnop')).toBe('token <secret> or <secret>');
    expect(redactor.redact('us@er p@ss p%40ss')).toBe('<secret> <secret> <secret>');
    expect(redactor.redact('nothing')).toBe('nothing');
  });

  it('removes every secret, even if one contains another', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.string({ minLength: 9 }), { minLength: 1, maxLength: 5 }),
        fc.string(),
        (secrets, text) => {
          const redactor = new Redactor();
          for (const secret of secrets) redactor.add(secret);
          const cleaned = redactor.redact(`${text}${secrets.join('')}`);
          return secrets.every((secret) => !cleaned.includes(secret));
        },
      ),
    );
  });
});
