import { isDeepStrictEqual } from 'node:util';

import { changedKeys } from '@tandem/runtime/config';
import { describeError } from '@tandem/runtime/errors';
import { RELOAD_METRICS } from '@tandem/runtime/lifecycle';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';

import type { ConfigFile } from '../setup/config/config-file.ts';
import { labelDrops } from '../setup/config/label-drops.ts';

/** The keys of `tandem.yaml` that `tandem alerts` uses, apart from dedup's replica labels. It reads them only when it starts. */
const USED = [
  'alerts',
  'console',
  'ingest.credentials',
  'ingest.default_tenant',
  'ingest.tenant_header',
  'reload',
  'storage',
  'stream.driver',
  'stream.kafka',
  'web',
];

/** Returns a function that reads the file again, and shows which of those keys await a restart. */
export function restartCheck(
  file: Pick<ConfigFile, 'loaded' | 'reread'>,
  logger: Logger,
  metrics: Metrics,
): () => void {
  const initial = file.loaded.config;
  const { awaitingRestart } = metrics.instruments({ awaitingRestart: RELOAD_METRICS.awaitingRestart });
  return () => {
    try {
      const { config } = file.reread();
      const used = isDeepStrictEqual(labelDrops(initial), labelDrops(config)) ? USED : [...USED, 'dedup'];
      const keys = changedKeys(initial, config).filter((key) => used.some((path) => `${key}.`.startsWith(`${path}.`)));
      awaitingRestart.reset();
      for (const key of keys) awaitingRestart.set({ key }, 1);
      if (keys.length > 0) logger.warn({ keys: keys.join(',') }, 'changed keys take effect after a restart');
    } catch (error) {
      logger.error({ problem: describeError(error) }, 'Tandem’s configuration is invalid, keeping the previous one');
    }
  };
}
