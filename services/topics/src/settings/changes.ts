// Finds the settings that would make Kafka's topics as configured.
import {
  CONFIGURED_PARTITIONS,
  type RepartitionedLog,
  REPLICATION_FACTOR,
  type TopicDifference,
  type TopicMismatch,
  type TopicSettings,
} from '@tandem/log';

/** A setting goes from `actual` to `expected`. */
export interface Change extends TopicMismatch {
  /** Whether it lowers a retention time or size. */
  readonly shortens: boolean;
  /** Whether a provider may keep its own value. Tandem neither depends on it, nor was it configured. */
  readonly isOptional: boolean;
}

interface Plan {
  readonly changes: readonly Change[];
  /** Tandem cannot run with these, and no setting mends them. */
  readonly unfit: readonly TopicMismatch[];
}

const NO_SETTINGS: ReadonlySet<string> = new Set(['partitions', CONFIGURED_PARTITIONS, REPLICATION_FACTOR]);

export async function planChanges(log: RepartitionedLog, topics: readonly TopicSettings[]): Promise<Plan> {
  const differences: TopicDifference[] = [];
  const mismatches = await log.checkTopics(topics, (difference) => differences.push(difference));
  const all: Change[] = [
    ...mismatches.map((mismatch) => ({ ...mismatch, shortens: false, isOptional: false })),
    ...differences.map(({ effect, ...difference }) => ({
      ...difference,
      shortens: effect === 'keeps-more',
      isOptional: effect === 'other' || effect === 'weak',
    })),
  ];
  return {
    changes: all.filter(({ setting }) => !NO_SETTINGS.has(setting)),
    unfit: mismatches.filter(({ setting }) => NO_SETTINGS.has(setting)),
  };
}
