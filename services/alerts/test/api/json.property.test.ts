import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { jsonLabels } from '../../src/api/render-json.ts';

describe('rendered JSON', () => {
  test('sorts labels by name', async () => {
    await fc.assert(
      fc.property(fc.dictionary(fc.string({ minLength: 1, maxLength: 3 }), fc.string()), (labels) => {
        const pairs = Object.entries(labels);
        const json = jsonLabels(new Map(pairs));
        expect(jsonLabels(new Map(pairs.toReversed()))).toBe(json);
        expect(new Map(Object.entries(JSON.parse(json) as Record<string, string>))).toEqual(new Map(pairs));
      }),
    );
  });
});
