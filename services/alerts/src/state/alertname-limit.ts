import { type Alert, isResolved } from '@tandem/alertmanager';

/** Enforces `--alerts.per-alertname-limit`. */
export class AlertnameLimit {
  readonly #limit: number;
  /** Fingerprints by name. */
  readonly #byName = new Map<string, Set<string>>();

  /** A limit of 0 admits everything. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /**
   * Admits an alert if it is already known or its name has a free slot. A resolved alert gives up its slot.
   *
   * @param find looks up a known alert
   */
  admits(
    fingerprint: string,
    { labels }: Alert,
    nowMs: number,
    find: (fingerprint: string) => Alert | undefined,
  ): boolean {
    if (this.#limit === 0) return true;
    const name = labels.get('alertname') ?? '';
    const fingerprints = this.#byName.get(name);
    if (fingerprints === undefined || fingerprints.has(fingerprint) || fingerprints.size < this.#limit) return true;
    for (const candidate of fingerprints) {
      const alert = find(candidate);
      if (alert !== undefined && !isResolved(alert, nowMs)) continue;
      fingerprints.delete(candidate);
      return true;
    }
    return false;
  }

  add(fingerprint: string, { labels }: Alert): void {
    if (this.#limit === 0) return;
    const name = labels.get('alertname') ?? '';
    const fingerprints = this.#byName.get(name) ?? new Set();
    this.#byName.set(name, fingerprints.add(fingerprint));
  }

  delete(fingerprint: string, { labels }: Alert): void {
    const name = labels.get('alertname') ?? '';
    const fingerprints = this.#byName.get(name);
    if (fingerprints?.delete(fingerprint) === true && fingerprints.size === 0) this.#byName.delete(name);
  }
}
