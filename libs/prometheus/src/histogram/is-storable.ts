import { type FloatHistogram } from './float-histogram.ts';

/** Checks for negative counts, which a subtraction can produce and which storage rejects. */
export function isStorable({ count, zeroCount, positive, negative }: FloatHistogram): boolean {
  return !(count < 0 || zeroCount < 0 || [positive, negative].some(({ counts }) => counts.some((one) => one < 0)));
}
