import { REPLICATION_FACTOR, type TopicDifference, type TopicMismatch } from '../../log.ts';
import { RETENTION_SIZE, RETENTION_TIME, retentionDifferences, UNLIMITED } from '../../retention.ts';
import type { TopicSettings } from '../../topics.ts';

/** An allowance for batch fields and record headers, on top of keys and values. */
const BATCH_OVERHEAD_BYTES = 16 * 1024;
const MIB = 1_048_576;
const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;

/** The `max.message.bytes` of a sealed topic. It rejects all our batches but still admits transaction markers. */
export const SEALED_BYTES = '128';

export const MAX_BYTES = 'max.message.bytes';
export const MIN_IN_SYNC = 'min.insync.replicas';
const UNCLEAN_ELECTIONS = 'unclean.leader.election.enable';
export const TIMESTAMP_TYPE = 'message.timestamp.type';
export const APPEND_TIME = 'LogAppendTime';
/** The settings that `TopicSettings.limits` may have. */
export const LIMIT_SETTINGS: readonly string[] = [RETENTION_TIME, RETENTION_SIZE, 'segment.bytes', 'segment.ms'];

/** Translates topic settings to Kafka configuration entries. */
export function topicConfiguration(settings: TopicSettings): Readonly<Record<string, string>> {
  const { replicationFactor = 1, policy, maxCompactionLagMs } = settings;
  return {
    'cleanup.policy': policy,
    // Elections are decided in log time, so the broker must set the timestamps.
    [TIMESTAMP_TYPE]: settings.isBeingFilled === true ? 'CreateTime' : APPEND_TIME,
    [MAX_BYTES]: String(settings.maxRecordBytes + BATCH_OVERHEAD_BYTES),
    // Values are already compressed. Any other setting works too, at the cost of CPU in brokers and readers.
    'compression.type': 'producer',
    ...(replicationFactor >= 3 ? { [MIN_IN_SYNC]: '2' } : {}),
    ...(policy === 'compact' ? COMPACTED : retention(settings)),
    ...(maxCompactionLagMs === undefined ? {} : { 'max.compaction.lag.ms': String(maxCompactionLagMs) }),
    ...settings.limits,
  };
}

/** Whether a topic is still worth creating if the brokers refuse this setting. The check reports what it then has. */
export function isOptional(setting: string, value: string): boolean {
  if (setting === RETENTION_SIZE) return Number(value) === UNLIMITED;
  return setting !== RETENTION_TIME && !(setting in REQUIRED);
}

/** Segments roll early because only closed segments are compacted. Tombstones stay long enough for slow readers. */
const COMPACTED = {
  'segment.bytes': String(64 * MIB),
  'segment.ms': String(DAY_MS),
  'min.cleanable.dirty.ratio': '0.2',
  'delete.retention.ms': String(DAY_MS),
} as const;

/** Only closed segments are deleted, so a partition rolls several times before it reaches either limit. */
function retention(settings: TopicSettings): Record<string, string> {
  const { retentionMs = UNLIMITED, backlogMs = retentionMs, retentionBytes = UNLIMITED } = settings;
  const segmentMs = retentionMs < 0 ? 7 * DAY_MS : Math.min(7 * DAY_MS, Math.max(10 * MINUTE_MS, retentionMs / 6));
  const segmentBytes = retentionBytes < 0 ? 256 * MIB : Math.min(256 * MIB, Math.max(16 * MIB, retentionBytes / 4));
  return {
    [RETENTION_TIME]: String(backlogMs),
    [RETENTION_SIZE]: String(retentionBytes),
    'segment.bytes': String(Math.round(segmentBytes)),
    'segment.ms': String(Math.round(segmentMs)),
  };
}

/** A topic's real number of replicas, and the number of brokers that could hold one. */
export interface Replication {
  readonly factor: number;
  readonly brokers: number;
}

/** What the brokers say about a topic. */
export interface ActualTopic extends Replication {
  readonly partitions: number;
  /** The topic's settings by name, with the brokers' defaults. A Kafka-compatible service omits those it lacks. */
  readonly values: ReadonlyMap<string, string>;
  /** The settings that the brokers mark as read-only. */
  readonly fixed?: ReadonlySet<string>;
}

