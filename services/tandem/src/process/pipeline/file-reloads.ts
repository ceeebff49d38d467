import { describeError } from '@tandem/runtime/errors';
import { type Component, RELOAD_METRICS, type Reloaded, Reloader } from '@tandem/runtime/lifecycle';

import type { Reloadable } from '../auto-reload.ts';
import type { RunningConfig } from './reload.ts';
import type { ProcessOptions } from './service-parts.ts';

/** Reloads Tandem's configuration and the rules, and brings back a service whose files have been mended. */
export function configReloads(options: ProcessOptions, running: RunningConfig): Reloadable {
  const { files, metrics, readConfig, onMended } = options;
  const logger = options.logger.child({ component: 'process' });
  const read = async (): Promise<Reloaded> => {
    const reloaded = await running.apply(readConfig());
    files?.config.accept(logger);
    return reloaded;
  };
  const reloader = new Reloader({ read, logger, metrics, now: Date.now });
  const { successful } = metrics.instruments(RELOAD_METRICS);
  metrics.beforeRead(() => {
    // An alerts service that runs has a gauge of its own for this.
    if (
      files?.all.some(({ kind, refusal }) => refusal !== undefined && (kind !== 'alerts' || refusal.isStopped)) === true
    )
      successful.set(0);
  });
  return {
    files: () => running.files(options.configFile),
    reload: async () => {
      const outcome = await reloader.reload();
      try {
        if (outcome.ok && (await files?.canResume()) === true) onMended?.();
        return outcome;
      } catch (error) {
        const problem = describeError(error);
        logger.error({ problem }, 'files are still invalid, so their service stays stopped');
        return { ok: false, problem };
      }
    },
  };
}

/** Start it last, because a configuration is good only if everything has started with it. */
export function acceptingConfig({ files, logger }: ProcessOptions): Component {
  return {
    name: 'last good configuration',
    start: () => {
      if (files?.config.lastGood.refusal === undefined) files?.config.accept(logger);
    },
    stop: () => undefined,
  };
}
