import type { Alert } from '../alerts/alert.ts';
import { type Acknowledgement, hasBegunAnew } from './acknowledgement.ts';
import { silenceState } from './silence.ts';

const NONE: readonly Acknowledgement[] = [];

/** Finds acknowledgements by their alert. */
export class AcknowledgementIndex {
  readonly #byId = new Map<string, Acknowledgement>();
  readonly #byFingerprint = new Map<string, readonly Acknowledgement[]>();

  add(acknowledgement: Acknowledgement): void {
    const { fingerprint, silence } = acknowledgement;
    this.#byId.set(silence.id, acknowledgement);
    this.#byFingerprint.set(fingerprint, [...(this.#byFingerprint.get(fingerprint) ?? []), acknowledgement]);
  }

  has(id: string): boolean {
    return this.#byId.has(id);
  }

  delete(id: string): void {
    const gone = this.#byId.get(id);
    if (gone === undefined) return;
    this.#byId.delete(id);
    const rest = this.#byFingerprint.get(gone.fingerprint)?.filter((other) => other !== gone) ?? [];
    if (rest.length === 0) this.#byFingerprint.delete(gone.fingerprint);
    else this.#byFingerprint.set(gone.fingerprint, rest);
  }

  active(nowMs: number): readonly Acknowledgement[] {
    return [...this.#byId.values()].filter(({ silence }) => silenceState(silence, nowMs) === 'active');
  }

  /** Returns those that hold for an alert. There are several if people took it on different instances at once. */
  of(fingerprint: string, alert: Pick<Alert, 'startsAtMs' | 'endsAtMs'>, nowMs: number): readonly Acknowledgement[] {
    const holds = (one: Acknowledgement): boolean =>
      silenceState(one.silence, nowMs) === 'active' && !hasBegunAnew(one, alert);
    return this.#byFingerprint.get(fingerprint)?.filter(holds) ?? NONE;
  }

  /** Returns the last end among those of the alert's earlier episodes in Unix ms, or 0 if there are none. */
  earlierEndMs(fingerprint: string, alert: Pick<Alert, 'startsAtMs' | 'endsAtMs'>): number {
    const earlier = this.#byFingerprint.get(fingerprint)?.filter((one) => hasBegunAnew(one, alert)) ?? NONE;
    return earlier.reduce((lastMs, { silence }) => Math.max(lastMs, silence.endsAtMs), 0);
  }
}