export interface Comparison {
  /** Tandem cannot run with these. */
  readonly mismatches: readonly TopicMismatch[];
  readonly differences: readonly TopicDifference[];
}

/** The settings that Tandem depends on, each with a test for a value that it can run with. */
const REQUIRED: Readonly<Record<string, (actual: string, expected: string) => boolean>> = {
  'cleanup.policy': (actual, expected) => actual === expected,
  [TIMESTAMP_TYPE]: (actual, expected) => actual === expected,
  // Sealing is temporary and does not affect readers.
  [MAX_BYTES]: (actual, expected) => actual === SEALED_BYTES || Number(actual) >= Number(expected),
};

/** These are judged by what they do, and not by whether they are equal. */
const JUDGED_APART: ReadonlySet<string> = new Set([RETENTION_TIME, RETENTION_SIZE, MIN_IN_SYNC]);

/** Names every way in which a topic is not as Tandem would create it. */
export function compareTopic(settings: TopicSettings, actual: ActualTopic): Comparison {
  const { name: topic, partitions } = settings;
  const mismatches: TopicMismatch[] = [];
  const differences: TopicDifference[] = [
    ...limitDifferences(settings, actual),
    ...replicaDifferences(settings, actual),
  ];
  const count = { topic, setting: 'partitions', expected: String(partitions), actual: String(actual.partitions) };
  if (actual.partitions < partitions) mismatches.push(count);
  if (actual.partitions > partitions) differences.push({ ...count, effect: 'unused-partitions' });
  for (const [setting, expected] of Object.entries(topicConfiguration(settings))) {
    const value = actual.values.get(setting);
    const found = { topic, setting, expected, actual: value ?? 'unset' };
    if (REQUIRED[setting]?.(found.actual, expected) === false) mismatches.push(found);
    else if (value !== undefined && isOther(setting, value, expected)) differences.push({ ...found, effect: 'other' });
  }
  // A warning about a harmless setting that nobody can change would never end.
  const matters = ({ effect, setting }: TopicDifference): boolean =>
    effect !== 'other' || actual.fixed?.has(setting) !== true;
  return { mismatches, differences: differences.filter(matters) };
}

function isOther(setting: string, actual: string, expected: string): boolean {
  if (JUDGED_APART.has(setting) || (setting === MAX_BYTES && actual === SEALED_BYTES)) return false;
  return actual !== expected && Number(actual) !== Number(expected);
}

function limitDifferences(settings: TopicSettings, { values }: ActualTopic): readonly TopicDifference[] {
  if (settings.policy === 'compact') return [];
  const retentionMs = Number(values.get(RETENTION_TIME) ?? UNLIMITED);
  const retentionBytes = Number(values.get(RETENTION_SIZE) ?? UNLIMITED);
  return retentionDifferences(settings, { retentionMs, retentionBytes });
}

function replicaDifferences(
  { name: topic, replicationFactor }: TopicSettings,
  { values, factor, brokers }: ActualTopic,
): readonly TopicDifference[] {
  const found: TopicDifference[] = [];
  const note = (effect: TopicDifference['effect'], setting: string, expected: string, actual: string): void => {
    found.push({ topic, setting, expected, actual, effect });
  };
  // With two replicas, either a record may rest on one broker, or every restart of a broker stops all writes.
  const wanted = Math.max(replicationFactor ?? 1, Math.min(3, brokers));
  if (factor < wanted) note('weak', REPLICATION_FACTOR, String(wanted), String(factor));
  else if (factor > (replicationFactor ?? Infinity))
    note('more-replicas', REPLICATION_FACTOR, String(replicationFactor), String(factor));
  // Services that replicate by majority, such as Redpanda, have no such setting.
  const inSync = values.get(MIN_IN_SYNC);
  if (factor > 1 && inSync === '1') note('weak', MIN_IN_SYNC, '2', inSync);
  // Some versions of Kafka take no writes at all then.
  if (Number(inSync) > factor) note('other', MIN_IN_SYNC, String(Math.min(2, factor)), String(inSync));
  if (factor > 1 && values.get(UNCLEAN_ELECTIONS) === 'true') note('weak', UNCLEAN_ELECTIONS, 'false', 'true');
  return found;
}
