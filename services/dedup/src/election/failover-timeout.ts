import { type ElectedState } from './cluster-state.ts';
import { cadenceOf } from './replica-health.ts';
import { type ElectionSettings } from './settings.ts';

/** The learned timeout is this multiple of the replica's longest usual gap. */
const GAPS = 2;

/**
 * Returns how long the elected replica may be silent. A learned timeout is twice the longest usual gap between its
 * records, within the bounds. The configured value applies until enough gaps were seen.
 */
export function failoverTimeoutMs(
  { replicas, replica: elected }: Pick<ElectedState, 'replica' | 'replicas'>,
  { failoverTimeoutMs: chosenMs, learned }: ElectionSettings,
): number {
  if (learned === null) return chosenMs;
  const sight = replicas.find(({ replica }) => replica === elected);
  const cadenceMs = sight === undefined ? undefined : cadenceOf(sight.health);
  const wantedMs = cadenceMs === undefined ? chosenMs : GAPS * cadenceMs;
  return Math.min(Math.max(wantedMs, learned.leastMs), learned.mostMs);
}

/** Returns how much of a pause of all replicas counts as silence of the elected replica. */
export function longestPauseMs(state: Pick<ElectedState, 'replica' | 'replicas'>, settings: ElectionSettings): number {
  return Math.floor(failoverTimeoutMs(state, settings) / 2);
}
