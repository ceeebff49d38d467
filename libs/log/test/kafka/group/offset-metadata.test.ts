import { expect, test } from '@jest/globals';

import { offsetMetadata, progressAt } from '../../../src/kafka/group/offset-metadata.ts';

test('progress is read only at the offset with which it was committed', () => {
  const metadata = offsetMetadata(12, 'half') ?? '';
  expect([12, 1, 120].map((offset) => progressAt(offset, metadata))).toEqual(['half', undefined, undefined]);
});

test.each(['', '12 half'])('the metadata %j of another client is not progress', (metadata) => {
  expect(progressAt(12, metadata)).toBeUndefined();
});
