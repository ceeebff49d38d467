import { every } from '@tandem/runtime/lifecycle';
import { type Claim, type ConsumerGroups, type Membership, type RecordReader } from '@tandem/log';
import { type Logger, type Metrics } from '@tandem/runtime/telemetry';

import { MergePartition } from './merge/merge-partition.ts';
import { ROLLUP_METRICS } from './metrics.ts';
import { observeMerge, observeSource, type Telling } from './observers.ts';
import { progressOfAll } from './progress.ts';
import { type RulesInForce } from './rules-in-force.ts';
import { type RollupSettings } from './settings.ts';
import { SourcePartition } from './source/source-partition.ts';

export interface RollupOptions {
  readonly log: ConsumerGroups & Pick<RecordReader, 'read' | 'bounds' | 'offsetAt' | 'partitions'>;
  /** The prefix of the consumer group names. */
  readonly groupPrefix: string;
  readonly settings: RollupSettings;
  /** The rules, which may be reloaded while the service runs. */
  readonly rules: RulesInForce;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** The service as a component of a process. */
export interface RollupService {
  readonly name: 'rollup';
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Returns the reason the service is not ready, if any. */
  readiness(): string | undefined;
}

/** A stage's consumer group, input topic and partition handler. */
interface Stage {
  readonly group: string;
  readonly topic: string;
  readonly run: (claim: Claim, telling: Telling) => Promise<void>;
}

/** Computes recording rules on `deduped`, in two stages, each shared by all instances. */
export function createRollup(options: RollupOptions): RollupService {
  const { log, settings, logger } = options;
  const metrics = options.metrics.instruments(ROLLUP_METRICS);
  const memberships: Membership[] = [];
  /** The partitions whose windows are being rebuilt. */
  const rebuilding = new Set<Claim>();
  let hasCaughtUp = false;
  const stopping = new AbortController();
  const join = ({ group, topic, run }: Stage): Promise<Membership> =>
    log.join({
      group,
      topics: [topic],
      // Old data is not backfilled. Rules start now, with a full window.
      initial: 'end',
      onClaim: async (claim) => {
        metrics.claims.inc({ topic });
        try {
          await run(claim, { metrics, logger, partition: claim.partition });
        } finally {
          metrics.claims.dec({ topic });
        }
      },
      onError: (error) => {
        logger.warn({ topic, error }, 'roll-ups interrupted; they go on from the committed position');
      },
    });
  return {
    name: 'rollup',
    async start() {
      const stopRetiring = every(settings.lookAroundMs, () => void retireReplaced(options, stopping.signal));
      stopping.signal.addEventListener('abort', stopRetiring, { once: true });
      for (const stage of stagesOf(options, rebuilding)) memberships.push(await join(stage));
    },
    async stop() {
      stopping.abort();
      await Promise.all(memberships.splice(0).map((membership) => membership.leave()));
    },
    readiness() {
      // Once caught up, the service stays ready even while it takes over more partitions.
      hasCaughtUp ||= memberships.length > 0 && rebuilding.size === 0;
      return hasCaughtUp || rebuilding.size === 0
        ? undefined
        : `the windows of ${rebuilding.size} partitions are read once more`;
    },
  };
}

/** Retires old versions of groups once every merge partition has recorded the new version. */
async function retireReplaced({ log, settings, rules, logger }: RollupOptions, signal: AbortSignal): Promise<void> {
  if (!rules.isChanging) return;
  try {
    rules.retire(await progressOfAll(log, { topic: settings.topics.rollups, signal }));
  } catch (error) {
    if (!signal.aborted)
      logger.warn({ error }, 'rules that were replaced go on: it cannot be read how far the new ones are');
  }
}

function stagesOf({ log, groupPrefix, settings, rules, now }: RollupOptions, rebuilding: Set<Claim>): readonly Stage[] {
  const source: Stage['run'] = async (claim, telling) => {
    rebuilding.add(claim);
    const onRebuilt = (): void => {
      rebuilding.delete(claim);
    };
    const everySoOften = (step: () => void): (() => void) => every(settings.lookAroundMs, step);
    const observer = observeSource(telling);
    try {
      await new SourcePartition({ log, claim, settings, rules, observer, now, everySoOften, onRebuilt }).run();
    } finally {
      onRebuilt();
    }
  };
  const merge: Stage['run'] = (claim, telling) =>
    new MergePartition({ log, claim, settings, rules, observer: observeMerge(telling) }).run();
  return [
    { group: `${groupPrefix}rollup`, topic: settings.topics.deduped, run: source },
    { group: `${groupPrefix}rollup-merge`, topic: settings.topics.partials, run: merge },
  ];
}
