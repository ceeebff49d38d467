import { describe, expect, it } from '@jest/globals';

import { compressZstd, decompressZstd } from '../../src/zstd/zstd.ts';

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

  it('reads a large frame, up to the bound', () => {
    const large = Buffer.alloc(20 << 20, 'tandem');
    const frame = compressZstd(large);
    const result = decompressZstd(frame, 1 << 28);
    expect(result.ok && large.equals(result.value)).toBe(true);
    expect(decompressZstd(frame, 9 << 20)).toMatchObject({ ok: false, reason: 'too-large' });
  });

  it('reports a frame that is cut, changed or no frame at all, and works afterwards', () => {
    const changed = Buffer.from(STREAMED);
    changed.write('T', STREAMED.indexOf('tandem'));
    for (const frame of [STREAMED.subarray(0, -1), changed, TEXT])
      expect(decompressZstd(frame, 1 << 20)).toMatchObject({ ok: false, reason: 'corrupt' });
    expect(decompressZstd(STREAMED, 1 << 20)).toEqual({ ok: true, value: TEXT });
  });

  it.each([
    ['other bytes', TEXT],
    ['the first bytes of another frame', STREAMED.subarray(0, 2)],
    ['half of another frame', STREAMED.subarray(0, 12)],
  ])('reports a frame that is followed by %s', (_what, rest) => {
    expect(decompressZstd(Buffer.concat([STREAMED, rest]), 1 << 20)).toMatchObject({ ok: false, reason: 'corrupt' });
  });
});
