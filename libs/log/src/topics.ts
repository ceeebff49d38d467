/** Driver-independent topic settings. */
export interface TopicSettings {
  /** Full name, prefix included. */
  readonly name: string;
  readonly partitions: number;
  /** By default Kafka keeps three copies if it has the brokers. The embedded driver always keeps one. */
  readonly replicationFactor?: number;
  /** `delete` drops by age and bytes; `compact` keeps the newest record of each key. */
  readonly policy: 'delete' | 'compact';
  /** The age at which records are deleted. Absent for compacted topics. */
  readonly retentionMs?: number;
  /**
   * The age at which Kafka's brokers delete records, if Tandem itself deletes the delivered ones at `retentionMs`.
   * Absent for the embedded log, which knows its consumers.
   */
  readonly backlogMs?: number;
  /** The size per partition above which the oldest records are deleted. Unlimited if absent. */
  readonly retentionBytes?: number;
  /** The longest time that deleted records may stay in a compacted topic. Unlimited if absent. */
  readonly maxCompactionLagMs?: number;
  readonly maxRecordBytes: number;
  /** Kafka keeps each record's `appendedMs` until `finishFilling`. No service accepts the topic before that. */
  readonly isBeingFilled?: boolean;
  /** The retention and segments that it had on Kafka, by the names of the settings. They replace the derived ones. */
  readonly limits?: Readonly<Record<string, string>>;
}

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const MIB = 1_048_576;

/**
 * Kafka's brokers delete even undelivered samples at this age, which bounds the topics while nobody trims them. The 30
 * days of `elections` and `commands` outlast it.
 */
const LONGEST_BACKLOG_MS = 28 * DAY;

/** Returns how long an undelivered sample can wait on Kafka. */
export function backlogMsOnKafka(stream: {
  readonly samples_retention_time: number;
  readonly keep_backlog?: boolean | undefined;
}): number {
  const { samples_retention_time: retentionMs, keep_backlog: keepsBacklog = true } = stream;
  return keepsBacklog ? Math.max(retentionMs, LONGEST_BACKLOG_MS) : retentionMs;
}

type TopicShape = Pick<TopicSettings, 'policy' | 'retentionMs' | 'maxCompactionLagMs'>;

const retained = (retentionMs: number): TopicShape => ({ policy: 'delete', retentionMs });
const compacted: TopicShape = { policy: 'compact' };

/** The retention policy of each Tandem topic, by unprefixed name. */
export const TOPICS = {
  samples: retained(6 * HOUR),
  deduped: retained(6 * HOUR),
  elections: retained(30 * DAY),
  clusters: compacted,
  heartbeats: retained(HOUR),
  commands: retained(30 * DAY),
  ledger: retained(30 * DAY),
  tallies: retained(6 * HOUR),
  partials: retained(6 * HOUR),
  rollups: retained(6 * HOUR),
  aggregates: retained(6 * HOUR),
  'aggregate-forms': compacted,
  // Tombstones are tiny beside what they delete, so they alone would never make Kafka compact this topic.
  windows: { ...compacted, maxCompactionLagMs: 7 * DAY },
  'window-index': compacted,
  alerts: compacted,
  silences: compacted,
  nflog: compacted,
  notifications: retained(90 * DAY),
  members: compacted,
  instances: compacted,
  rejects: retained(7 * DAY),
  layout: compacted,
  'rule-sets': compacted,
} as const satisfies Record<string, TopicShape>;

/** A topic name without its prefix. */
export type TopicId = keyof typeof TOPICS;

/** These hold little or use one partition, and share no partitioning with samples, so a new log on Kafka gives each a single partition. */
const SMALL_TOPICS: readonly TopicId[] = [
  'alerts',
  'silences',
  'nflog',
  'notifications',
  'members',
  'instances',
  'layout',
  'window-index',
  'rule-sets',
  'aggregates',
  'aggregate-forms',
];

/** The topic settings that operators can configure. */
export interface TopicOptions {
  /** The topic name prefix. Default `tandem.`. */
  readonly prefix: string;
  readonly partitions: number;
  readonly replicationFactor?: number;
  /** Overrides the retention of `samples`, `deduped`, `partials`, `rollups` and `aggregates`. */
  readonly samplesRetentionMs?: number;
  readonly samplesRetentionBytes?: number;
  /** The `backlogMs` of those topics. */
  readonly samplesBacklogMs?: number;
  /** Whether the installation has rules, and so uses `rule-sets`. Others need neither that topic nor rights on it. */
  readonly hasRuleSets?: boolean;
}

export function topicName(prefix: string, id: TopicId): string {
  return prefix + id;
}

export function isSmallTopic(prefix: string, name: string): boolean {
  return SMALL_TOPICS.some((id) => topicName(prefix, id) === name);
}

const SAMPLE_TOPICS: ReadonlySet<TopicId> = new Set(['samples', 'deduped', 'partials', 'rollups', 'aggregates']);

/**
 * Returns the settings of all topics. `elections` and `commands` always outlive `samples`, because replay needs them.
 */
export function topicSettings(options: TopicOptions): readonly TopicSettings[] {
  const samplesMs = options.samplesRetentionMs ?? TOPICS.samples.retentionMs ?? 0;
  const ids = (Object.keys(TOPICS) as TopicId[]).filter((id) => id !== 'rule-sets' || options.hasRuleSets === true);
  return ids.map((id) => {
    const shape: TopicShape = TOPICS[id];
    const retentionMs = SAMPLE_TOPICS.has(id)
      ? samplesMs
      : shape.retentionMs === undefined
        ? undefined
        : id === 'elections' || id === 'commands'
          ? Math.max(shape.retentionMs, samplesMs + DAY)
          : shape.retentionMs;
    return {
      name: topicName(options.prefix, id),
      partitions: options.partitions,
      ...shape,
      maxRecordBytes: MIB,
      ...(retentionMs === undefined ? {} : { retentionMs }),
      ...(options.replicationFactor === undefined ? {} : { replicationFactor: options.replicationFactor }),
      ...(SAMPLE_TOPICS.has(id) && options.samplesRetentionBytes !== undefined
        ? { retentionBytes: options.samplesRetentionBytes }
        : {}),
      ...(SAMPLE_TOPICS.has(id) && options.samplesBacklogMs !== undefined
        ? { backlogMs: options.samplesBacklogMs }
        : {}),
    };
  });
}
