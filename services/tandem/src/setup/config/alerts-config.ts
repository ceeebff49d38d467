import { existsSync } from 'node:fs';

import type { AccessConfig } from '@tandem/access';
import type { LabelDrops } from '@tandem/alerts/start';

import type { ConfigFile } from './config-file.ts';
import { DEFAULT_CONFIG_FILE, UNREAD_CONFIG_FILE } from './default-file.ts';
import type { TandemConfig } from './schema.ts';

/** The sections of the Tandem configuration that `tandem alerts` uses. `web` and `ingest` give users their roles. */
export type AlertsTandemConfig = Pick<TandemConfig, 'storage' | 'stream' | 'alerts'> &
  Pick<AccessConfig, 'ingest'> &
  Partial<Pick<TandemConfig, 'web' | 'console' | 'reload'>>;

export interface AlertsTandemSources {
  /** The `--tandem.…` flags, without the prefix. */
  readonly flags: readonly string[];
  /** `--tandem.config-file` */
  readonly file: string | undefined;
  /** An explicit `--storage.path`, which overrides `storage.path`. */
  readonly storagePath: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
}

export interface LoadedAlertsTandem {
  readonly config: AlertsTandemConfig;
  readonly drops: LabelDrops;
  readonly warnings: readonly string[];
  readonly source?: ConfigFile;
}

/**
 * A copy of the schema's defaults. Loading the schema takes a large part of the startup time, and users who migrate
 * from Alertmanager have no Tandem configuration.
 */
export const ALERTS_TANDEM_DEFAULTS: AlertsTandemConfig = {
  storage: { path: 'data' },
  stream: {
    driver: 'embedded',
    partitions: 8,
    encoding: 'snappy',
    samples_retention_time: 6 * 3_600_000,
    keep_backlog: true,
    spread: [],
    kafka: {
      brokers: [],
      topic_prefix: 'tandem.',
      client_id: 'tandem',
      session_timeout: 6000,
      handover_timeout: 120_000,
      request_timeout: 10_000,
      tls: { enabled: false, insecure_skip_verify: false },
      sasl: {},
    },
  },
  alerts: { drop_labels: [], mode: 'all' },
  ingest: { credentials: [], tenant_header: 'X-Scope-OrgID', default_tenant: 'anonymous' },
};

/** A copy of what `labelDrops` returns for the schema's defaults. */
const DEFAULT_DROPS: LabelDrops = {
  dropLabels: new Set(['__replica__']),
  dropBeside: [
    { label: 'prometheus_replica', beside: 'prometheus' },
    { label: 'prometheus_replica', beside: 'cluster' },
  ],
};

/**
 * Loads the Tandem configuration for `tandem alerts`. The schema is imported only if something is configured.
 *
 * @throws {CommandExit} 2, listing every problem
 */
export async function alertsTandemConfig(sources: AlertsTandemSources): Promise<LoadedAlertsTandem> {
  const { flags, file, storagePath } = sources;
  if (isUnconfigured(sources)) {
    const storage = storagePath === undefined ? ALERTS_TANDEM_DEFAULTS.storage : { path: storagePath };
    return { config: { ...ALERTS_TANDEM_DEFAULTS, storage }, drops: DEFAULT_DROPS, warnings: [] };
  }
  const [{ sourcesOf }, { ConfigFile: Source }, { labelDrops }] = await Promise.all([
    import('./load.ts'),
    import('./config-file.ts'),
    import('./label-drops.ts'),
  ]);
  const argv = [...flags, ...(storagePath === undefined ? [] : [`--storage.path=${storagePath}`])];
  const source = new Source(() => sourcesOf(argv, file));
  return { ...source.loaded, drops: labelDrops(source.loaded.config), source };
}

/** An empty environment variable counts as unset. An empty path is left for the schema to reject. */
function isUnconfigured({ flags, file, storagePath, environment }: AlertsTandemSources): boolean {
  return (
    flags.length === 0 &&
    file === undefined &&
    storagePath !== '' &&
    !Object.entries(environment).some(([name, value]) => name.startsWith('TANDEM_') && value !== '') &&
    !existsSync(DEFAULT_CONFIG_FILE) &&
    !existsSync(UNREAD_CONFIG_FILE)
  );
}
