import type { Log, LogLayout, RepartitionedLog, TopicId } from '@tandem/log';
import type { TopicsConfig } from '@tandem/topics';

/** The keys of `tandem.yaml` that a migration reads. */
export type MigrationConfig = TopicsConfig;

/** The author of the commands and settings that steps append. */
export const AUTHOR = 'tandem migrate';

/** What a step works with. No other process uses the log meanwhile. */
export interface MigrationContext {
  /** The log as services see it. It has every topic of today, unless `hasTopic` says otherwise. */
  readonly log: RepartitionedLog;
  /** The log underneath, which has the topics of all layouts under their own names. */
  readonly driver: Log;
  readonly layout: LogLayout;
  readonly config: MigrationConfig;
  /** The prefix of topics and consumer groups. */
  readonly prefix: string;
  readonly topic: (id: TopicId) => string;
  /** Kafka may lack `rule-sets`, `instances` and the topics of long windows and aggregates, or deny access to them. */
  readonly hasTopic: (id: TopicId) => Promise<boolean>;
  /** Shows a line of progress, such as "rewrote 12 clusters". */
  readonly report: (text: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Takes one kind of stored state to today's form. A step only appends or commits. It may be killed anywhere and then
 * runs again, so it skips what is in today's form already.
 */
export interface MigrationStep {
  /** Names the state in the progress, such as "clusters". */
  readonly name: string;
  run(context: MigrationContext): Promise<void>;
}
