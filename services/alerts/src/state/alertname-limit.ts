import { isResolved, type Alert } from '@tandem/alertmanager';

/** Enforces `--alerts.per-alertname-limit`. */
export class AlertnameLimit {
  readonly #limit: number;
  /** Fingerprints by name. */
  readonly #known = new Map<string, Set<string>>();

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
    const known = this.#known.get(name);
    if (known === undefined || known.has(fingerprint) || known.size < this.#limit) return true;
    for (const one of known) {
      const alert = find(one);
      if (alert !== undefined && !isResolved(alert, nowMs)) continue;
      known.delete(one);
      return true;
    }
    return false;
  }

  add(fingerprint: string, { labels }: Alert): void {
    if (this.#limit === 0) return;
    const name = labels.get('alertname') ?? '';
    const known = this.#known.get(name) ?? new Set();
    this.#known.set(name, known.add(fingerprint));
  }

  delete(fingerprint: string, { labels }: Alert): void {
    const name = labels.get('alertname') ?? '';
    const known = this.#known.get(name);
    if (known?.delete(fingerprint) === true && known.size === 0) this.#known.delete(name);
  }
}
