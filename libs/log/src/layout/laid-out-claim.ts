import { LogError } from '../log-error.ts';
import { type Claim, type RecordAppender } from '../log.ts';
import { type LayoutMap } from './layout-map.ts';

/** What a claim is seen by. */
export interface LaidOutClaimOptions {
  readonly topic: string;
  /** Where to read on, if not where the driver says. */
  readonly position: number | undefined;
  readonly map: LayoutMap;
  readonly log: RecordAppender;
}

/**
 * A claim by the names and offsets that a partition has in its layout. A position in the past of the partition has no place in the
 * driver: until that is read to its end, the group's position stays what it was, and who takes the partition over reads it again.
 */
export function laidOutClaim(claim: Claim, { topic, position, map, log }: LaidOutClaimOptions): Claim {
  const { partition, signal } = claim;
  const base = map.baseOf(topic, partition);
  return {
    topic,
    partition,
    signal,
    position: position ?? claim.position + base,
    commit: async (next, outputs = []) => {
      const records = outputs.map((record) => map.outgoing(record));
      if (next >= base) return claim.commit(next - base, records);
      if (signal.aborted)
        throw new LogError('fenced', `cannot commit "${topic}" partition ${partition}: the claim is over`);
      if (records.length > 0) await log.append(records);
    },
  };
}
