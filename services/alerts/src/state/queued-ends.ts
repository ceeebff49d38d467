import { type Alert, type AlertTable, isResolved } from '@tandem/alertmanager';

/** Prometheus sends its next request within 10 s. This is counted in pulses, so that a stall does not use it up. */
const WAIT_PULSES = 10;
/** Further ends take effect at once. */
const MAX_WAITING = 100_000;

interface QueuedEndsOptions {
  readonly alerts: Pick<AlertTable, 'get'>;
  /** Takes an end that has turned out to be real. */
  readonly onEnd: (fingerprint: string, alert: Alert) => void;
  /** Called for one that another post has replaced. */
  readonly onDropped: () => void;
}

interface WaitingEnd {
  readonly alert: Alert;
  /** The end of the stored alert when the wait began. */
  readonly knownEndMs: number | undefined;
  readonly duePulse: number;
}

/**
 * A repetition that has expired in its sender's queue looks like a resolution. Only the fresh repetitions behind it
 * tell the two apart, so a past end that comes out of a queue waits for them.
 */
export class QueuedEnds {
  readonly #options: QueuedEndsOptions;
  readonly #waiting = new Map<string, WaitingEnd>();
  #pulses = 0;

  constructor(options: QueuedEndsOptions) {
    this.#options = options;
  }

  /** Sees every post, and returns whether it keeps this one back. */
  keepsBack(fingerprint: string, alert: Alert, isFromQueue: boolean): boolean {
    const { alerts, onDropped } = this.#options;
    const earlier = this.#waiting.get(fingerprint)?.alert;
    if (!isResolved(alert, alert.updatedAtMs)) {
      if (earlier !== undefined) this.#settle(fingerprint, earlier, alert.startsAtMs >= earlier.endsAtMs);
      return false;
    }
    const known = alerts.get(fingerprint);
    if (!mayBeRepetition(alert, known)) return false;
    if (earlier !== undefined) onDropped();
    else if (!isFromQueue || this.#waiting.size >= MAX_WAITING) return false;
    if (earlier === undefined || alert.endsAtMs > earlier.endsAtMs) {
      this.#waiting.set(fingerprint, { alert, knownEndMs: known?.endsAtMs, duePulse: this.#pulses + WAIT_PULSES });
    }
    return true;
  }

  /** Call it every second. */
  pulse(nowMs: number): void {
    this.#pulses += 1;
    for (const [fingerprint, { alert, knownEndMs, duePulse }] of this.#waiting) {
      if (duePulse > this.#pulses) continue;
      const known = this.#options.alerts.get(fingerprint);
      const isRepeatedToPeer = known !== undefined && known.endsAtMs !== knownEndMs && !isResolved(known, nowMs);
      this.#settle(fingerprint, alert, !isRepeatedToPeer);
    }
  }

  #settle(fingerprint: string, alert: Alert, isReal: boolean): void {
    this.#waiting.delete(fingerprint);
    if (isReal) this.#options.onEnd(fingerprint, alert);
    else this.#options.onDropped();
  }
}

/**
 * Checks whether a repetition is so late that it may expire before the next one comes. For example, it moves the end
 * by a minute, and has only 40 s left.
 */
export function isOverdue({ startsAtMs, endsAtMs, updatedAtMs }: Alert, known: Alert | undefined): boolean {
  if (known === undefined || known.resolvedAtMs === known.endsAtMs || startsAtMs > known.endsAtMs) return false;
  return endsAtMs > known.endsAtMs && endsAtMs - updatedAtMs < 1.5 * (endsAtMs - known.endsAtMs);
}

/** A repetition ends at least a lifetime after the alert's start. Half of that allows for senders that differ. */
function mayBeRepetition({ startsAtMs, endsAtMs }: Alert, known: Alert | undefined): boolean {
  if (endsAtMs <= (known?.resolvedAtMs ?? -Infinity)) return false;
  const lifetimeMs = known === undefined ? 0 : Math.max(known.endsAtMs - known.updatedAtMs, 0);
  return endsAtMs > startsAtMs + lifetimeMs / 2;
}
