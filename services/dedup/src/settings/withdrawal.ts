import type { Supervisor } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';

interface WithdrawalOptions {
  readonly supervisor: Pick<Supervisor, 'repeat'>;
  readonly logger: Pick<Logger, 'info'>;
  /** Returns the hashes of the active settings in this instance's partitions, except its own. */
  readonly foreignHashes: () => readonly string[];
  /** Resolves to whether no running instance has the settings with a hash any more. */
  readonly isAbandoned: (hash: string) => Promise<boolean>;
  /** Offers this instance's settings as if they had just been read. */
  readonly renew: () => void;
}

const LOOK_INTERVAL_MS = 2000;

/** Replaces active settings that no running instance has any more, until the signal aborts (README.md). */
export function withdrawAbandoned(options: WithdrawalOptions, signal: AbortSignal): Promise<void> {
  const { supervisor, logger, foreignHashes, isAbandoned, renew } = options;
  const task = { name: 'abandoned settings', problem: 'cannot see which settings other instances have', signal };
  return supervisor.repeat(task, { intervalMs: LOOK_INTERVAL_MS }, async () => {
    for (const hash of new Set(foreignHashes())) {
      if (!(await isAbandoned(hash))) continue;
      logger.info({ hash }, 'no running instance has the active settings, so they are withdrawn');
      renew();
      return;
    }
  });
}
