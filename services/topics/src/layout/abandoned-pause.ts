import { withLayoutLock } from './layout-lock.ts';
import { currentLayout, type LayoutOptions, physicalName, sealSamples } from './layout.ts';

/**
 * Waits for the layout lock, and unseals `samples` if the lock's last holder has left it sealed. A command seals only
 * under that lock and commits only under it, so one that has merely stalled starts over.
 *
 * @returns whether it has resumed ingestion
 * @throws {LogError} `misconfigured` without the rights
 */
export function endAbandonedPause(options: Pick<LayoutOptions, 'log' | 'config' | 'signal'>): Promise<boolean> {
  const { log, config } = options;
  return withLayoutLock({ ...options, report: () => undefined }, async (_, held) => {
    // After a change that has succeeded, the old topic must stay sealed.
    if (!(await log.isSealed(physicalName(config, await currentLayout(log, config), 'samples')))) return false;
    held.throwIfAborted();
    await sealSamples(options, false);
    return true;
  });
}
