import type { Host } from '@tandem/admin/command/host';
import { printReport } from '@tandem/admin/terminal/output';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import { configFromText, inspectConfig, loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { openExistingLog } from '../../setup/log/existing-log.ts';
import { takeAllOperands, takeOperands } from './operands.ts';

export const HOST: Host<TandemConfig> = {
  takeOperands,
  takeAllOperands,
  configOrDefaults(file, warn) {
    if (file !== undefined) return loadConfig([`--config.file=${file}`]).config;
    const { loaded, problems } = inspectConfig([]);
    if (loaded === undefined) warn(problems.join('; '));
    return loaded?.config ?? configFromText('{}');
  },
  async withLog(argv, work, access = 'read') {
    const { config } = loadConfig(argv);
    const log = await openExistingLog(config, createLogger({ level: 'warn', format: config.log.format }), { access });
    try {
      return await work(log, config);
    } finally {
      await log.close();
    }
  },
  async report(argv, work) {
    printReport(await HOST.withLog(argv, work));
    return EXIT_CODES.clean;
  },
};
