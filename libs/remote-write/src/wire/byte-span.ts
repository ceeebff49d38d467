/** Bytes of a request: from (inclusive) and to (exclusive). */
export interface ByteSpan {
  readonly from: number;
  readonly to: number;
}
