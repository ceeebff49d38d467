import { isElectable } from '../election/pair.ts';
import { type SamplesHeaders } from '@tandem/records';

import { type TallyPlace } from './tally.ts';

/**
 * Returns the key under which a record is counted.
 *
 * @param epoch the epoch whose catch-up re-reads the record, if any
 */
export function placeOf(
  { timestampMs }: { readonly timestampMs: number },
  { tenant, pair }: Pick<SamplesHeaders, 'tenant' | 'pair'>,
  epoch?: number,
): TallyPlace {
  return { tenant, pair: pair !== undefined && isElectable(pair.replica) ? pair : undefined, timestampMs, epoch };
}
