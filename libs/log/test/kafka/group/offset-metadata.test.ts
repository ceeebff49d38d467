import { expect, test } from '@jest/globals';

import { offsetMetadata, progressAt, stampIn } from '../../../src/kafka/group/offset-metadata.ts';

test('progress is read only at the offset with which it was committed', () => {
  const metadata = offsetMetadata(12, 'half') ?? '';
  expect([12, 1, 120].map((offset) => progressAt(offset, metadata))).toEqual(['half', undefined, undefined]);
});

test.each([undefined, '', 'ends with a blank ', '#7 two\nlines'])(
  'a stamp leaves the progress %j as it is',
  (progress) => {
    const metadata = offsetMetadata(12, progress, 5) ?? '';
    expect([progressAt(12, metadata), stampIn(metadata)]).toEqual([progress, 5]);
    expect(stampIn(offsetMetadata(12, progress) ?? '')).toBeUndefined();
  },
);

test.each(['', '12 half'])('the metadata %j of another client is not progress', (metadata) => {
  expect(progressAt(12, metadata)).toBeUndefined();
});
