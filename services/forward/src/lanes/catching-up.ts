/**
 * How far a parked lane is from rejoining the main lane.
 *
 * - `starting`: it has not yet finished a round without failures.
 * - `chasing`: it has more than a round to go. `goal` is the offset that it would have had to reach.
 * - `close`: it has reached the goal of its previous round, but the main lane has left out more since.
 * - `rejoined`: the main lane has its tenant again.
 */
export type CatchingUp =
  | { readonly state: 'starting' | 'rejoined' }
  | { readonly state: 'chasing' | 'close'; readonly goal: number };

/** @param goal the offset from which the main lane has left out none of the tenant's records */
export function catchingUpAfterRound(before: CatchingUp, position: number, goal: number): CatchingUp {
  if (position >= goal) return { state: 'rejoined' };
  return { state: 'goal' in before && position >= before.goal ? 'close' : 'chasing', goal };
}
