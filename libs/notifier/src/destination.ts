import type { Label } from '@tandem/prometheus/series';

import type { AlertmanagerConfig } from './config.ts';

/** An alert as it is sent. Times are Unix ms, and an end in the past means that it has resolved. */
export interface OutgoingAlert {
  readonly labels: readonly Label[];
  readonly annotations: readonly Label[];
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  readonly generatorUrl: string;
}

/** Why a destination has found some alerts invalid. It has taken the others. */
export interface Refusal {
  readonly alerts: number;
  readonly problem: string;
}

/** An Alertmanager, or Tandem's own alerts service. */
export interface Destination {
  /** It appears in metrics and log lines, so it holds no secret. */
  readonly name: string;
  readonly config: Pick<AlertmanagerConfig, 'alert_relabel_configs' | 'survive_outages' | 'tenant_header'>;
  /**
   * Sends alerts. They are all of one tenant if there is a tenant header.
   *
   * @throws {Error} if another attempt may succeed
   */
  post(alerts: readonly OutgoingAlert[], tenant: string, signal: AbortSignal): Promise<Refusal | undefined>;
}

/** Finds destinations, which may come and go. */
export interface Discovery {
  readonly name: string;
  /** @throws {Error} if the destinations that were found last are still the best guess */
  find(signal: AbortSignal): Promise<readonly Destination[]>;
  close?(): Promise<void>;
}
