import { lookup, resolveSrv } from 'node:dns/promises';
import { posix } from 'node:path';

import { labelsOf, labelValue, sortedByName } from '@tandem/promql';
import { relabelingOf } from '@tandem/remote-write/relabel-config';
import { describeError } from '@tandem/runtime/errors';
import { type ClientContext, HttpClient, oneLine, Redactor } from '@tandem/runtime/http-client';
import { httpConfigOf } from '@tandem/runtime/http-config';

import { type AlertmanagerConfig, isAddress } from './config.ts';
import type { Destination, Discovery, OutgoingAlert } from './destination.ts';
import { recordOf } from './outgoing-labels.ts';

const MAX_RESPONSE_BYTES = 64 * 1024;
/** With these, Alertmanager has taken the valid alerts or will never take any, so another attempt cannot help. */
const REFUSALS: ReadonlySet<number> = new Set([400, 413, 422]);
/** Each record of the type SRV has a port of its own. */
export type Resolve = (name: string, type: 'SRV' | 'A' | 'AAAA') => Promise<readonly { name: string; port?: number }[]>;

const resolveInDns: Resolve = async (name, type) => {
  if (type === 'SRV') return resolveSrv(name);
  // Unlike a plain query, a lookup follows the search domains, as Prometheus does.
  const found = await lookup(name, { all: true, family: type === 'A' ? 4 : 6 });
  return found.map(({ address }) => ({ name: type === 'A' ? address : `[${address}]` }));
};

type Target = Readonly<Record<string, string>>;

/**
 * Returns the discoveries of an entry in `alertmanagers`: one for its fixed addresses and one for each DNS name, so
 * that a name that does not resolve holds up no other.
 */
export function alertmanagerDiscoveries(
  config: AlertmanagerConfig,
  context: Omit<ClientContext, 'redactor'>,
  resolve: Resolve = resolveInDns,
): readonly Discovery[] {
  const discovery = (name: string, targets: () => Promise<readonly Target[]>): Discovery => {
    const redactor = new Redactor();
    const client = new HttpClient(httpConfigOf(config), { ...context, redactor });
    return {
      name,
      find: async () => urlsOf(await targets(), config).map((url) => alertmanagerAt(url, config, client, redactor)),
      close: () => client.close(),
    };
  };
  const fixed = config.static_configs.flatMap(({ targets, labels }) =>
    targets.map((address) => ({ ...labels, __address__: address })),
  );
  const byName = config.dns_sd_configs.flatMap(({ names, type, port }) =>
    names.map((name) =>
      discovery(name, async () =>
        (await resolve(name, type)).map((record) => ({
          __address__: `${record.name}:${record.port ?? port ?? 0}`,
          __meta_dns_name: name,
        })),
      ),
    ),
  );
  return [discovery('static_configs', () => Promise.resolve(fixed)), ...byName];
}

/** @throws {Error} if relabeling leaves a target without a valid address */
function urlsOf(targets: readonly Target[], config: AlertmanagerConfig): readonly URL[] {
  const relabeling = relabelingOf(config.relabel_configs);
  const defaults = { __scheme__: config.scheme, __alerts_path__: posix.join('/', config.path_prefix, 'api/v2/alerts') };
  return targets.flatMap((target) => {
    const given = sortedByName(labelsOf(Object.entries({ ...target, ...defaults })));
    const labels = relabeling === undefined ? given : relabeling(given);
    if (labels === undefined) return [];
    const scheme = labelValue(labels, '__scheme__');
    const address = labelValue(labels, '__address__');
    if (!isAddress(address) || !/^https?$/u.test(scheme)) {
      throw new Error('relabel_configs must leave host:port in __address__, and http or https in __scheme__');
    }
    const url = new URL(`${scheme}://${address}`);
    url.pathname = labelValue(labels, '__alerts_path__');
    return [url];
  });
}

function alertmanagerAt(url: URL, config: AlertmanagerConfig, client: HttpClient, redactor: Redactor): Destination {
  const { tenant_header: header, timeout: timeoutMs } = config;
  const clean = (text: string): string => oneLine(redactor.redact(text));
  return {
    name: url.href,
    config,
    async post(alerts, tenant, signal) {
      const headers = {
        'content-type': 'application/json',
        ...(header === undefined ? {} : { [header.toLowerCase()]: tenant }),
      };
      const body = JSON.stringify(alerts.map(toJson));
      const limits = { timeoutMs, signal, maxResponseBytes: MAX_RESPONSE_BYTES };
      const { status, text } = await client
        .request({ url, method: 'POST', headers, body, redirects: 'resend', ...limits })
        .catch((error: unknown) => Promise.reject(new Error(clean(describeError(error)))));
      if (status >= 200 && status < 300) return undefined;
      const problem = `it answered ${status}: ${clean(text)}`;
      // The answer does not say which alerts were invalid.
      if (REFUSALS.has(status)) return { alerts: alerts.length, problem };
      throw new Error(problem);
    },
  };
}

function toJson({ labels, annotations, startsAtMs, endsAtMs, generatorUrl }: OutgoingAlert): object {
  return {
    labels: recordOf(labels),
    annotations: recordOf(annotations),
    startsAt: new Date(startsAtMs).toISOString(),
    endsAt: new Date(endsAtMs).toISOString(),
    generatorURL: generatorUrl,
  };
}
