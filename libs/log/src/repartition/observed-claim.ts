import type { Claim } from '../log.ts';

/** Hears of the writes that have succeeded. */
export interface WriteObserver {
  appended(records: number): void;
  /** @param topic the one that the claim reads */
  committed(topic: string, records: number): void;
}

export function observedClaim(claim: Claim, observer: WriteObserver | undefined): Claim {
  if (observer === undefined) return claim;
  const { topic, partition, position, progress, reset, signal } = claim;
  const commit: Claim['commit'] = async (next, outputs, note) => {
    await claim.commit(next, outputs, note);
    observer.committed(topic, outputs?.length ?? 0);
  };
  return { topic, partition, position, progress, reset, signal, commit };
}
