/**
 * A packed batch of samples. Each takes 16 bytes: the two signed halves of its series fingerprint, then its timestamp
 * as a double in Unix ms.
 */
export interface SampleList {
  /** Two views of the same buffer. */
  readonly words: Int32Array;
  readonly doubles: Float64Array;
  /** The start and length of the batch, both counted in samples. */
  readonly from: number;
  readonly length: number;
}
