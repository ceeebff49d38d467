import type { IncomingMessage, ServerResponse } from 'node:http';

import { compress, encode } from '@tandem/remote-write';

import { post } from '../../harness/load/write-request.ts';
import { Recorder } from '../../harness/servers/recorder.ts';
import { getJson } from '../../harness/stage/query.ts';
import { has, type OldCommit } from './old-build.ts';
import { LATER_RULES } from './open-work.ts';
import { TENANT_HEADER } from './site.ts';

/** The tenant that one target refuses. Its cluster has the same name. */
export const THROTTLED = 'throttled';
/** The cluster `late` is this far behind, so the partial results of the other partition wait for those of its own. */
const LATE_MS = 5000;

/** `upgraded` turns from 0 to 1 after the upgrade. The average is over both partitions, with unequal shares. */
const HELD_RULES = `
  - name: average
    interval: 1s
    rules: [{ record: 'all:average', expr: 'avg({__name__=~"scrape_number|zero"})', labels: { cluster: average } }]
  - name: alerting
    interval: 1s
    rules:
      - { alert: Firing, expr: 'upgraded >= 0', for: 2s }
      - { alert: Pending, expr: 'upgraded >= 0', for: 1h }
      - { alert: Ending, expr: 'upgraded == 0' }
      - { alert: Beginning, expr: 'upgraded == 1' }
`;

/** Scrapes that leave a tenant's lane, partial results and alerts of rules behind when the old build stops. */
export class HeldWork {
  readonly #upgradedScrape: number;

  /** @param upgradedScrape the number of the first scrape after the upgrade */
  constructor(upgradedScrape = Infinity) {
    this.#upgradedScrape = upgradedScrape;
  }

  async send(url: string, number: number, timestampMs: number): Promise<void> {
    const upgraded = Number(number >= this.#upgradedScrape);
    for (const [tenant, cluster, atMs, values] of [
      ['anonymous', 'late', timestampMs - LATE_MS, { zero: 0, upgraded }],
      [THROTTLED, THROTTLED, timestampMs, { fast: number }],
    ] as const) {
      const series = Object.entries(values).map(([__name__, value]) => ({
        labels: Object.entries({ __name__, __replica__: 'a', cluster }).map(([name, text]) => ({ name, value: text })),
        samples: [{ timestampMs: atMs, value }],
      }));
      const { status, text } = await post(url, compress(encode('v1', series)), { [TENANT_HEADER]: tenant });
      if (status !== 204) throw new Error(`cannot send scrape ${number} of ${cluster}: ${status} ${text}`);
    }
  }
}

/** Returns the rule groups that the recording of a commit has beside the common one. */
export function recordedGroups(commit: OldCommit): string {
  return (has(commit, 'openWork') ? LATER_RULES : '') + (has(commit, 'heldWork') ? HELD_RULES : '');
}

/** Answers 429 to one tenant, and keeps the samples of the others. */
export class ThrottlingRecorder extends Recorder {
  protected override async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.headers[TENANT_HEADER] !== THROTTLED) return super.handle(request, response);
    response.writeHead(429).end();
  }
}

export interface RuleAlert {
  readonly state: string;
  readonly activeAt: string;
}

/** Returns the pending and firing alerts of the rules, by name. */
export async function ruleAlerts(url: string): Promise<Record<string, RuleAlert>> {
  const { data } = (await getJson(`${url}/api/v1/alerts`)) as {
    data: { alerts: (RuleAlert & { labels: { alertname: string } })[] };
  };
  return Object.fromEntries(data.alerts.map(({ labels, state, activeAt }) => [labels.alertname, { state, activeAt }]));
}

/** Returns what the console shows of the audit of `prod`, or null if it has none. */
export async function auditOf(url: string): Promise<object | null> {
  const view = await getJson(`${url}/api/v1/console/views/pair?tenant=anonymous&cluster=prod`);
  return (view as { audit: object | null }).audit;
}
