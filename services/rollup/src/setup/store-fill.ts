import { QueryClient } from '@tandem/query-api';
import { readHttpFile } from '@tandem/query-api/http-file';
import { isFor } from '@tandem/rules/groups';
import type { Logger } from '@tandem/runtime/telemetry';

import { Backfill, type BackfillOptions } from '../backfill/backfill.ts';
import { RecentFill } from '../backfill/recent-fill.ts';
import { selectionsOf } from '../backfill/selections.ts';
import type { Store, StoreFill } from '../past/store.ts';
import type { RollupOptions } from '../rollup.ts';
import { type StoreSource, tenantHeaderOf } from './store-source.ts';

/** The labels by which dedup knows a tenant's clusters and replicas. */
export interface PairLabels {
  readonly clusterLabel: string;
  readonly replicaLabel: string;
  readonly extraReplicaLabels?: readonly string[];
}

interface Connection extends Pick<StoreSource, 'url' | 'dropLabels' | 'ingest'>, ReturnType<typeof readHttpFile> {
  /** The tenant to name in a header, if any. */
  readonly sentTenant: string | undefined;
  readonly labels: PairLabels;
  readonly version: string;
  readonly logger: Logger;
}

type Task = Pick<
  BackfillOptions,
  'log' | 'settings' | 'layout' | 'tenant' | 'windows' | 'selections' | 'fromMs' | 'hole' | 'signal'
>;

type Connected = Pick<BackfillOptions, 'client' | 'clusterLabel' | 'replicaLabel' | 'dropLabels' | 'now'>;

/** Connects a backfill to its store. The caller closes the client. */
export function backfillFrom(
  store: Connection,
  task: Task,
): { readonly backfill: Backfill; readonly client: QueryClient } {
  const connected = connect(store, task.signal);
  return { client: connected.client, backfill: new Backfill({ ...task, ...connected }) };
}

function connect(store: Connection, signal: AbortSignal): Connected {
  const { http, timeoutMs, logger } = store;
  const client = new QueryClient({
    url: new URL(store.url),
    http,
    timeoutMs,
    now: Date.now,
    signal,
    headers: tenantHeaderOf(store.ingest, http, store.sentTenant),
    userAgent: `tandem/${store.version}`,
    onRetry: (problem) => logger.warn({ problem }, 'the store did not answer a query, trying again'),
  });
  const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = store.labels;
  const dropLabels = [...store.dropLabels, ...extraReplicaLabels];
  return { client, clusterLabel, replicaLabel, dropLabels, now: Date.now };
}

interface Service extends Pick<RollupOptions, 'log' | 'settings' | 'rules' | 'layout' | 'logger'> {
  readonly labelsOf: (tenant: string) => PairLabels;
  readonly version: string;
}

/** Returns the store that `rollup.backfill.url` names. */
export function storeOf(source: StoreSource, service: Service): Store {
  const { log, settings, rules, layout } = service;
  const { origin, pathname } = new URL(source.url);
  const openRecent: Store['openRecent'] = async (task) => {
    const connected = connect(connectionOf(source, service, task.tenant), task.signal);
    const close = (): Promise<void> => connected.client.close();
    try {
      const recent = await RecentFill.open({
        ...task,
        ...connected,
        log,
        settings,
        layout,
        groups: rules.configured.filter(({ group }) => isFor(group, task.tenant)),
      });
      const finish = (): Promise<void> => {
        const { warning: reason } = recent;
        if (reason !== undefined) service.logger.warn({ tenant: task.tenant, reason }, 'left out series of the store');
        return close();
      };
      return { fill: (window) => recent.fill(window), close: finish };
    } catch (error) {
      await close();
      throw error;
    }
  };
  return { address: origin + pathname.replace(/\/+$/u, ''), fillSpans: spanFillOf(source, service), openRecent };
}

function connectionOf(source: StoreSource, { labelsOf, version, logger }: Service, tenant: string): Connection {
  const http = readHttpFile(source.httpFile, 'rollup.backfill.http_config_file');
  const sentTenant = tenant === source.ingest.default_tenant ? undefined : tenant;
  return { ...source, ...http, sentTenant, labels: labelsOf(tenant), version, logger };
}

/** Runs a backfill for new long windows and for holes. */
function spanFillOf(source: StoreSource, service: Service): StoreFill {
  const { log, settings, rules, layout, logger } = service;
  return async (tenant, windows, signal, hole) => {
    const selections = selectionsOf(rules.configured, true, windows);
    const task = { log, settings, layout, tenant, windows, selections, fromMs: hole?.range.fromMs ?? 0, hole, signal };
    const { backfill, client } = backfillFrom(connectionOf(source, service, tenant), task);
    try {
      const { samples, spansKept, spansUnfilled, warnings } = await (await backfill.prepare(false))(() => undefined);
      signal.throwIfAborted();
      const facts = { tenant, store: client.address, samples, spansUnfilled, warnings };
      const isFilled = samples + spansKept > 0;
      const what = hole === undefined ? 'new long windows' : 'a hole in long windows';
      if (isFilled) logger.info(facts, `filled ${what} from the store`);
      else logger.warn(facts, `the store has no samples for ${what}, so they fill up with time`);
      return isFilled;
    } finally {
      await client.close();
    }
  };
}
