import { clusterOfSeries } from '@tandem/prometheus/series';
import { roomForAlerts } from '@tandem/runtime/memory';

import type { Alert } from '../alerts/alert.ts';
import { bytesOfAlert } from './alert-sizes.ts';

/** Bounds what is read of a snapshot, whose writer may have had more memory. */
export interface ReadLimit {
  readonly limitBytes: number;
  readonly clusterLabelOf: (tenant: string) => string;
}

/** Collects the stored alerts of one rule. A cluster with too many leaves room for those that come after it. */
export class ReadBack {
  readonly alerts: Alert[] = [];
  isComplete = true;
  readonly #limitBytes: number;
  readonly #clusterLabel: string;
  readonly #clusterBytes = new Map<string, number>();
  #bytes = 0;

  constructor(tenant: string, limit: ReadLimit | undefined) {
    this.#limitBytes = limit?.limitBytes ?? Infinity;
    this.#clusterLabel = limit?.clusterLabelOf(tenant) ?? '';
  }

  add(alert: Alert): void {
    const cluster = clusterOfSeries(alert.labels, this.#clusterLabel);
    const heldBytes = this.#clusterBytes.get(cluster) ?? 0;
    if (heldBytes > roomForAlerts(this.#limitBytes, this.#bytes - heldBytes)) {
      this.isComplete = false;
      return;
    }
    const bytes = bytesOfAlert(alert);
    this.#clusterBytes.set(cluster, heldBytes + bytes);
    this.#bytes += bytes;
    this.alerts.push(alert);
  }
}
