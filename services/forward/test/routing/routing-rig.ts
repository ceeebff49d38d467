import { compress, encode, type Protocol } from '@tandem/remote-write';
import type { WriteOutcome } from '@tandem/remote-write/client';

import type { Rig } from '../queue/rig.ts';
import type { Received } from '../queue/store.ts';

export const DROP_NAMESPACE = { write_relabel_configs: [{ action: 'labeldrop', regex: 'namespace' }] };

export function routed(tenantFrom: object = {}, config: object = {}): object {
  return { tenant_header: 'X-Scope-OrgID', tenant_from: { label: 'namespace', ...tenantFrom }, ...config };
}

/**
 * Appends a record with one sample of each series, at the time of its offset. A series is `name@namespace`, or a name
 * without that label.
 */
export function appendSeries(rig: Rig, series: readonly string[], protocol: Protocol = 'v1'): void {
  const timestampMs = rig.records.length;
  const inputs = series.map((text) => {
    const [name = '', namespace] = text.split('@');
    const own = namespace === undefined ? [] : [{ name: 'namespace', value: namespace }];
    return { labels: [{ name: '__name__', value: name }, ...own], samples: [{ value: 1, timestampMs }] };
  });
  const value = compress(encode(protocol, inputs));
  rig.append(
    series.map((text) => [text, timestampMs]),
    protocol,
    { value },
  );
}

export function accepted({ samples }: Received): WriteOutcome {
  return { outcome: 'delivered', status: 204, written: { samples: samples.length, histograms: 0, exemplars: 0 } };
}

/** Returns a request's samples as `tenant/name time`. */
export function samplesOf({ tenant, samples }: Received): string[] {
  return samples.map(([name, time]) => `${tenant}/${name} ${time}`);
}

/** Makes the store accept all requests that `fails` has no answer to, and returns the list of what it has accepted. */
export function storeOf(rig: Rig, fails: (request: Received) => WriteOutcome | undefined = () => undefined): string[] {
  const stored: string[] = [];
  rig.store.answer = (request) => {
    const failure = fails(request);
    if (failure === undefined) stored.push(...samplesOf(request));
    return failure ?? accepted(request);
  };
  return stored;
}
