import type { TandemPeer } from '@tandem/testing';

import { bodyOf, post } from '../../harness/load/write-request.ts';

export interface ListedGroup {
  readonly file: string;
  readonly source: string;
  readonly tenant?: string;
  readonly perCluster?: true;
  readonly rules: readonly { readonly name: string; readonly query: string; readonly lastError?: string }[];
}

type Server = Pick<TandemPeer, 'url'>;

async function textAt({ url }: Server, path: string, tenant?: string): Promise<string> {
  const headers = tenant === undefined ? {} : { 'x-scope-orgid': tenant };
  return (await fetch(url + path, { headers, signal: AbortSignal.timeout(30_000) })).text();
}

export async function groupsAt(server: Server, tenant?: string): Promise<readonly ListedGroup[]> {
  return (JSON.parse(await textAt(server, '/api/v1/rules', tenant)) as { data: { groups: ListedGroup[] } }).data.groups;
}

/** Returns the expression of each running rule by its file, and the problem of each broken set after an exclamation mark. */
export async function rulesAt(server: Server, tenant?: string): Promise<Record<string, string | undefined>> {
  const entries = (await groupsAt(server, tenant)).map(({ file, source, rules: [rule] }) =>
    source === 'broken' ? ([`!${file}`, rule?.lastError] as const) : ([file, rule?.query] as const),
  );
  return Object.fromEntries(entries);
}

export const metricsAt = (server: Server): Promise<string> => textAt(server, '/metrics');

/** Sends the series `load` of each tenant twice a second, as `loads` has it then. Returns what stops that. */
export function keepSending(server: () => Server, loads: Readonly<Record<string, number>>): () => void {
  const timer = setInterval(() => {
    for (const [tenant, firstValue] of Object.entries(loads)) {
      const body = bodyOf({ metric: 'load', cluster: 'prod', replica: 'a', timestampsMs: [Date.now()], firstValue });
      // Tandem may be restarting.
      post(server().url, body, { 'x-scope-orgid': tenant }).catch(() => undefined);
    }
  }, 500);
  return () => clearInterval(timer);
}

/** Returns the newest results of a tenant by their names. */
export async function resultsAt(server: Server, tenant: string): Promise<Record<string, number>> {
  const text = await textAt(server, `/federate?match[]=${encodeURIComponent('{__name__!="load"}')}`, tenant);
  const samples = text.matchAll(/^([\w:]+)(?:\{.*\})? (\S+)/gmu);
  return Object.fromEntries(Array.from(samples, ([, name = '', result]) => [name, Number(result)]));
}

export const specOf = (record: string, expr: string): object => ({
  groups: [{ name: 'g', rules: [{ record, expr }] }],
});
