import { compress, encode } from '@tandem/remote-write';

import type { Sample } from '../../harness/data/samples.ts';
import { post } from '../../harness/load/write-request.ts';
import type { Recorder } from '../../harness/servers/recorder.ts';
import { RULED, TENANT_HEADER } from './site.ts';

/** The tenant's rule file. Its result is the number of the newest scrape. */
export const TENANT_RULES = `
groups:
  - name: own
    interval: 1s
    rules: [{ record: 'own:number', expr: 'max(ruled_number)', labels: { cluster: own } }]
`;

/** The scrapes of the tenant that has a rule file of its own. */
export class RuledTenant {
  async send(url: string, number: number, timestampMs: number): Promise<void> {
    const labels = [
      { name: '__name__', value: 'ruled_number' },
      { name: '__replica__', value: 'a' },
      { name: 'cluster', value: RULED },
    ];
    const body = compress(encode('v1', [{ labels, samples: [{ timestampMs, value: number }] }]));
    const { status, text } = await post(url, body, { [TENANT_HEADER]: RULED });
    if (status !== 204) throw new Error(`cannot send scrape ${number} of ${RULED}: ${status} ${text}`);
  }
}

/** Returns what a store has of the aggregate of `scrape_number` in `prod`, which lacks the label `id`. */
export function aggregatesIn(store: Recorder): readonly Sample[] {
  return [...store.samples('prod')].flatMap(([series, samples]) => (/\bid\b/.test(series) ? [] : samples));
}
