import { settingsDocument } from '../../src/settings/settings-document.ts';
import { activeSettingsOutput } from '../../src/settings/settings-records.ts';
import { type DedupSettings } from '../../src/index.ts';
import { TOPICS } from '../pipeline.ts';
import { type SimulatedStorage } from '../simulated-log.ts';

/** Outdated instances read their configuration before the active settings were read, Unix ms. */
const READ_EARLIER_MS = 1;
const READ_MS = 2;

/** Returns outdated settings that would change the whole output if they were applied. */
export function wronglyConfigured(settings: DedupSettings): {
  readonly settings: DedupSettings;
  readonly now: () => number;
} {
  const elections = { ...settings.elections, failoverTimeoutMs: 77_000, idleTimeoutMs: 80_000 };
  return {
    settings: { ...settings, elections, seamWindowMs: 11_000, replicaLabel: 'job' },
    now: () => READ_EARLIER_MS,
  };
}

/** Stores active settings for every partition. */
export function begunWith(storage: SimulatedStorage, settings: DedupSettings): void {
  const begun = { settings, ...settingsDocument(settings), instance: 'd', readAtMs: READ_MS, fromOffset: 0 };
  for (let partition = 0; partition < storage.partitions; partition++) {
    for (const scope of ['samples', 'heartbeats'] as const) {
      const { key, value, headers = {} } = activeSettingsOutput(TOPICS, [begun], { of: scope, partition });
      storage.append(TOPICS.clusters, partition, [{ key, value, headers, timestampMs: 0 }]);
    }
  }
}
