// Reads PrometheusRule resources, and selects them as the Prometheus Operator does.
import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { describeError } from '@tandem/runtime/errors';
import { sleep } from '@tandem/runtime/time';

import type { KubernetesConfig, LabelSelector } from '../config/set-keys.ts';
import { type Collection, connect, type KubernetesApi, type KubernetesObject } from './kubernetes-api.ts';
import { KUBERNETES, type Listing, type Offer, setNameOf } from './rule-set.ts';
import type { RuleSetSource, SourceContext } from './source.ts';

const GROUP = '/apis/monitoring.coreos.com/v1';
const LIST_TIMEOUT_MS = 30_000;
/** A watch whose connection has died silently hides a change for this long at most. */
const WATCH_MS = 120_000;
/** Changes that follow each other closely are listed together. */
const PAUSE_MS = 1000;
const RETRY_MS = 3000;

/** The PrometheusRule resources that `rollup.kubernetes` selects. */
export const RESOURCES: RuleSetSource = {
  mayHaveSetsForAllTenants: true,
  reloadedKeys: [],
  listForCheck: () => [],
  isConfigured: ({ kubernetes }) => kubernetes.rule_selector !== undefined,
  open({ kubernetes }, context) {
    if (kubernetes.rule_selector === undefined) return () => [];
    let last: Listing = { origin: KUBERNETES, tenant: null, state: 'pending' };
    void watchResources(kubernetes, context, (listing) => (last = listing));
    return () => [last];
  },
};

/** Reports the selected resources, and again after each change or failure, until the signal aborts. */
async function watchResources(
  config: KubernetesConfig,
  { signal, logger }: SourceContext,
  onListing: (listing: Listing) => void,
): Promise<void> {
  const common = { origin: KUBERNETES, tenant: null };
  let couldWatch = true;
  while (!signal.aborted) {
    const round = new AbortController();
    const end = (): void => round.abort(new Error('the API server did not answer in time'));
    signal.addEventListener('abort', end);
    let timer = setTimeout(end, LIST_TIMEOUT_MS);
    let pauseMs = PAUSE_MS;
    try {
      const api = await connect(config.kubeconfig_file);
      const { offers, changed } = await listResources(api, config, round.signal);
      clearTimeout(timer);
      timer = setTimeout(end, WATCH_MS);
      onListing({ ...common, state: 'listed', offers });
      const error: unknown = await changed().catch((cause: unknown) => cause);
      if (error !== undefined && couldWatch)
        logger.warn({ error }, 'cannot watch the resources, so listing them again');
      couldWatch = error === undefined;
      if (!couldWatch) pauseMs = RETRY_MS;
    } catch (error) {
      onListing({ ...common, state: 'failed', problem: `cannot read from Kubernetes: ${describeError(error)}` });
      pauseMs = RETRY_MS;
    }
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
    end();
    await sleep(pauseMs, signal);
  }
}

async function listResources(
  api: KubernetesApi,
  config: KubernetesConfig,
  signal: AbortSignal,
): Promise<{ readonly offers: readonly Offer[]; readonly changed: () => Promise<void> }> {
  const scope = config.rule_namespace_selector === undefined ? `/namespaces/${api.namespace}` : '';
  const rules = { path: `${GROUP}${scope}/prometheusrules`, labelSelector: selectorText(config.rule_selector) };
  const namespaces = { path: '/api/v1/namespaces', labelSelector: selectorText(config.rule_namespace_selector) };
  const watches: (() => Promise<void>)[] = [];
  const list = async (collection: Collection): Promise<readonly KubernetesObject[]> => {
    const found = await api.list(collection, signal);
    watches.push(() => api.changed(collection, found, signal));
    return found.items;
  };
  const all = await list(rules);
  const names =
    namespaces.labelSelector === '' ? undefined : (await list(namespaces)).map(({ metadata }) => metadata.name);
  const selected = all.filter(({ metadata: { namespace = '' } }) => names?.includes(namespace) ?? true);
  return {
    offers: selected.map((resource) => offerOf(resource, config, api.namespace)),
    changed: () => Promise.race(watches.map((watch) => watch())),
  };
}

function selectorText(selector: LabelSelector | undefined): string {
  const equal = Object.entries(selector?.matchLabels ?? {}).map(([key, value]) => `${key}=${value}`);
  const others = (selector?.matchExpressions ?? []).map(({ key, operator, values }) => {
    if (operator === 'In' || operator === 'NotIn') return `${key} ${operator.toLowerCase()} (${values.join()})`;
    return operator === 'Exists' ? key : `!${key}`;
  });
  return [...equal, ...others].join();
}

function offerOf({ metadata, spec }: KubernetesObject, config: KubernetesConfig, ownNamespace: string): Offer {
  const { name, namespace = '', labels = {} } = metadata;
  const labelled = Object.entries(labels).find(([key]) => key === config.tenant_label)?.[1] ?? null;
  const tenant = config.namespace_tenants && namespace !== ownNamespace ? namespace : labelled;
  const isPerCluster = config.per_cluster.some((pattern) => matches(pattern, `${namespace}/${name}`));
  const common = { name: setNameOf(tenant, `${KUBERNETES}/${namespace}/${name}`), tenant, isPerCluster };
  if (tenant === null || isValidTenant(tenant)) return { ...common, text: JSON.stringify(spec ?? {}), problem: null };
  return { ...common, text: null, problem: `its label ${config.tenant_label} names no tenant: ${TENANT_RULE}` };
}

function matches(pattern: string, text: string): boolean {
  const source = pattern
    .replaceAll(/[\\^$.+()[\]{}|]/gu, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll('?', '.');
  return new RegExp(`^${source}$`, 'u').test(text);
}
