import { type Acknowledgement, type Alert, hasBegunAnew, isEndedBySender, isResolved } from '@tandem/alertmanager';

import type { Hearing } from '../members/hearing.ts';
import type { LogClock } from '../members/log-clock.ts';
import type { SilenceTopic } from '../silences/silence-topic.ts';
import type { AlertsState } from '../state/alerts-state.ts';

interface Watched {
  readonly clock: LogClock;
  readonly silences: SilenceTopic;
  readonly state: AlertsState;
  readonly hearing: Hearing;
}

/** Expires the acknowledgements whose episode is over. Every instance does so, because each may be the first to know. */
export class AcknowledgementEnds {
  readonly #stores: Watched;
  /** The IDs of those whose alert has ended and fires again. */
  readonly #outlived = new Set<string>();

  constructor(stores: Watched) {
    this.#stores = stores;
  }

  /**
   * Notes a recurrence as it arrives. If the end had not reached the log by then, the alert gets its old start back
   * there, and nothing shows later that it has ended.
   */
  received(fingerprint: string, before: Alert | undefined, alert: Alert): void {
    if (before === undefined || !isEndedBySender(before) || isEndedBySender(alert)) return;
    const { clock, silences, state } = this.#stores;
    for (const acknowledgement of silences.table.acknowledgements.of(fingerprint, before, clock.now())) {
      if (isEarlier(before, acknowledgement) || before.updatedAtMs < acknowledgement.silence.startsAtMs) continue;
      this.#outlived.add(acknowledgement.silence.id);
      state.senders.beganAgain(fingerprint, alert);
    }
  }

  /** Call it every second. */
  async expire(): Promise<void> {
    const { clock, silences } = this.#stores;
    const nowMs = clock.now();
    const over = silences.table.acknowledgements.active(nowMs).filter((one) => this.#isOver(one, nowMs));
    this.#outlived.clear();
    await Promise.all(over.map(({ silence }) => silences.expire(silence.id)));
  }

  #isOver(acknowledgement: Acknowledgement, nowMs: number): boolean {
    if (this.#outlived.has(acknowledgement.silence.id)) return true;
    const { state, hearing } = this.#stores;
    const { fingerprint } = acknowledgement;
    const alert = state.alerts.get(fingerprint);
    if (alert === undefined || isEarlier(alert, acknowledgement)) return false;
    if (hasBegunAnew(acknowledgement, alert)) return true;
    return isResolved(alert, nowMs) && !hearing.mayHaveMissed(alert, state.senders.of(fingerprint));
  }
}

/**
 * Checks whether an alert is of an episode before the acknowledged one, which this instance may not have read yet. A
 * start can lie ahead, but the episode had begun by the time it was taken.
 */
function isEarlier({ endsAtMs }: Alert, { alertStartsAtMs, silence }: Acknowledgement): boolean {
  return endsAtMs < Math.min(alertStartsAtMs, silence.startsAtMs);
}
