import { type FloatHistogram } from './float-histogram.ts';

/** Whether stores take a histogram: after a subtraction it may have fewer than no observations. */
export function isStorable({ count, zeroCount, positive, negative }: FloatHistogram): boolean {
  return !(count < 0 || zeroCount < 0 || [positive, negative].some(({ counts }) => counts.some((one) => one < 0)));
}
