import { describe, expect, it } from '@jest/globals';

import { compressZstd, decompressZstd, inflateZstd } from '../../src/zstd/zstd.ts';

const TEXT = Buffer.from('tandem '.repeat(500));
/** The `zstd` command wrote this for a pipe, so it has no content size, and ends with a checksum. */
const STREAMED = Buffer.from('28b52ffd04587500003874616e64656d200100a2955f8cb32fb438', 'hex');

describe('zstd', () => {
  it.each([0, 1, TEXT.length])('returns the %i bytes that it compressed', (length) => {
    const data = TEXT.subarray(0, length);
    expect(decompressZstd(compressZstd(data), length)).toEqual({ ok: true, value: data });
  });

  it('reads frames without a content size, one after another', () => {
    const frames = Buffer.concat([STREAMED, compressZstd(TEXT), STREAMED]);
    expect(decompressZstd(frames, Infinity)).toEqual({ ok: true, value: Buffer.concat([TEXT, TEXT, TEXT]) });
  });

  it('refuses a byte more than the bound, whether or not the frame states its size', () => {
    for (const frame of [STREAMED, compressZstd(TEXT)])
      expect(decompressZstd(frame, TEXT.length - 1)).toMatchObject({ ok: false, reason: 'too-large' });
  });

  it('grows its memory for a large frame, up to the bound', () => {
    const large = Buffer.alloc(20 << 20, 'tandem');
    const frame = compressZstd(large);
    expect(inflateZstd(frame, 1 << 28, (data) => large.equals(data))).toEqual({ ok: true, value: true });
    expect(decompressZstd(frame, 9 << 20)).toMatchObject({ ok: false, reason: 'too-large' });
  });

  it('reports a frame that is cut, changed or no frame at all, and works afterwards', () => {
    const changed = Buffer.from(STREAMED);
    changed.write('T', STREAMED.indexOf('tandem'));
    for (const frame of [STREAMED.subarray(0, -1), changed, TEXT])
      expect(decompressZstd(frame, 1 << 20)).toMatchObject({ ok: false, reason: 'corrupt' });
    expect(decompressZstd(STREAMED, 1 << 20)).toEqual({ ok: true, value: TEXT });
  });

  it('keeps lent bytes intact during a nested call', () => {
    const result = inflateZstd(STREAMED, 1 << 20, (data) => {
      compressZstd(Buffer.alloc(100_000, 'other'));
      return TEXT.equals(data);
    });
    expect(result).toEqual({ ok: true, value: true });
  });
});
