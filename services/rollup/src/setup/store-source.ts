// The store from which long windows are filled, by `tandem backfill` or by rollup itself.
import { CommandExit } from '@tandem/admin/command-exit';
import { unreadableFiles } from '@tandem/admin/unreadable-files';
import { duration, formatProblem, parseConfig } from '@tandem/runtime/config';
import type { HttpConfig } from '@tandem/runtime/http-client';
import { httpConfigOf, httpKeys, httpRules } from '@tandem/runtime/http-config';
import { z } from 'zod';

import type { RollupConfig } from './rollup-config.ts';

/** Prometheus ends a query after two minutes, and its message is more useful than a timeout here. */
const timeout = duration({ min: '100ms', max: '1h' }).default(150_000);
const httpFile = z.strictObject({ ...httpKeys, timeout }).check(...httpRules);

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

/**
 * Reads a file with the HTTP keys of a target.
 *
 * @param option the flag or key that names it
 * @throws {CommandExit} 2, listing every problem
 */
export function readHttpFile(
  file: string | undefined,
  option: string,
): { readonly http: HttpConfig; readonly timeoutMs: number } {
  const sources = file === undefined ? { argv: [], env: {} } : { argv: [`--config.file=${file}`], env: process.env };
  const outcome = parseConfig(httpFile, sources);
  const problems = outcome.ok ? unreadableFiles(outcome.config) : outcome.problems;
  if (!outcome.ok || problems.length > 0) {
    throw CommandExit.usage(problems.map((problem) => `${option}: ${formatProblem(problem)}`).join('\n'));
  }
  const { config } = outcome;
  return { http: httpConfigOf(config), timeoutMs: config.remote_timeout ?? config.timeout };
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
