// The entry of the thread that runs the alerts service in `tandem up`.
import { LastGood } from '@tandem/admin/last-good';
import { createAlertsParts, optionsFromConfig } from '@tandem/alerts/start';
import { fromCloneable } from '@tandem/runtime/config';
import { App } from '@tandem/runtime/lifecycle';
import { reportSecretFiles } from '@tandem/runtime/secret-files';
import { createMetrics } from '@tandem/runtime/telemetry';

import { VERSION } from '../../version.ts';
import { joinMainThread, quieter } from '../threads/main-thread.ts';
import { borrowLog } from '../threads/shared-log.ts';
import { borrowLogger } from '../threads/shared-telemetry.ts';
import type { AlertsFiles, AlertsHost, AlertsSetup, AlertsWorker } from './alerts-thread.ts';
import { lendRoutes } from './shared-routes.ts';

const bridge = joinMainThread<AlertsHost>();

bridge.offer<Pick<AlertsWorker, 'create' | 'stop'>>({ create, stop: () => Promise.resolve([]) });

async function create(setup: AlertsSetup, running: string): ReturnType<AlertsWorker['create']> {
  const { file, address, drops, isTls, version } = setup;
  if (running !== VERSION) throw new Error(`cannot start a thread: version ${VERSION} has been installed, so restart`);
  const config = fromCloneable(setup.config);
  const logger = borrowLogger(bridge);
  const metrics = createMetrics({ version, processMetrics: false });
  const lastGood =
    setup.lastGood && new LastGood<string>('alerts', setup.lastGood.storagePath, setup.lastGood.configFile);
  const host = { log: borrowLog(bridge), config, lastGood, isTls, logger, metrics, version };
  const parts = await createAlertsParts(optionsFromConfig(config, file, address, drops), host);
  reportSecretFiles({
    files: parts.secretFiles,
    metrics,
    logger: logger.child({ component: 'secrets' }),
    now: Date.now,
  });
  const app = new App({
    components: [...parts.dependencies, parts.service],
    logger: quieter(logger.child({ component: 'process' })),
  });
  const files = (): AlertsFiles => ({ templatePatterns: parts.templatePatterns(), refusal: lastGood?.refusal });
  bridge.offer<Omit<AlertsWorker, 'create'>>({
    start: () => app.start(),
    stop: async () => (await app.stop()).incomplete,
    reload: async () => ({ answer: await parts.reload(), files: files() }),
    dropBeside: parts.dropBeside,
    putAlerts: parts.putAlerts,
    readiness: parts.readiness,
    metrics: metrics.values,
  });
  return { routes: lendRoutes(parts.routes, bridge), files: files() };
}
