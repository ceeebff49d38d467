import { type FloatHistogram } from '../histogram/float-histogram.ts';
import { type Label } from '../series/label.ts';

/** What the samples of a family are. `gaugehistogram`: native histograms that are no counters. */
export type FamilyType = 'counter' | 'gauge' | 'untyped' | 'histogram' | 'gaugehistogram';

/** What is said of a metric before its samples. */
export interface FamilyHead {
  readonly name: string;
  readonly type: FamilyType;
  /** In one line; absent: nothing is said. */
  readonly help?: string;
}

/** A sample as it is written. */
export interface WrittenSample {
  /** Without the metric's name; one of empty value is written as it is. */
  readonly labels: readonly Label[];
  /** A histogram where the family is of histograms, a number otherwise. */
  readonly value: number | FloatHistogram;
  /** Unix ms. */
  readonly timestampMs: number;
}

/** Writes metrics, family by family. */
export interface ExpositionWriter {
  /** Begins a family: the samples that follow are its. */
  family(head: FamilyHead): void;
  sample(sample: WrittenSample): void;
  /** Everything that was written; nothing is written after it. */
  finish(): Uint8Array;
}
