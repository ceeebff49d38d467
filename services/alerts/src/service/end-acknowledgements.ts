import { type Acknowledgement, hasBegunAnew, isResolved } from '@tandem/alertmanager';

import type { Stores } from './stores.ts';

/** Expires the acknowledgements whose episode is over. Every instance does so, because each may be the first to know. */
export async function endAcknowledgements({ clock, silences, state, hearing }: Stores): Promise<void> {
  const nowMs = clock.now();
  const isOver = (acknowledgement: Acknowledgement): boolean => {
    const { fingerprint, alertStartsAtMs } = acknowledgement;
    const alert = state.alerts.get(fingerprint);
    // This instance may have read the acknowledgement before the episode that it is about.
    if (alert === undefined || alert.endsAtMs < alertStartsAtMs) return false;
    if (hasBegunAnew(acknowledgement, alert)) return true;
    return isResolved(alert, nowMs) && !hearing.mayHaveMissed(alert, state.senders.of(fingerprint));
  };
  const over = silences.table.acknowledgements.active(nowMs).filter(isOver);
  await Promise.all(over.map(({ silence }) => silences.expire(silence.id)));
}
