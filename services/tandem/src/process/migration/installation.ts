import { sendingSchedule } from '@tandem/forward';
import type { RepartitionedLog } from '@tandem/log';
import type { Installation } from '@tandem/migrate';
import { App } from '@tandem/runtime/lifecycle';
import type { RootLogger } from '@tandem/runtime/telemetry';
import { unsealedMsOf } from '@tandem/topics';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { openKafka } from '../../setup/log/drivers.ts';
import { needsOf } from '../../setup/log/needs.ts';
import { processBasics } from '../assemble.ts';
import { dedupParts, forwardParts, type PartitionOptions } from '../partitions/partition-services.ts';

/** Gives `@tandem/migrate` the configuration and the drivers. */
export function installationToMigrate(config: TandemConfig, logger: RootLogger): Installation {
  const ofLog = logger.child({ component: 'log' });
  return {
    config,
    logger: ofLog,
    openKafka: () => openKafka(config, ofLog),
    needs: needsOf({ services: ['dedup', 'forward'], initial: config, current: () => config, layoutVersion: 0 }),
    unsealedMs: () => unsealedMsOf(config, (text) => ofLog.warn({}, text)),
    deliver: (log) => deliver(config, log, logger),
  };
}

/** Starts dedup and forward in this thread, without a port. Returns the function that stops them. */
async function deliver(
  configured: TandemConfig,
  log: RepartitionedLog,
  logger: RootLogger,
): Promise<() => Promise<void>> {
  const options: PartitionOptions = {
    ...processBasics(logger),
    config: { ...configured, stream: { ...configured.stream, spread: [...(log.spread ?? [])] } },
    log,
    isReceiving: () => Promise.resolve(false),
    isAbandoned: () => Promise.resolve(false),
    book: sendingSchedule(() => performance.now()),
    cpuMs: () => 0,
  };
  const components = [...forwardParts(options).components, ...(await dedupParts(options)).components];
  const app = new App({ components, logger: logger.child({ component: 'process' }) });
  await app.start();
  return async () => {
    await app.stop();
  };
}
