// Runs a backfill for the long windows of added rules, where `rollup.backfill.url` is set.
import { labelsOfTenants } from '@tandem/dedup';
import type { RollupOptions, StoreFill } from '@tandem/rollup';
import { Backfill, QueryClient, selectionsOf } from '@tandem/rollup/backfill';

import { readHttpFile, type StoreSource, tenantHeaderOf } from '../../setup/config/store-source.ts';
import { VERSION } from '../../version.ts';

type Service = Pick<RollupOptions, 'log' | 'settings' | 'rules' | 'layout' | 'logger'>;

export function storeFillOf(source: StoreSource, { log, settings, rules, layout, logger }: Service): StoreFill {
  return async (tenant, windows, signal) => {
    const { http, timeoutMs } = readHttpFile(source.httpFile, 'rollup.backfill.http_config_file');
    const common = { now: Date.now, signal };
    const client = new QueryClient({
      ...{ ...common, url: new URL(source.url), http, timeoutMs },
      headers: tenantHeaderOf(source.ingest, http, tenant === source.ingest.default_tenant ? undefined : tenant),
      userAgent: `tandem/${VERSION}`,
      onRetry: (problem) => logger.warn({ problem }, 'the store did not answer a query, trying again'),
    });
    const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = labelsOfTenants(source.labels)(tenant);
    const backfill = new Backfill({
      ...{ ...common, log, settings, layout, client, tenant, clusterLabel, replicaLabel, windows, fromMs: 0 },
      selections: selectionsOf(rules.configured, true, windows),
      dropLabels: [...source.dropLabels, ...extraReplicaLabels],
    });
    try {
      const { samples, spansKept, spansUnfilled, warnings } = await (await backfill.prepare(false))(() => undefined);
      signal.throwIfAborted();
      const facts = { tenant, store: client.address, samples, spansUnfilled, warnings };
      const isFilled = samples + spansKept > 0;
      if (isFilled) logger.info(facts, 'filled new long windows from the store');
      else logger.warn(facts, 'the store has no samples for new long windows, so they fill up with time');
      return isFilled;
    } finally {
      await client.close();
    }
  };
}
