import type { DemoConfig } from '@tandem/demo/tour/demo-config';
import type { Pipeline } from '@tandem/demo/tour/stage';
import type { RootLogger } from '@tandem/runtime/telemetry';

import { consoleRoutes } from '../console/routes.ts';
import { processBasics } from '../process/assemble.ts';
import { composeProcess } from '../process/pipeline/compose.ts';
import { SERVICES } from '../process/pipeline/service-parts.ts';
import { configFromText } from '../setup/config/load.ts';

/** Starts all services and the console in this process, for `tandem demo`. */
export async function startPipeline({ text, dedup }: DemoConfig, logger: RootLogger): Promise<Pipeline> {
  const parsed = configFromText(text);
  let config = { ...parsed, dedup: { ...parsed.dedup, ...dedup } };
  const { app, server, log, reload } = await composeProcess({
    ...processBasics(logger),
    instance: 'demo',
    config,
    readConfig: () => config,
    services: SERVICES,
    defaultAddress: { host: '127.0.0.1', port: 0 },
    console: consoleRoutes,
  });
  await app.start();
  const { url } = server;
  const { rollup, stream, ingest } = config;
  // Alerts link to the console, whose port is known only now.
  config = { ...config, rollup: { ...rollup, alerting: { ...rollup.alerting, external_url: new URL(url) } } };
  await reload();
  return { url, log, topicPrefix: stream.kafka.topic_prefix, tenant: ingest.default_tenant, stop: () => app.stop() };
}
