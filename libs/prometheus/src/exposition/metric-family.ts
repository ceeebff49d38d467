import { type FloatHistogram } from '../histogram/float-histogram.ts';
import { type Label } from '../series/label.ts';

/** `gaugehistogram` is for native histograms that are not counters. */
export type FamilyType = 'counter' | 'gauge' | 'untyped' | 'histogram' | 'gaugehistogram';

/** The metadata that precedes a family's samples. */
export interface FamilyHead {
  readonly name: string;
  readonly type: FamilyType;
  /** One line of help text. */
  readonly help?: string;
}

export interface WrittenSample {
  /** The labels without the metric name. Empty values are written too. */
  readonly labels: readonly Label[];
  /** A histogram in a histogram family, and a number otherwise. */
  readonly value: number | FloatHistogram;
  /** Unix ms. */
  readonly timestampMs: number;
}

/** Writes metrics, family by family. */
export interface ExpositionWriter {
  /** Starts a family. The samples that follow belong to it. */
  family(head: FamilyHead): void;
  sample(sample: WrittenSample): void;
  /** Returns the output. The writer must not be used afterwards. */
  finish(): Uint8Array;
}
