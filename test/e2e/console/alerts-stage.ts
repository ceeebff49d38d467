import type { Page } from 'playwright-core';

export interface PostedAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly generatorURL?: string;
  readonly startsAt?: string;
}

/** The team `db` has a receiver of its own, whose name is not a regular expression that matches it. */
export function alertmanagerYaml(webhookUrl: string, groupWait = '1s'): string {
  return `
global: { resolve_timeout: 1h }
route:
  receiver: ops
  group_by: [alertname]
  group_wait: ${groupWait}
  group_interval: 1h
  routes: [{ receiver: 'db (pager)', matchers: ['team="db"'] }]
inhibit_rules: [{ source_matchers: ['alertname="DiskFull"'], target_matchers: ['alertname="SlowQueries"'] }]
receivers:
  - { name: ops, webhook_configs: [{ url: '${webhookUrl}' }] }
  - { name: 'db (pager)', webhook_configs: [{ url: '${webhookUrl}' }] }
`;
}

export async function postJson(url: string, body: unknown, headers: Record<string, string> = {}): Promise<Response> {
  return fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });
}

export async function postAlerts(base: string, alerts: readonly PostedAlert[]): Promise<void> {
  const response = await postJson(`${base}/api/v2/alerts`, alerts);
  if (!response.ok) throw new Error(`cannot post alerts: ${await response.text()}`);
}

/** Silences a value of a label for two hours, and returns the ID. */
export async function postSilence(base: string, name: string, value: string, more: object = {}): Promise<string> {
  const response = await postJson(`${base}/api/v2/silences`, {
    matchers: [{ name, value, isRegex: false }],
    startsAt: new Date().toISOString(),
    endsAt: new Date(Date.now() + 7_200_000).toISOString(),
    createdBy: 'on-call',
    comment: 'Planned maintenance',
    ...more,
  });
  return ((await response.json()) as { silenceID: string }).silenceID;
}

/** Presses Tab until the focused element has this text or accessible name. */
export async function tabTo(page: Page, name: string): Promise<void> {
  const focused = `(document.activeElement.labels?.[0]?.firstChild ?? document.activeElement).textContent`;
  for (let presses = 0; presses < 100; presses++) {
    await page.keyboard.press('Tab');
    if ((await page.evaluate<string>(focused)) === name) return;
  }
  throw new Error(`the keyboard does not reach "${name}"`);
}
