// The store from which long windows are filled, by `tandem backfill` or by rollup itself.
import { readHttpFile } from '@tandem/query-api/http-file';
import type { HttpConfig } from '@tandem/runtime/http-client';

import type { RollupConfig } from './rollup-config.ts';

/** `rollup.backfill` and what else it needs, in a form that can be sent to a thread. */
export interface StoreSource {
  readonly url: string;
  readonly httpFile: string | undefined;
  readonly dropLabels: readonly string[];
  readonly ingest: Pick<RollupConfig['ingest'], 'tenant_header' | 'default_tenant'>;
}

/** @throws {CommandExit} 2 if its HTTP file is invalid */
export function storeSourceOf({ rollup, ingest }: Pick<RollupConfig, 'rollup' | 'ingest'>): StoreSource | undefined {
  const { url, http_config_file: file, drop_labels: dropLabels } = rollup.backfill;
  if (url === undefined) return undefined;
  readHttpFile(file, 'rollup.backfill.http_config_file');
  const { tenant_header, default_tenant } = ingest;
  return { url: url.href, httpFile: file, dropLabels, ingest: { tenant_header, default_tenant } };
}

/** A header in the HTTP file comes first, because the store may know the tenant by another name. */
export function tenantHeaderOf(
  ingest: StoreSource['ingest'],
  http: HttpConfig,
  tenant?: string,
): Readonly<Record<string, string>> {
  const header = ingest.tenant_header.toLowerCase();
  const isConfigured = [...(http.http_headers?.keys() ?? [])].some((name) => name.toLowerCase() === header);
  return tenant === undefined || isConfigured ? {} : { [header]: tenant };
}
