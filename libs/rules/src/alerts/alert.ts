import type { Label } from '@tandem/prometheus/series';
import { labelsKey } from '@tandem/promql';

/** A pending, firing or recently resolved alert. All times are evaluation times, Unix ms. */
export interface Alert {
  /** They are sorted by name and include `alertname`, but not the external labels. */
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  readonly value: number;
  readonly activeAtMs: number;
  /** It is unset while the alert is pending. */
  readonly firedAtMs: number | undefined;
  readonly resolvedAtMs: number | undefined;
  /** It is set while only `keep_firing_for` holds the alert. */
  readonly keepFiringSinceMs: number | undefined;
}

/** An alerting rule after an evaluation. */
export interface RuleAlerts {
  readonly name: string;
  /** Equals `alerting.key` of the rule. A removed rule stays in the snapshots while it has resolved alerts. */
  readonly key: string;
  readonly expression: string;
  /** The rule's labels as they were written. */
  readonly labels: readonly Label[];
  /** Why the evaluation failed, or the empty string if the rule is healthy. */
  readonly error: string;
  readonly alerts: readonly Alert[];
}

/** The alerts of one rule group and lane after an evaluation. The one with the latest time counts, in any partition. */
export interface Snapshot {
  readonly tenant: string;
  /** It is set if the group has a lane for each cluster. */
  readonly cluster?: string | undefined;
  /** Whether it only repeats the last snapshots of the tenant's clusters. */
  readonly isSummary?: boolean;
  readonly file: string;
  readonly group: string;
  /** The evaluation time, Unix ms. */
  readonly timeMs: number;
  /** When the evaluation became due (Unix ms), unless it followed an outage or a backlog. */
  readonly dueAtMs?: number | undefined;
  readonly intervalMs: number;
  /** Whether the group has lost its alerting rules, or the cluster is gone. All its alerts are resolved then, and no snapshot follows. */
  readonly isFinal: boolean;
  /** A rule that is healthy and has no alerts is left out, which keeps a quiet group's snapshot small. */
  readonly rules: readonly RuleAlerts[];
}

export function stateOf({ firedAtMs, resolvedAtMs }: Alert): 'pending' | 'firing' | 'resolved' {
  if (resolvedAtMs !== undefined) return 'resolved';
  return firedAtMs === undefined ? 'pending' : 'firing';
}

/** Whether an alert is pending or firing. */
export function isActive({ resolvedAtMs }: Alert): boolean {
  return resolvedAtMs === undefined;
}

/** Returns an alert to which nothing has happened later than a time. */
export function alertBy(alert: Alert, timeMs: number): Alert {
  const by = (ms: number | undefined): number | undefined => ms && Math.min(ms, timeMs);
  const { activeAtMs, firedAtMs, resolvedAtMs, keepFiringSinceMs } = alert;
  return {
    ...alert,
    activeAtMs: Math.min(activeAtMs, timeMs),
    firedAtMs: by(firedAtMs),
    resolvedAtMs: by(resolvedAtMs),
    keepFiringSinceMs: by(keepFiringSinceMs),
  };
}

const keys = new WeakMap<Alert['labels'], string>();

/** Returns the label key of an alert. It is spelt out once, however many evaluations the alert lasts. */
export function keyOf({ labels }: Pick<Alert, 'labels'>): string {
  let key = keys.get(labels);
  if (key === undefined) keys.set(labels, (key = labelsKey(labels)));
  return key;
}
