import { type Instances, seriesOf } from './instances.ts';
import { SILENT_AFTER_MS } from './rate-history.ts';

/** The metrics by which instances name the hash of what they have read. */
const METRICS = { dedup: 'tandem_dedup_settings_info', rollup: 'tandem_rollup_rule_files_info' } as const;

/** Whether a running instance of a service is known to have the files or settings with a hash. */
export function isHeldAmong(
  service: keyof typeof METRICS,
  { instances }: Pick<Instances, 'instances'>,
  hash: string,
): boolean {
  return seriesOf(instances, METRICS[service], { hash }).length > 0;
}

/**
 * Returns a function that tells whether no running instance of a service has the files or settings with a hash any
 * more. One that has just started or restarts has no report, so the hash must have been missing for as long as it takes
 * an instance to count as silent. Without reports nothing is abandoned.
 *
 * @param now a monotonic clock, in ms
 */
export function abandonedAmong(
  service: keyof typeof METRICS,
  read: () => Promise<Pick<Instances, 'instances' | 'problem'>>,
  now: () => number,
): (hash: string) => Promise<boolean> {
  const missing = new Map<string, { readonly sinceMs: number; readonly lastMs: number }>();
  return async (hash) => {
    const { instances, problem } = await read();
    const nowMs = now();
    for (const [other, { lastMs }] of missing) if (nowMs - lastMs > SILENT_AFTER_MS) missing.delete(other);
    const running = instances.filter(({ isSilent, report }) => !isSilent && report.services.includes(service));
    // An instance that is still starting has not said yet what it has.
    const mayHaveIt = running.some(
      (instance) =>
        !instance.report.metrics.some(({ name }) => name === METRICS[service]) ||
        seriesOf([instance], METRICS[service], { hash }).length > 0,
    );
    if (problem !== null || running.length === 0 || mayHaveIt) {
      missing.delete(hash);
      return false;
    }
    const sinceMs = missing.get(hash)?.sinceMs ?? nowMs;
    missing.set(hash, { sinceMs, lastMs: nowMs });
    return nowMs - sinceMs >= SILENT_AFTER_MS;
  };
}
