import { type TargetRecord } from '../election/fill/target-watch.ts';
import { type SamplesHeaders } from '@tandem/records';

/**
 * Converts a record's headers into the input of a fill plan.
 *
 * @param clockMs the partition's clock at the record, Unix ms
 */
export function targetRecordOf(
  { pair, span, downTargets }: Pick<SamplesHeaders, 'pair' | 'span' | 'downTargets'>,
  clockMs: number,
): TargetRecord {
  return { replica: pair?.replica ?? '', timestampMs: clockMs, downTargets, ...span };
}
