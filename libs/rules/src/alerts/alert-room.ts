import type { Alert } from './alert.ts';

/** An alert, or a result that would become one. */
export type WantedAlert = Pick<Alert, 'labels'> & Partial<Pick<Alert, 'annotations' | 'resolvedAtMs'>>;

/** Why a rule gets no new alerts. What is not known is empty. */
export interface AlertsRefusal {
  readonly cluster: string;
  /** The name of the label that grew. */
  readonly label: string;
  readonly problem: string;
}

export interface RefusedAlerts extends AlertsRefusal {
  /** The name of the rule. */
  readonly name: string;
  readonly tenant: string;
}

/** Decides whether there is memory for more alerts. */
export interface AlertRoom {
  /** Says why a rule may not have some alerts in place of those that it holds, if it may not. */
  refusalOf(wanted: readonly WantedAlert[], held: readonly Alert[], clusterLabel: string): AlertsRefusal | undefined;
  /** Learns that a rule has other alerts now. */
  replace(held: readonly Alert[], next: readonly Alert[]): void;
}
