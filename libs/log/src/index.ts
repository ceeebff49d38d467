export { partitionKey } from './assignment.ts';
export {
  RepartitionedLog,
  type RepartitionedLogOptions,
  type InheritanceFilter,
} from './repartition/repartitioned-log.ts';
export { repartitionedTopicsByName, LayoutMap } from './repartition/layout-map.ts';
export {
  REPARTITIONED_TOPICS,
  type RepartitionedTopic,
  FIXED_TOPICS,
  MAX_MERGE_PARTITIONS,
  MERGE_TOPICS,
  type LogLayout,
  physicalTopicName,
  type PastLayout,
  type SpreadClusterLayout,
  startOf,
  validateGrowth,
} from './repartition/layout.ts';
export { defaultPartitions, storeFirstLayout } from './repartition/first-layout.ts';
export {
  countPartitions,
  FORMAT,
  LAYOUT_PARTITION,
  layoutRecord,
  readLayout,
  readLayoutRecord,
  requireLayout,
} from './repartition/stored-layout.ts';
export { keptRestoreHeaders, readLastRestore, restoreRecord } from './repartition/restores.ts';
export { LogError, type LogErrorReason, OUT_OF_SPACE } from './log-error.ts';
export {
  type Claim,
  type CommittedProgress,
  type ConsumerGroups,
  type JoinRequest,
  type Log,
  type Membership,
  type PartitionBounds,
  type ProgressReader,
  type ReadRequest,
  type RecordAppender,
  type RecordReader,
  CONFIGURED_PARTITIONS,
  MAX_PROGRESS_LENGTH,
  REPLICATION_FACTOR,
  type SealProbe,
  type TopicAdmin,
  type TopicDifference,
  type TopicMismatch,
  type TopicOutcome,
  type UpcomingPartition,
} from './log.ts';
export { CompactedReader } from './compacted-reader.ts';
export { firstRecordFrom, hasRecords, lastRecordBefore, type PartitionSource, readToBarrier } from './read.ts';
export { RETENTION_SIZE, RETENTION_TIME, UNLIMITED } from './retention.ts';
export { partitionOf } from './partitioning.ts';
export {
  lostBefore,
  type LogRecord,
  type LostRange,
  type OutgoingRecord,
  type Position,
  type RecordBatch,
  type RecordHeaders,
  transientBufferOf,
} from './record.ts';
export {
  backlogMsOnKafka,
  TOPICS,
  topicName,
  topicSettings,
  type TopicId,
  type TopicOptions,
  type TopicSettings,
} from './topics.ts';
export { TextCache } from './text-cache.ts';
export type { WriteObserver } from './repartition/observed-claim.ts';
