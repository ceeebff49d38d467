import { CommandExit } from '@tandem/admin/command-exit';
import { operatorName } from '@tandem/admin/command/operator-name';
import type { Hosting } from '@tandem/admin/command/run-operation';
import { markIfNew } from '@tandem/admin/log/storage-folder';
import type { Log } from '@tandem/log';
import { createLogger } from '@tandem/runtime/telemetry';

import type { TandemHost } from '../catalogue.ts';
import { lastGoodConfig } from '../setup/config/config-file.ts';
import { configFromText, inspectConfig, loadConfig } from '../setup/config/load.ts';
import type { TandemConfig } from '../setup/config/schema.ts';
import { inspectInstallation, installationOf } from '../setup/installation.ts';
import { openDriver, openKafka } from '../setup/log/drivers.ts';
import { openExistingLog } from '../setup/log/existing-log.ts';
import { VERSION } from '../version.ts';
import { tandemFlags } from './parsing/key-flags.ts';

/** A service goes on while its file has a mistake, so the commands that people use on it have to work too. */
function configInForce(argv: readonly string[]): TandemConfig {
  const { loaded, problems } = inspectConfig(argv);
  if (loaded !== undefined && problems.length === 0) return loaded.config;
  const lastGood = loaded === undefined ? lastGoodConfig(argv) : undefined;
  if (lastGood === undefined) throw CommandExit.usage(problems.join('\n'));
  console.error(`warning: ${problems.join('; ')}\nThis command uses the last good version of the configuration.`);
  return lastGood.config;
}

function hostOf(argv: readonly string[]): TandemHost {
  let loaded: TandemConfig | undefined;
  const load = (): TandemConfig => (loaded ??= configInForce(argv));
  return {
    version: VERSION,
    argv,
    config: load,
    configOrDefaults(file, warn) {
      if (file !== undefined) return loadConfig([`--config.file=${file}`]).config;
      const found = inspectConfig([]);
      if (found.loaded === undefined) warn(found.problems.join('; '));
      return found.loaded?.config ?? configFromText('{}');
    },
    forwardSettings: async () => (await import('../setup/config/service-settings.ts')).forwardSettings(load()),
    pairLabels: async (tenant) => (await import('@tandem/dedup')).labelsOfTenants(load().dedup)(tenant),
    async tenantOf({ log, config }, cluster, tenant) {
      const { findCluster, haTopics, readClusters } = await import('@tandem/pairs');
      const { clusters } = await readClusters(log, haTopics(config.stream.kafka.topic_prefix).clusters);
      return findCluster(clusters, { tenant, cluster }).tenant;
    },
    drivers() {
      // These commands change the log as the file says, so an earlier version of it will not do.
      const { config } = loadConfig(argv);
      const logger = createLogger({ level: 'warn', format: config.log.format });
      const open = (): Promise<Log> => {
        if (config.stream.driver === 'embedded') markIfNew(config.storage.path);
        return openDriver(config, logger);
      };
      return { config, logger, open, openKafka: () => openKafka(config, logger) };
    },
    async toMigrate() {
      const { config } = loadConfig(argv);
      const { installationToMigrate } = await import('../process/migration/installation.ts');
      return installationToMigrate(config, createLogger({ level: 'info', format: config.log.format }));
    },
    installation: () => installationOf(load()),
    inspect: () => inspectInstallation(argv),
    startPipeline: async (config, logger) => (await import('./demo-pipeline.ts')).startPipeline(config, logger),
    async withLog(work, access = 'read') {
      const config = load();
      const log = await openExistingLog(config, createLogger({ level: 'warn', format: config.log.format }), { access });
      try {
        return await work({ log, config, by: operatorName() });
      } finally {
        await log.close();
      }
    },
  };
}

export const HOSTING: Hosting<TandemHost> = {
  isSwitch: (flag) => tandemFlags()(flag.replace(/^--(?:no-)?/u, '')) === true,
  hostOf,
};
