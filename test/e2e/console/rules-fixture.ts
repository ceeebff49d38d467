import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { compress, encode } from '@tandem/remote-write';
import { launchTandem, type TandemPeer } from '@tandem/testing';

import { post } from '../../harness/load/write-request.ts';
import { HOSTILE } from './browser.ts';

/** What `tandem up` and `tandem console` have in common. */
export const SHARED_CONFIG = 'stream: { partitions: 1 }\ndedup: { watermark_delay: 10s }\n';

const HTTP_RULES = [
  { record: 'job:requests:sum', expr: 'sum by (job) (requests)' },
  { record: 'requests:sum', expr: 'sum(job:requests:sum)', labels: { team: 'web' } },
  { record: 'job:errors:rate5m', expr: 'sum by (job) (rate(errors_total[5m]))' },
  { record: 'requests:clash', expr: 'label_replace(sum by (job) (requests), "job", "all", "job", ".*")' },
  { record: 'requests:next', expr: 'sum(requests offset -5m)' },
  { alert: 'NoRequests', expr: 'requests == 0' },
];

/** Starts `tandem up` with rules in every state, and further groups. */
export function launchWithRules(dir: string, groups: readonly object[] = []): Promise<TandemPeer> {
  const odd = {
    record: 'odd:requests',
    expr: `sum(requests{job=${JSON.stringify(HOSTILE)}})`,
    labels: { odd: HOSTILE },
  };
  const own = [
    { name: 'http', interval: '2s', rules: HTTP_RULES },
    { name: HOSTILE, interval: '2s', rules: [odd] },
  ];
  writeFileSync(join(dir, 'rules.yml'), JSON.stringify({ groups: [...own, ...groups] }));
  const config = `${SHARED_CONFIG}rollup: { rule_files: [rules.yml], unsupported: skip, alerting: { enabled: false } }`;
  return launchTandem({ command: 'up', dir, config });
}

interface Requests {
  readonly value?: number;
  readonly credentials?: Readonly<Record<string, string>>;
  /** The age of each sample. By default they reach back far enough for evaluations to have them. */
  readonly agesMs?: readonly number[];
}

/** Sends `requests` from two instances of each job. */
export async function writeRequests(
  url: string,
  jobs: readonly string[],
  tenant?: string,
  { value = 21, credentials = {}, agesMs = [20_000, 0] }: Requests = {},
): Promise<void> {
  const samples = agesMs.map((agoMs) => ({ timestampMs: Date.now() - agoMs, value }));
  const series = jobs.flatMap((job) =>
    ['one', 'two'].map((instance) => ({
      labels: Object.entries({ __name__: 'requests', instance, job }).map(([name, value]) => ({ name, value })),
      samples,
    })),
  );
  const headers = tenant === undefined ? {} : { 'x-scope-orgid': tenant };
  const { status, text } = await post(url, compress(encode('v1', series)), { ...headers, ...credentials });
  if (status !== 204) throw new Error(`cannot write: ${status} ${text}`);
}

/** Asks the console for a view, and returns the answer with its status. */
export async function view(url: string, name: string, query: object, headers: object = {}): Promise<object> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json', ...headers } };
  const response = await fetch(`${url}/api/v1/console/views/${name}`, { ...request, body: JSON.stringify(query) });
  return { status: response.status, ...((await response.json()) as object) };
}
