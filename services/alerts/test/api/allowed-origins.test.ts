import { expect, test } from '@jest/globals';

import { corsPatternOf, parseCorsOrigin } from '../../src/api/cors.ts';

test('web.allowed_origins gives CORS headers to exactly its origins', () => {
  const listed = ['https://my-karma.example', 'http://[::1]:8080'];
  const cors = parseCorsOrigin(corsPatternOf(listed));
  const allows = (origin: string): boolean =>
    cors.ok && cors.value !== 'off' && cors.value.allowOrigin(origin) === origin;
  expect([...listed, 'https://my-karmaxexample'].filter(allows)).toEqual(listed);
});
