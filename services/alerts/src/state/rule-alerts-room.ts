import type { Alert } from '@tandem/alertmanager';
import { alertBytes, type MemoryBudget, roomForAlerts } from '@tandem/runtime/memory';

import { totalLength } from './alert-size.ts';

/** The records of alerts from Tandem's own rules have this in place of an instance's name. */
export const RULES_SOURCE = 'rollup';

/** The estimate of an alert includes what rollup and the notifier hold. */
const OWN_SHARE = 2 / 3;

/**
 * Bounds the alerts that Tandem's own rules have put into the log. Rollup may have had more memory than this process,
 * which reads them again at every start.
 */
export class RuleAlertsRoom {
  readonly #budget: Pick<MemoryBudget, 'limitBytes'>;
  readonly #byFingerprint = new Map<string, { readonly rule: string; readonly bytes: number }>();
  /** By the name and cluster of the alerts. */
  readonly #ruleBytes = new Map<string, number>();
  #bytes = 0;

  constructor(budget: Pick<MemoryBudget, 'limitBytes'>) {
    this.#budget = budget;
  }

  /** Counts a new alert, or returns false if there is no room for it. */
  take(fingerprint: string, { labels, annotations }: Alert): boolean {
    const rule = JSON.stringify([labels.get('alertname'), labels.get('cluster')]);
    const bytes = Math.ceil(
      OWN_SHARE * alertBytes(labels.size + annotations.size, totalLength(labels) + totalLength(annotations)),
    );
    const heldBytes = this.#ruleBytes.get(rule) ?? 0;
    if (heldBytes > roomForAlerts(this.#budget.limitBytes, this.#bytes - heldBytes)) return false;
    this.#byFingerprint.set(fingerprint, { rule, bytes });
    this.#ruleBytes.set(rule, heldBytes + bytes);
    this.#bytes += bytes;
    return true;
  }

  release(fingerprint: string): void {
    const taken = this.#byFingerprint.get(fingerprint);
    if (taken === undefined) return;
    this.#byFingerprint.delete(fingerprint);
    const leftBytes = (this.#ruleBytes.get(taken.rule) ?? 0) - taken.bytes;
    if (leftBytes > 0) this.#ruleBytes.set(taken.rule, leftBytes);
    else this.#ruleBytes.delete(taken.rule);
    this.#bytes -= taken.bytes;
  }
}
