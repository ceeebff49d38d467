// Gives `@tandem/doctor` the configuration and the drivers.
import type { Inspected, Installation } from '@tandem/doctor';
import { createLogger, NO_LOGGER } from '@tandem/runtime/telemetry';
import { followSpread } from '@tandem/topics/setup';

import { VERSION } from '../version.ts';
import { lastGoodConfig } from './config/config-file.ts';
import { inspectConfig } from './config/load.ts';
import type { TandemConfig } from './config/schema.ts';
import { instancesTopicOf, openLeases } from './log/drivers.ts';
import { isLogMissing, openExistingLog } from './log/existing-log.ts';
import { essentialTopics, optionalTopics } from './log/window-topics.ts';
import { clientSecretFiles } from './secret-files.ts';
import { securityOf } from './security.ts';

export function inspectInstallation(argv: readonly string[]): Inspected {
  const { loaded, problems } = inspectConfig(argv);
  const usable = loaded ?? lastGoodConfig(argv);
  const warnings = loaded?.warnings ?? ['The other checks use the last good version of the configuration.'];
  return { loaded: usable && { ...usable, warnings, installation: installationOf(usable.config) }, problems };
}

export function installationOf(config: TandemConfig): Installation {
  const { storage, stream } = config;
  const openSecurity = (): ReturnType<typeof securityOf> =>
    securityOf(config, createLogger({ level: 'error', format: 'logfmt' }));
  return {
    config,
    version: VERSION,
    at: (path) => installationOf({ ...config, storage: { ...storage, path } }),
    isLogMissing: () => isLogMissing(config),
    essentialTopics: () => essentialTopics(config),
    optionalTopics: () => optionalTopics(config),
    async openLog(logger, requestTimeoutMs = Infinity) {
      const kafka = { ...stream.kafka, request_timeout: Math.min(stream.kafka.request_timeout, requestTimeoutMs) };
      const { config: inForce, onLayout } = followSpread({ ...config, stream: { ...stream, kafka } }, NO_LOGGER);
      return { log: await openExistingLog(inForce, logger, { onLayout }), config: inForce };
    },
    instancesTopic: (log) => instancesTopicOf(config, log),
    openLeases: () => openLeases(config, NO_LOGGER),
    secretFiles: async () => [...clientSecretFiles(config), ...(await openSecurity()).secretFiles()],
    accessWarnings: async () => (await openSecurity()).warnings,
  };
}
