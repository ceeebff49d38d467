import { operatorName } from '@tandem/admin/command/operator-name';
import type { Hosting } from '@tandem/admin/command/run-operation';
import { configKeys } from '@tandem/runtime/config';
import { createLogger } from '@tandem/runtime/telemetry';

import type { TandemHost } from '../catalogue.ts';
import { configFromText, inspectConfig, loadConfig } from '../setup/config/load.ts';
import { tandemSchema } from '../setup/config/schema.ts';
import { openDriver, openKafka } from '../setup/log/drivers.ts';
import { openExistingLog } from '../setup/log/existing-log.ts';
import { VERSION } from '../version.ts';

function isSwitch(flag: string): boolean {
  const name = flag.replace(/^--no-/u, '--');
  return configKeys(tandemSchema).some((key) => key.flag === name && key.type === 'boolean');
}

function hostOf(argv: readonly string[]): TandemHost {
  return {
    version: VERSION,
    argv,
    config: () => loadConfig(argv).config,
    configOrDefaults(file, warn) {
      if (file !== undefined) return loadConfig([`--config.file=${file}`]).config;
      const { loaded, problems } = inspectConfig([]);
      if (loaded === undefined) warn(problems.join('; '));
      return loaded?.config ?? configFromText('{}');
    },
    drivers() {
      const { config } = loadConfig(argv);
      const logger = createLogger({ level: 'warn', format: config.log.format });
      return { config, logger, open: () => openDriver(config, logger), openKafka: () => openKafka(config, logger) };
    },
    startPipeline: async (config, logger) => (await import('./demo-pipeline.ts')).startPipeline(config, logger),
    async withLog(work, access = 'read') {
      const { config } = loadConfig(argv);
      const log = await openExistingLog(config, createLogger({ level: 'warn', format: config.log.format }), { access });
      try {
        return await work({ log, config, by: operatorName() });
      } finally {
        await log.close();
      }
    },
  };
}

export const HOSTING: Hosting<TandemHost> = { isSwitch, hostOf };
