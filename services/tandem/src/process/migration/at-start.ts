import { migrateInstallation } from '@tandem/migrate';
import { createServer, type Route, type ServerOptions } from '@tandem/runtime/server';
import { createMetrics, type RootLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { VERSION } from '../../version.ts';
import { installationToMigrate } from './installation.ts';

/** Where the process is going to listen. */
export type Site = Pick<ServerOptions, 'listenAddress' | 'routePrefix' | 'security'>;

const BUSY = 'the log is being migrated to a new format';
/** A sender drops its samples after a 404, and keeps them after a 503. */
const RETRY_LATER: Route = {
  method: '*',
  path: '/*',
  handler: () => ({ status: 503, headers: { 'retry-after': '5' }, body: `${BUSY}: retry later\n` }),
};
const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;

/** Migrates the embedded log before a process starts. Meanwhile its port says that it is healthy, but not ready. */
export async function migrateAtStart(
  config: TandemConfig,
  site: Site,
  logger: RootLogger,
  { isAlertsOnly = false } = {},
): Promise<void> {
  const ofMigration = logger.child({ component: 'migration' });
  const { security: guard } = site;
  const server = createServer({
    ...site,
    // Access control knows no such route, and the answers tell nothing.
    ...(guard && {
      security: { tls: guard.tls, headers: () => ({}), admit: ({ headers }) => ({ outcome: 'admitted', headers }) },
    }),
    routes: [RETRY_LATER],
    readiness: { migration: () => BUSY },
    listeningMessage: 'answering health checks',
    logger: ofMigration,
    metrics: createMetrics({ version: VERSION }),
    stopDeadlineMs: 1000,
  });
  // The first process of a container ignores these signals by default. The next start repeats the migration.
  const exit = (): never => process.exit(0);
  for (const name of STOP_SIGNALS) process.once(name, exit);
  try {
    await server.start();
    const report = (text: string): void => ofMigration.info({}, text);
    const { signal } = new AbortController();
    await migrateInstallation(installationToMigrate(config, logger), { report, signal, waitMs: 0, isAlertsOnly });
  } finally {
    for (const name of STOP_SIGNALS) process.off(name, exit);
    await server.stop();
  }
}
