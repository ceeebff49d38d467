import type { Installation } from '@tandem/migrate';
import type { RootLogger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { openKafka } from '../../setup/log/drivers.ts';
import { needsOf } from '../../setup/log/needs.ts';

/** Gives `@tandem/migrate` the configuration and the drivers. */
export function installationToMigrate(config: TandemConfig, logger: RootLogger): Installation {
  const ofLog = logger.child({ component: 'log' });
  return {
    config,
    logger: ofLog,
    openKafka: () => openKafka(config, ofLog),
    needs: needsOf({ services: ['dedup', 'forward'], initial: config, current: () => config, layoutVersion: 0 }),
  };
}
