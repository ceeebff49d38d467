import { compress, encode } from '@tandem/remote-write';

import { post } from '../../harness/load/write-request.ts';
import { OPERATED, TENANT_HEADER } from './site.ts';

/** The external labels of the pair. Up to 0.7.0 its name was the value of `prometheus` alone. */
export const OPERATED_LABELS = { cluster: 'eu', prometheus: 'monitoring/k8s' } as const;
/** The replica that is pinned. It scrapes later than the other one, so its samples can be told apart. */
export const PINNED = { replica: 'prometheus-k8s-1', laterMs: 300 } as const;

/** The scrapes of a pair with the Prometheus Operator's labels, in the tenant {@link OPERATED}. */
export class OperatedPair {
  async send(url: string, number: number, timestampMs: number): Promise<void> {
    for (const { replica, laterMs } of [{ replica: 'prometheus-k8s-0', laterMs: 0 }, PINNED]) {
      const labels = { __name__: 'fast', ...OPERATED_LABELS, prometheus_replica: replica };
      const series = {
        labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
        samples: [{ timestampMs: timestampMs + laterMs, value: number }],
      };
      const { status, text } = await post(url, compress(encode('v1', [series])), { [TENANT_HEADER]: OPERATED });
      if (status !== 204) throw new Error(`cannot send scrape ${number} of ${replica}: ${status} ${text}`);
    }
  }
}
