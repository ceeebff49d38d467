import type { SpreadCluster } from '@tandem/records';
import { type ConfigOf, duration, section, size, unlisted } from '@tandem/runtime/config';
import type { z } from 'zod';

import { checkElectionSettings } from '../election/settings.ts';
import { auditKeys } from './audit-keys.ts';
import { electionKeys, electionOverrides, electionSettings, KEY_OF } from './election-keys.ts';
import { labelKeys, labelNamesOf, labelProblems, refuseConflicts } from './label-keys.ts';
import { dedupedChoices, dedupedKeys, fillChoices, fillKeys, watermarkTimingOf } from './output-keys.ts';
import type { DedupSettings } from './settings.ts';
import { updateTimeoutsOf } from './update-timeouts.ts';

const writtenSection = section({
  ...labelKeys,
  ...electionKeys,
  ...fillKeys,
  replay_window: unlisted(
    duration({ min: '1s' })
      .prefault('2m')
      .describe(
        'The least span of the deduped topic that is read when a partition is taken over. Older samples are looked up on demand.',
      ),
  ),
  seam_window: duration({ max: '1h' })
    .prefault('2m')
    .describe(
      'The time for which a target with a hole waits for the scrapes of another replica. It need not match any scrape interval. 0s turns fills and seams off, so that a failover leaves a hole.',
    ),
  ...dedupedKeys,
  commit_interval: unlisted(
    duration({ min: '1ms', max: '10s' })
      .prefault('100ms')
      .describe(
        'The time for which input is collected into one transaction. Any but the default makes commit_spacing default to 0s.',
      ),
  ),
  commit_spacing: duration({ max: '5s' })
    .optional()
    .describe(
      'Under a steady load, partitions rest between transactions and commit together, at most this far apart. That saves CPU and delays samples by up to this time. The default is 500ms, and 0s means no rest.',
    ),
  commit_bytes: unlisted(
    size({ min: '64KiB', max: '64MiB' }).prefault('4MiB').describe('The maximum input size of one transaction.'),
  ),
  ...auditKeys,
});

type Written = z.output<typeof writtenSection>;
type Complete = Written &
  ReturnType<typeof labelNamesOf> &
  ReturnType<typeof updateTimeoutsOf> &
  ReturnType<typeof watermarkTimingOf>;

function complete(written: Written): Complete {
  const filledIn = { ...labelNamesOf(written), ...updateTimeoutsOf(written) };
  // The first spread keeps these keys at the top of the printed section.
  return { ...filledIn, ...written, ...filledIn, ...watermarkTimingOf(written) };
}

function refuseContradictions(written: Written, context: z.RefinementCtx): void {
  refuseConflicts(written, context);
  const config = complete(written);
  const found = checkElectionSettings(electionSettings(config));
  const refuse = (key: string, message: string): void => context.addIssue({ code: 'custom', path: [key], message });
  if (found !== undefined) refuse(KEY_OF[found.setting], found.problem);
  for (const [index, { settings }] of electionOverrides(config).entries()) {
    const wrong = found === undefined ? checkElectionSettings({ ...electionSettings(config), ...settings }) : undefined;
    if (wrong !== undefined) {
      context.addIssue({ code: 'custom', path: ['overrides', index, KEY_OF[wrong.setting]], message: wrong.problem });
    }
  }
  for (const { path, message } of labelProblems(config)) context.addIssue({ code: 'custom', path: [...path], message });
  if (config.update_timeout_jitter > config.update_timeout) {
    refuse('update_timeout_jitter', 'must not be above update_timeout');
  }
}

/** The `dedup` section. Names and defaults follow the HA tracker where it has the same setting. */
export const dedupSection = writtenSection.superRefine(refuseContradictions).transform(complete);

/** The parsed section, with durations in ms and sizes in bytes. */
export type DedupConfig = ConfigOf<typeof dedupSection>;

export interface DedupEnvironment {
  /** Prefix of topics and groups, `tandem.` by default. */
  readonly prefix: string;
  /** Clusters whose series are spread over partitions. */
  readonly spread: readonly SpreadCluster[];
  /** The largest decompressed body that ingest accepts. */
  readonly maxDecodedBytes: number;
  /** The largest record value, which is the topic limit minus room for the key and headers. */
  readonly maxRecordBytes: number;
}

export function dedupSettings(config: Readonly<DedupConfig>, environment: DedupEnvironment): DedupSettings {
  const elections = electionSettings(config);
  return {
    group: `${environment.prefix}dedup`,
    elections,
    overrides: electionOverrides(config),
    ...fillChoices(config),
    ...dedupedChoices(config),
    spread: environment.spread,
    replicaLabel: config.replica_label,
    replayWindowMs: config.replay_window,
    seamWindowMs: config.seam_window,
    commitIntervalMs: config.commit_interval,
    // Whoever has chosen an interval has chosen a delay.
    commitSpacingMs: config.commit_spacing ?? (config.commit_interval === 100 ? 500 : 0),
    commitBytes: config.commit_bytes,
    maxDecodedBytes: environment.maxDecodedBytes,
    maxRecordBytes: environment.maxRecordBytes,
    // Two announcements may be missed before an owner is presumed gone.
    leaseTtlMs: 3 * (elections.updateTimeoutMs + elections.updateTimeoutJitterMs),
  };
}
