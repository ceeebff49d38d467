/* Generated from proto/avro by tools/generate/avro.mjs. Do not edit. */

import {
  array,
  map,
  nullable,
  record,
  stored,
  type TypeOf,
  boolean,
  bytes,
  double,
  int,
  long,
  string,
} from '../shapes.ts';

/**
 * The senders of a cluster that have no replica label. Topic clusters (compacted, header kind: agent), key
 * tenant//agent/cluster, in the partition of the cluster's key.
 */
export interface Agent extends TypeOf<typeof AGENT> {}
export const AGENT = stored('Agent', '434c3e48dcef42a7', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** sending, leaving (its last request had only stale markers), ended or retired. */
  standing: string,
  /** Log time of its first request, Unix ms. */
  sinceMs: long,
  /** Log time of its newest request, Unix ms. */
  heardAtMs: long,
  /** Longest pause between its requests in each recent window, newest last, ms. */
  pausesMs: array(long).withDefault([]),
  /** Log time of its last up, Unix ms, or null if it has sent none. */
  upAtMs: nullable(long).withDefault(null),
  /** For how long it has sent nothing while Tandem could receive, ms, or null unless it is silent. */
  unheardMs: nullable(long).withDefault(null),
});

/** The versions of a target's entries. It is a record of aggregate-forms (header kind: entries). */
export interface AggregateEntries extends TypeOf<typeof AGGREGATE_ENTRIES> {}
export const AGGREGATE_ENTRIES = stored('AggregateEntries', 'fdc24be5269fc1fc', {
  /** The last few, oldest first. */
  versions: array(
    record('EntriesVersion', {
      fromMs: nullable(long),
      entries: array(
        record('StoredEntry', {
          match: array(string),
          without: array(string),
          type: nullable(string),
          gauges: string,
        }),
      ),
      intervalMs: nullable(long),
      tenants: nullable(array(string)),
      clusterLabel: string,
      clusterLabels: map(string),
    }),
  ),
});

/** How a target gets one metric of a job and cluster. It is a record of aggregate-forms (header kind: form). */
export interface AggregateForm extends TypeOf<typeof AGGREGATE_FORM> {}
export const AGGREGATE_FORM = stored('AggregateForm', '11a453c7a45324b5', {
  /** The last few, oldest first. */
  changes: array(
    record('FormChange', {
      fromMs: nullable(long),
      form: string,
      isCertain: boolean,
      scrapeMs: long,
      intervalMs: long,
    }),
  ),
});

/** A piece of an aggregator's state. It is a record of aggregates (header kind: snapshot). */
export interface AggregatorSnapshot extends TypeOf<typeof AGGREGATOR_SNAPSHOT> {}
export const AGGREGATOR_SNAPSHOT = stored('AggregatorSnapshot', '7fa223b087074e34', {
  /** The time of the last step, Unix ms. */
  timeMs: long,
  /** Up to where it has read each partition of deduped. It is empty once the target has no aggregates. */
  offsets: array(long),
  /** The position of this piece, from 0. */
  piece: int,
  /** Whether the snapshot is whole with it. */
  isLast: boolean,
  /** Whether the bytes since the last such piece are a whole part. */
  endsPart: boolean,
  /** A part is an AggregatorState in a snappy block. */
  bytes: bytes,
});

/**
 * A part of an aggregator's snapshot. Times are Unix ms. A value is no number, one float, or a histogram: its
 * hint, schema, zero threshold, zero count, count and sum, and then its bounds, indexes and counts, each list
 * after its length.
 */
export interface AggregatorState extends TypeOf<typeof AGGREGATOR_STATE> {}
export const AGGREGATOR_STATE = stored('AggregatorState', '22c47264d3bd7aec', {
  /** A metric may continue in the next part. */
  metrics: array(
    record('StoredMetric', {
      key: string,
      entryType: string,
      versionMs: double,
      newestMs: double,
      behindAtMs: double,
      beganMs: double,
      completeMs: double,
      resumedMs: double,
      continuedMs: array(double),
      outputs: array(
        record('StoredOutput', {
          labels: array(string),
          kind: string,
          operator: string,
          intervalMs: double,
          total: array(double),
          totalMs: double,
          droppedLabel: string,
          lateSeries: array(
            record('StoredLateSeries', {
              base: nullable(
                record('StoredBase', {
                  name: string,
                  value: array(double),
                }),
              ),
              total: array(double),
              cutMs: double,
              untilMs: double,
            }),
          ),
          waiting: array(
            record('StoredStretch', {
              fromMs: double,
              toMs: double,
              growth: array(double),
              coveredMs: double,
            }),
          ),
          beganMs: double,
          cutMs: double,
          timeMs: double,
          countedMs: double,
          isStale: boolean,
          members: array(
            record('StoredSeries', {
              high: int,
              low: int,
              versionMs: double,
              state: int,
              timeMs: double,
              stepMs: double,
              dueMs: double,
              value: array(double),
              valueMs: double,
              isFirst: boolean,
              held: array(double),
              heldMs: double,
            }),
          ),
          slots: array(
            record('StoredSlot', {
              timeMs: double,
              cutMs: nullable(double),
              openedMs: double,
              lateMs: double,
              growth: array(double),
              coveredMs: double,
              earlier: array(
                record('StoredEarlierStretch', {
                  fromMs: double,
                  toMs: double,
                  growth: array(double),
                  coveredMs: double,
                }),
              ),
              isReset: boolean,
              values: array(
                record('StoredValue', {
                  member: int,
                  value: array(double),
                }),
              ),
            }),
          ),
        }),
      ),
    }),
  ),
});

/**
 * What an aggregator has done since its last record, so that the next one can repeat it. It is a record of
 * aggregates (header kind: steps).
 */
export interface AggregatorSteps extends TypeOf<typeof AGGREGATOR_STEPS> {}
export const AGGREGATOR_STEPS = stored('AggregatorSteps', 'd317d22f5a8ec37f', {
  /** Oldest first. Only the last one has had results. */
  steps: array(
    record('AggregatorStep', {
      offsets: array(long),
      timeMs: long,
    }),
  ),
  /** The sum of the totals among those results. */
  checksum: double,
});

/**
 * The opening time of an alert group, from which its ticks are counted. Topic alerts (compacted), key alerts
 * cluster/group/group id. The newest group wins, and within one group the earliest record.
 */
export interface AlertGroup extends TypeOf<typeof ALERT_GROUP> {}
export const ALERT_GROUP = stored('AlertGroup', 'ecff0cb69e4a7d77', {
  /** Id of the route and fingerprint of the group's labels. */
  groupId: string,
  /** Opening time, Unix ms. */
  openedAtMs: long,
  /** Start time of the group's first alert, Unix ms. */
  firstStartsAtMs: long,
  /** Opening time of the previous group with this ID, Unix ms, or 0 if unknown. */
  followsMs: long,
  /** Name of the instance that wrote this record. */
  openedBy: string,
});

/**
 * The alerts of one rule group and tenant after an evaluation, or a piece of them. It is a snappy-compressed
 * record of rollups (header kind: alerts).
 */
export interface AlertSnapshot extends TypeOf<typeof ALERT_SNAPSHOT> {}
export const ALERT_SNAPSHOT = stored('AlertSnapshot', '7208e4a54b50f7be', {
  /** The tenant whose series were evaluated. */
  tenant: string,
  /** The group's rule file. */
  file: string,
  /** The group's name. */
  group: string,
  /** The evaluation time, Unix ms. */
  timeMs: long,
  /** The group's evaluation interval. */
  intervalMs: long,
  /** Whether the group has lost its alerting rules, so that no snapshot follows. */
  isFinal: boolean,
  /** The position of this piece, from 0. The pieces follow each other in one transaction. */
  piece: int,
  /** The number of pieces. */
  pieces: int,
  /** The rules that have alerts or failed. A rule may continue in the next piece. */
  rules: array(
    record('SnapshotRule', {
      name: string,
      key: string,
      expression: string,
      labels: array(string),
      error: string,
      alerts: array(
        record('SnapshotAlert', {
          labels: array(string),
          annotations: array(string),
          value: double,
          activeAtMs: long,
          firedAtMs: nullable(long),
          resolvedAtMs: nullable(long),
          keepFiringSinceMs: nullable(long),
        }),
      ),
    }),
  ),
});

/** The current, merged state of an alert. Topic alerts (compacted), key alerts cluster/fingerprint. */
export interface Alert extends TypeOf<typeof ALERT> {}
export const ALERT = stored('Alert', 'cc8a5e928bd4c89f', {
  /** Identifying labels. */
  labels: map(string),
  /** Descriptive annotations. */
  annotations: map(string),
  /** Start time, Unix ms. */
  startsAtMs: long,
  /** Time from which the alert is resolved, Unix ms. */
  endsAtMs: long,
  /** Time the alert was last received, Unix ms. */
  updatedAtMs: long,
  /** True if no end time was posted, so that it derives from resolve_timeout. */
  timeout: boolean,
  /** Link to the alert's source, or empty. */
  generatorUrl: string,
  /** Name of the instance that received it. */
  receivedBy: string,
});

/**
 * What the audit found in one cluster or shard over a span of log time. Topic commands, kind audit, in the
 * partition that was audited.
 */
export interface Audit extends TypeOf<typeof AUDIT> {}
export const AUDIT = stored('Audit', 'f5fa4ec549bb2aa8', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** The shard, if the cluster is spread. */
  shard: nullable(int),
  /** The start of the span, Unix ms. */
  fromMs: long,
  /** The end of the span, Unix ms. */
  toMs: long,
  /** One in so many series was checked. */
  oneIn: int,
  /** The number of faults that were found. */
  faults: long,
  /** The checked series that have had no output since a fault. */
  lost: long,
  /** The first few faults. */
  examples: array(
    record('AuditFault', {
      kind: string,
      series: nullable(string),
      fromMs: nullable(long),
      toMs: nullable(long),
      replica: string,
      sampleMs: long,
    }),
  ),
});

/**
 * Applies a spread cluster's election to one shard, starting at this record. Topic samples (header kind:
 * barrier), key tenant/cluster/shard.
 */
export interface Barrier extends TypeOf<typeof BARRIER> {}
export const BARRIER = stored('Barrier', '6980ff5fc0e4cfb8', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** Zero-based shard number. */
  shard: int,
  /** Election number. A shard ignores epochs that it has already passed. */
  epoch: long,
  /** The elected replica, or null if the cluster fell silent and its epoch ended. */
  replica: nullable(string),
  /** An Election reason, or idle if the cluster is vacant. */
  reason: string,
  /** Log time of the election in heartbeats, Unix ms. */
  electedAtMs: long,
  /** The previously elected replica, or null. */
  previousReplica: nullable(string),
  /** Log time of the previous replica's newest heartbeat, Unix ms. */
  previousReceivedAtMs: nullable(long),
  /** The previous replica's newest sample, Unix ms, or null if unknown. */
  previousHighTimestampMs: nullable(long),
  /** Partition of heartbeats in which it was decided. */
  sourcePartition: int,
  /** Offset of the record that decided it. */
  sourceOffset: long,
});

/** A cluster's current election state. Topic clusters (compacted), key tenant/cluster. */
export interface Cluster extends TypeOf<typeof CLUSTER> {}
export const CLUSTER = stored('Cluster', 'd44a65bdce73c6bd', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** Number of the latest election. */
  epoch: long,
  /** The elected replica, or null if the cluster is vacant (it fell silent). */
  replica: nullable(string),
  /** Log time of the election, Unix ms, or null if vacant. */
  electedAtMs: nullable(long),
  /** Log time of the elected replica's newest record when this was written, Unix ms, or null if vacant. */
  receivedAtMs: nullable(long),
  /** Sample time at which the epoch starts, Unix ms, or null if unbounded. */
  fromTimestampMs: nullable(long),
  /** Offset of the samples record that caused this write. Later records may have been processed since. */
  sourceOffset: long,
  /** Log time of the newest record from any replica while one was elected, Unix ms. */
  heardAtMs: long,
  /** Time the elected replica had been silent while others were sending, ms. */
  silentMs: long.withDefault(0),
  /** Whether an operator has pinned the replica. */
  pinned: boolean.withDefault(false),
  /** Total time during which any replica was sending, ms. */
  activeMs: long.withDefault(0),
  /** Log time of the newest election by score or by an operator, Unix ms, or null if there was none. */
  handedOverAtMs: nullable(long).withDefault(null),
  /** The failover timeout at the time of writing, ms, or null if vacant. */
  failoverTimeoutMs: nullable(long).withDefault(null),
  /** The replicas seen, unordered. The list is empty if the cluster is vacant. */
  replicas: array(
    record('Replica', {
      replica: string,
      lastRecordMs: long,
      highTimestampMs: nullable(long),
      health: record('Health', {
        lagMs: nullable(long),
        openLagMs: nullable(long),
        weighedSamples: double,
        weighedSpanMs: double,
        weighedToMs: nullable(long),
        openSamples: long,
        upSamples: double,
        downSamples: double,
        pausesMs: array(long),
        better: int,
      }),
      signs: record('SignsOfLife', {
        firstMs: long,
        lastMs: long,
        samples: double,
        lifeShortfall: double,
        healthShortfall: double,
        signMs: long,
        signActiveMs: long,
        gapMs: long,
        earlierGapMs: long,
        pauseMs: long,
        resumedMs: long,
        hasTargets: boolean,
        isLapsed: boolean,
        missedScrapes: double,
      }),
    }),
  ).withDefault([]),
  /** Shard count. Above 1, the cluster is elected from heartbeats and sourceOffset refers to that topic. */
  shards: int.withDefault(1),
  /** Verdicts on the senders, empty until they have been observed long enough. They are informational only. */
  verdicts: array(
    record('Verdict', {
      replica: string,
      verdict: string,
      aheadMs: double,
    }),
  ).withDefault([]),
  /** For how long it has sent nothing while Tandem could receive, ms, or null unless it is silent. */
  unheardMs: nullable(long).withDefault(null),
  /** How far its samples are complete, Unix ms, or null unless it is behind. */
  behindMs: nullable(long).withDefault(null),
  /** False for a name that nobody misses: it is only a label, or its senders are gone. */
  hasSenders: boolean.withDefault(true),
  /** Null unless it has had guests. */
  own: nullable(
    record('OwnSenders', {
      heardAtMs: long,
      pausesMs: array(long),
    }),
  ).withDefault(null),
  /** Log time of its last up, Unix ms, or null if it has sent none. */
  upAtMs: nullable(long).withDefault(null),
  /** Key of a target of its newest record, as long as it has sent no up. */
  lastTarget: nullable(long).withDefault(null),
  /** Null for a spread cluster, whose shards have their own. */
  merge: nullable(
    record('ClusterMerge', {
      historyMs: nullable(long),
      electedAtMs: nullable(long),
      silentAtMs: nullable(long).withDefault(null),
      returnedAtMs: nullable(long).withDefault(null),
      leftAtMs: nullable(long).withDefault(null),
    }),
  ).withDefault(null),
  /** Null unless its replica label is the Prometheus Operator's. */
  sites: nullable(
    record('Sites', {
      varying: array(string),
      distinct: array(string),
    }),
  ).withDefault(null),
});

/**
 * An operator command. It takes effect in the cluster's partition of samples (header kind: command) and is
 * recorded with its outcome in commands. Key tenant/cluster.
 */
export interface Command extends TypeOf<typeof COMMAND> {}
export const COMMAND = stored('Command', 'cfb0701831f0c5fb', {
  /** Unique ID, which the issuer uses to wait for the outcome. */
  id: string,
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** failover, pin, release or retire, or from a migration dismiss-pair or dismiss-agent. */
  command: string,
  /** The replica to elect, or null for release. */
  replica: nullable(string),
  /** The user and host that issued the command. */
  by: string,
  /** The stated reason, possibly empty. */
  why: string,
  /** Issue time on that host's clock, Unix ms. */
  atMs: long,
  /** The outcome, or null while pending. */
  outcome: nullable(string),
  /** The cluster's resulting epoch, or null if pending or there is none. */
  epoch: nullable(long),
  /** Partition of samples that carried the command. */
  sourcePartition: nullable(int),
  /** Offset of the command in that partition. */
  sourceOffset: nullable(long),
});

/**
 * An election starts a cluster's new epoch in sample time and ends the previous one. Topic elections, key
 * tenant/cluster.
 */
export interface Election extends TypeOf<typeof ELECTION> {}
export const ELECTION = stored('Election', '2f26ce4dbe6843fb', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** Election number, counting from 1 for each cluster. */
  epoch: long,
  /** Value of the replica label of the elected replica. */
  replica: string,
  /**
   * One of first-seen, failover, score or operator. Earlier releases also wrote lost-scrapes. Readers must
   * tolerate other values.
   */
  reason: string,
  /** Log time of the election, Unix ms. */
  electedAtMs: long,
  /** Sample time at which the epoch starts, Unix ms, or null if unbounded. */
  fromTimestampMs: nullable(long),
  /** The previously elected replica, or null. */
  previousReplica: nullable(string),
  /** Log time of its newest record, Unix ms. */
  previousReceivedAtMs: nullable(long),
  /** The previous replica's newest sample, Unix ms, or null if unknown. */
  previousHighTimestampMs: nullable(long).withDefault(null),
  /**
   * For the reason score, the previous replica's weakness: lagging, clock-ahead, partial or targets-down. Readers
   * must tolerate other values.
   */
  detail: nullable(string).withDefault(null),
  /** Partition of the samples topic in which it was decided. */
  sourcePartition: int,
  /** Offset of the record that decided it. */
  sourceOffset: long,
});

/**
 * News about one episode of an alert. Readers join the records of an episode. Topic notifications, key alerts
 * cluster/fingerprint.
 */
export interface Episode extends TypeOf<typeof EPISODE> {}
export const EPISODE = stored('Episode', '111b3aa6728e4f3a', {
  /** Labels of the alert. */
  labels: map(string),
  /** Its annotation summary, truncated. */
  summary: string,
  /** Start of the episode, Unix ms. */
  startsAtMs: long,
  /** End of the episode, Unix ms, or null while it fires. */
  endsAtMs: nullable(long),
  /** Time of the post or expiry that this record is based on, Unix ms. The latest record decides the end. */
  seenAtMs: long,
  /** What has happened since the writer's last record of this episode. */
  facts: array(
    record('EpisodeFact', {
      kind: string,
      who: string,
      comment: string,
    }),
  ),
});

/**
 * Stands in for the clusters that a partition has forgotten after a long vacancy. Topic clusters (compacted;
 * header kind: forgotten), key //forgotten, or //forgotten/heartbeats for spread clusters.
 */
export interface Forgotten extends TypeOf<typeof FORGOTTEN> {}
export const FORGOTTEN = stored('Forgotten', '95d146d0165121fa', {
  /** The highest epoch of any forgotten cluster. An unknown cluster starts above it. */
  epoch: long,
});

/**
 * The totals that one ingest instance has appended for one replica of a spread cluster since its last heartbeat,
 * about a second ago. They drive the cluster's elections. Topic heartbeats, key tenant/cluster.
 */
export interface Heartbeat extends TypeOf<typeof HEARTBEAT> {}
export const HEARTBEAT = stored('Heartbeat', '843abf40a3df2fc5', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** Value of the replica label. */
  replica: string,
  /** The cluster's shard count. */
  shards: int,
  /** Samples and native histograms. */
  samples: long,
  /** Number of up samples. */
  upSamples: long,
  /** Number of up samples with value 0. */
  downSamples: long,
  /** Oldest sample, Unix ms, or null if there was none (metadata, exemplars). */
  minTimestampMs: nullable(long),
  /** Newest sample, Unix ms, or null if there was none. */
  maxTimestampMs: nullable(long),
  /** Arrival time of the first request, Unix ms. */
  receivedFromMs: long,
  /** Arrival time of the last request, Unix ms. */
  receivedUntilMs: long,
  /** The shards that received records, in ascending order. */
  perShard: array(
    record('ShardBeat', {
      shard: int,
      samples: long,
      downTargets: int,
    }),
  ),
});

/**
 * The state of a running process, written every three seconds. Topic instances (compacted), key id. A tombstone
 * is written on shutdown.
 */
export interface InstanceReport extends TypeOf<typeof INSTANCE_REPORT> {}
export const INSTANCE_REPORT = stored('InstanceReport', '384aac6ec9a5702a', {
  /** Identifies one run of a process. */
  id: string,
  /** Its services, and console if it serves that. */
  services: array(string),
  /** Version of the program. */
  version: string,
  /** Version of Node. */
  nodeVersion: string,
  /** Start time on the instance's clock, Unix ms. */
  startedAtMs: long,
  /** Send time on the instance's clock, Unix ms. Comparing it with the append time gives the clock skew. */
  sentAtMs: long,
  /** Where it listens, with the host name in place of a wildcard address. */
  url: string,
  /**
   * Hash of its configuration without secrets and without the keys that may differ by instance. A number and a
   * hyphen before it name the method.
   */
  configHash: string,
  /** The reasons that /-/ready lists, as check: reason. Empty if it is ready. */
  notReady: array(string),
  /**
   * The groups of GET /api/v1/rules as JSON, gzipped. Empty if they are too large. Null if it runs no rules, or if
   * those of its previous report still stand.
   */
  rules: nullable(bytes).withDefault(null),
  /** Some of its metrics. */
  metrics: array(
    record('ReportedMetric', {
      name: string,
      omitted: int,
      series: array(
        record('ReportedSeries', {
          labels: map(string),
          value: double,
          perSecond: double,
          grewAtMs: long,
        }),
      ),
    }),
  ),
});

/**
 * Partial counts of the outcomes of a replica's samples in one minute. Sum the rows with the same cluster,
 * minute, replica and epoch, but take the maximum of widestSeamMs. Topic ledger, key tenant/cluster.
 */
export interface LedgerRow extends TypeOf<typeof LEDGER_ROW> {}
export const LEDGER_ROW = stored('LedgerRow', '0c1109c168f68a6c', {
  /** Tenant. */
  tenant: string,
  /** Value of the cluster label, or null for unpaired series. */
  cluster: nullable(string),
  /** Value of the replica label, or null for unpaired series. */
  replica: nullable(string),
  /** The minute in which the records were appended to samples, regardless of processing time, Unix ms. */
  minuteMs: long,
  /** The election at whose seam the records were reread, or null for live processing. */
  epoch: nullable(long),
  /** Records received. */
  records: long,
  /** Samples and native histograms received. */
  samples: long,
  /** Samples and stale markers emitted. */
  emitted: long,
  /** Emitted samples that were first dropped as a standby's and then reread at a seam. */
  caughtUp: long,
  /**
   * Samples emitted by fills. They were first dropped as a standby's, or with the reason fill if the elected
   * replica's samples had to wait.
   */
  filled: long,
  /** Stale markers emitted for series that the new replica lacks. */
  markers: long,
  /** Samples dropped at a seam because a counter was below its previous value. */
  held: long,
  /** Dropped samples, by the reasons of tandem_dedup_dropped_samples_total. */
  dropped: map(long),
  /** Widest distance between two samples of a series at a seam, ms, or 0 if there is none. */
  widestSeamMs: long,
  /** Partition of samples. */
  sourcePartition: int,
  /** The rows up to this one cover all records below this offset. */
  throughOffset: long,
});

/**
 * A live alerts instance, announced every half second. Topic members (compacted), key alerts cluster/name. A
 * tombstone is written on shutdown.
 */
export interface Member extends TypeOf<typeof MEMBER> {}
export const MEMBER = stored('Member', 'fb4e19a15bc67e7e', {
  /** Instance name, which determines its position among its peers. */
  name: string,
  /** Distinguishes runs of the same instance. */
  life: string,
  /** Advertised cluster address, host:port. */
  address: string,
  /** Hash of its configuration. */
  configHash: string,
  /** Version of the program. */
  version: string,
  /** Where it serves its API. */
  apiUrl: nullable(string),
  /** Send time on the instance's clock, Unix ms. Comparing it with the append time gives the clock skew. */
  sentAtMs: long,
});

/**
 * An instance's intent to send a notification. Topic nflog (compacted), key alerts cluster/claim/instance/group
 * key:receiver/integration/index. A tombstone releases it.
 */
export interface NotificationClaim extends TypeOf<typeof NOTIFICATION_CLAIM> {}
export const NOTIFICATION_CLAIM = stored('NotificationClaim', '8cadf0ec5dae9aff', {
  /** Key of the group. */
  groupKey: string,
  /** Name of the receiver. */
  receiver: string,
  /** Type of the integration. */
  integration: string,
  /** Index among the receiver's integrations of this type. */
  index: int,
  /** Name of the instance. */
  owner: string,
  /** Unique claim ID. */
  id: string,
  /** Duration of the claim from the record's append time, ms. */
  forMs: long,
});

/**
 * The outcome of a group's flush, with the reason. Topic notifications, key group
 * key:receiver/integration/index, or group key:receiver if it applies to all integrations.
 */
export interface NotificationDecision extends TypeOf<typeof NOTIFICATION_DECISION> {}
export const NOTIFICATION_DECISION = stored('NotificationDecision', '589c685b55dfff8a', {
  /** Name of the alerts cluster. */
  cluster: string,
  /** Name of the instance that decided. */
  instance: string,
  /** Identifies one run of the instance. Together with sequence, it detects duplicate records. */
  writer: string,
  /** Counts the decisions a writer has written, from 1. */
  sequence: long,
  /** Time of the tick, Unix ms. */
  tickMs: long,
  /** Start of the flush, Unix ms. It is later than the tick if a missed tick was caught up. */
  beganAtMs: long,
  /** End of the flush, Unix ms. */
  decidedAtMs: long,
  /** The instance's position among live peers, or null if the flush ended before that mattered. */
  position: nullable(int),
  /** Time spent waiting for earlier instances, ms. */
  waitedMs: long,
  /** Key of the group. */
  groupKey: string,
  /** Labels of the group. */
  groupLabels: map(string),
  /** Name of the receiver. */
  receiver: string,
  /** Integration type, or null for all of the receiver's integrations. */
  integration: nullable(string),
  /** Index among the receiver's integrations of this type, or null for all. */
  index: nullable(int),
  /** sent, skipped, suppressed, failed, held or stopped. */
  outcome: string,
  /** A short, fixed reason. */
  reason: string,
  /** The receiver's response or the error, truncated. */
  detail: string,
  /** Time between two ticks of the group, ms. */
  groupIntervalMs: long,
  /** Interval after which an unchanged notification is repeated, ms. */
  repeatIntervalMs: long,
  /** Time of the previous notification to this target, Unix ms, or null if there was none or it was not looked up. */
  lastToldAtMs: nullable(long),
  /** The instance that held the target's claim, or null if none is known. */
  claimHolder: nullable(string),
  /** True if the log was unavailable, so the notification was sent without a claim and may be a duplicate. */
  failOpen: boolean,
  /** Number of send attempts. */
  attempts: int,
  /** The first attempts and the last ones. */
  answers: array(
    record('Answer', {
      attempt: int,
      atMs: long,
      durationMs: long,
      outcome: string,
      reason: string,
      message: string,
    }),
  ),
  /** Alerts of the group that were firing, suppressed ones included. */
  firing: int,
  /** Alerts of the group that were resolved, suppressed ones included. */
  resolved: int,
  /** Number of suppressed alerts. */
  suppressed: int,
  /** The group's alerts, suppressed ones first and the rest in notification order. */
  alerts: array(
    record('DecidedAlert', {
      fingerprint: string,
      labels: map(string),
      resolved: boolean,
      silencedBy: array(string),
      inhibitedBy: nullable(string),
      inhibitRule: nullable(string),
    }),
  ),
  /** Number of alerts omitted from the list for lack of space. */
  alertsCut: int,
  /** Time intervals that muted all uninhibited alerts, or the active intervals if none of them applied. */
  mutedBy: array(string),
  /** Number of unrecorded repeats of this instance's previous decision for the same target. */
  repeats: long,
  /** Time of the last such repeat, Unix ms, or null. */
  lastRepeatMs: nullable(long),
});

/**
 * The last notification about a group to one of a receiver's integrations. Topic nflog (compacted), key alerts
 * cluster/group key:receiver/integration/index.
 */
export interface NotificationEntry extends TypeOf<typeof NOTIFICATION_ENTRY> {}
export const NOTIFICATION_ENTRY = stored('NotificationEntry', '5888ac6670ee027b', {
  /** Key of the group. */
  groupKey: string,
  /** Name of the receiver. */
  receiver: string,
  /** Type of the integration. */
  integration: string,
  /** Index among the receiver's integrations of this type. */
  index: int,
  /** Send time, Unix ms. */
  timestampMs: long,
  /** XXH64 of the labels of each firing alert, 16 hexadecimal digits. */
  firing: array(string),
  /** The same hash for each resolved alert. */
  resolved: array(string),
  /** The integration's own state for the group, with JSON values. */
  receiverData: map(string),
  /** Time after which the entry is ignored, Unix ms. */
  expiresAtMs: long,
  /** The claim that this entry ends, or null if it was sent without one. */
  claimId: nullable(string),
});

/**
 * One source's partial results of a rule group evaluation, for one destination. Topic partials, keyed by the
 * group.
 */
export interface Parts extends TypeOf<typeof PARTS> {}
export const PARTS = stored('Parts', '5ff5a3415f38a25a', {
  /** Tenants with results. */
  tenants: array(
    record('TenantParts', {
      tenant: string,
      leaves: array(
        record('LeafParts', {
          leaf: int,
          groups: array(
            record('GroupPart', {
              labels: array(string),
              numbers: array(double),
              histogram: nullable(
                record('PartHistogram', {
                  schema: int,
                  zeroThreshold: double,
                  zeroCount: double,
                  count: double,
                  sum: double,
                  customBounds: array(double),
                  positiveIndexes: array(int),
                  positiveCounts: array(double),
                  negativeIndexes: array(int),
                  negativeCounts: array(double),
                  isGauge: boolean,
                }),
              ),
              histograms: int,
            }),
          ),
        }),
      ),
    }),
  ),
  /** Identity of the rule group: its file, its name and a hash of its computation. */
  group: string,
  /** Partition of deduped. */
  source: int,
  /** Time of the evaluation, Unix ms. */
  timeMs: long,
  /** Whether it is the first record of its step. A source that was interrupted sends the whole step again. */
  isFirst: boolean,
  /** Whether the source has sent other lanes of this tick before. */
  isContinuation: boolean,
  /** When the evaluation became due, Unix ms. It is null after an outage or a backlog. */
  dueAtMs: nullable(double),
  /** It is null unless this is the last record of its step. */
  end: nullable(
    record('StepEnd', {
      position: record('AfterPosition', {
        atMs: double,
        behind: array(
          record('AfterLag', {
            timeMs: double,
            laneSet: int,
          }),
        ),
      }),
      since: nullable(
        record('BeforePosition', {
          atMs: double,
          behind: array(
            record('BeforeLag', {
              timeMs: double,
              laneSet: int,
            }),
          ),
        }),
      ),
      lanes: array(string),
      laneSets: array(array(int)),
      missing: array(
        record('MissingCluster', {
          lane: string,
          lastSeenMs: double,
        }),
      ),
      lost: array(
        record('Loss', {
          of: nullable(
            record('LossSender', {
              tenant: string,
              cluster: string,
            }),
          ),
          fromMs: double,
          lastMs: double,
          toMs: double,
          noticedMs: nullable(double),
        }),
      ),
      waits: array(
        record('StepWait', {
          lane: string,
          reason: string,
          cluster: string,
        }),
      ),
    }),
  ),
});

/** Closes a reject that was sent again. Topic rejects, in the partition of that reject. */
export interface RejectRetried extends TypeOf<typeof REJECT_RETRIED> {}
export const REJECT_RETRIED = stored('RejectRetried', '6f0c9c3d232a8a56', {
  /** Offset of the reject. */
  offset: long,
});

/** A record that could not be processed, and why. Topic rejects, key source topic. */
export interface Reject extends TypeOf<typeof REJECT> {}
export const REJECT = stored('Reject', '78b32ad1eee4e8ef', {
  /** The rejecting service: dedup or forward/<target>. */
  by: string,
  /** The reason code used in metrics, such as corrupt-snappy, malformed or bad-headers. */
  reason: string,
  /** Human-readable explanation. */
  detail: string,
  /** Topic it was read from. */
  sourceTopic: string,
  /** Partition it was read from. */
  sourcePartition: int,
  /** Offset it was read at. */
  sourceOffset: long,
  /** Log time of the record, Unix ms. */
  timestampMs: long,
  /** The original key. */
  key: nullable(bytes),
  /** The original headers. */
  headers: map(string),
  /** The original value, unless valueOmitted is set. */
  value: nullable(bytes),
  /** True if the value was too large to include. It stays in the source topic until retention removes it. */
  valueOmitted: boolean,
});

/** The state of a replay. Topic rejects, partition 0. The newest record of a command counts. */
export interface Replay extends TypeOf<typeof REPLAY> {}
export const REPLAY = stored('Replay', '9f372293298b4cca', {
  /** What was asked for, with the times as they were typed. */
  command: string,
  /** The end of the consumer group's name. */
  id: string,
  /** Start of the range, Unix ms. */
  fromMs: long,
  /** Inclusive end of the range, Unix ms. */
  toMs: long,
  /**
   * Offsets in earlier layouts, which a group cannot commit, by topic/partition. They add to those of earlier
   * records.
   */
  positions: map(long),
  /** True once the whole range has been sent. */
  finished: boolean,
});

/**
 * The checkpoint of a merge partition. It is the last record of each transaction in rollups (header kind:
 * progress). Times are Unix ms.
 */
export interface RollupProgress extends TypeOf<typeof ROLLUP_PROGRESS> {}
export const ROLLUP_PROGRESS = stored('RollupProgress', 'b9e23213abc2e227', {
  /** How far each group has been recorded, by its id. */
  groups: map(
    record('GroupPosition', {
      atMs: double,
      behind: array(
        record('GroupLag', {
          timeMs: double,
          laneSet: int,
        }),
      ),
    }),
  ),
  /**
   * The names of the lanes that are behind: a tenant, then a line break and a cluster. A tab before marks a
   * recording lane.
   */
  lanes: array(string),
  /** Sets of those lanes, as indexes of lanes. */
  laneSets: array(array(int)),
  /** Why the lanes of a group are behind, by its id. */
  waits: map(
    array(
      record('GroupWait', {
        lane: string,
        reason: string,
        cluster: string,
      }),
    ),
  ),
  /** The time of the oldest snapshot of alerts that a group still needs, by its file;name. */
  snapshotsMs: map(double),
  /** When each group without a result was added, by its file;name. */
  addedMs: map(double),
  /** The first tick of each rule and long window. If it is null, all that the listed groups have has always run. */
  beginnings: nullable(
    array(
      record('Beginning', {
        timeMs: double,
        keys: array(string),
      }),
    ),
  ),
  /** The silent tenants. */
  silentTenants: array(
    record('SilentTenant', {
      tenant: string,
      firstMs: double,
      lastMs: double,
    }),
  ),
  /** If this is a copy, the append time of the original. */
  writtenAtMs: nullable(long),
});

/** The last good version of a tenant's rule file or of a PrometheusRule resource. It is a record of rule-sets. */
export interface RuleSet extends TypeOf<typeof RULE_SET> {}
export const RULE_SET = stored('RuleSet', '3ce7ac3b4b50f09c', {
  /** The path or PrometheusRule/namespace/name, after tenant: if it has one. */
  name: string,
  /** The pattern that matched the file, or PrometheusRule. */
  origin: string,
  /** It is null for all tenants. */
  tenant: nullable(string),
  /** Whether its rules run separately for each cluster. */
  isPerCluster: boolean,
  /** A rule file, or null if there has been no good version. */
  text: nullable(string),
  /** Why the present version is not applied, if it is not. */
  problem: nullable(string),
  /** The names that its renamed groups keep in the log, by their present file;name. */
  storedNames: map(
    record('StoredName', {
      file: string,
      name: string,
    }),
  ),
});

/**
 * A sender whose series are unpaired because it lacks an HA label. Ingest reports it in samples (header kind:
 * sender, key tenant), and it stays in clusters (same header, key tenant//sender/…) while it keeps sending.
 */
export interface Sender extends TypeOf<typeof SENDER> {}
export const SENDER = stored('Sender', 'd34c7b10746e3124', {
  /** Tenant of the sender. */
  tenant: string,
  /** Value of its cluster label, or null if it has none. */
  cluster: nullable(string),
  /** Value of its replica label, or null if it has none. */
  replica: nullable(string),
  /** Time first seen, Unix ms. It is log time in clusters and ingest's clock in samples. */
  sinceMs: long,
  /** Time last seen, on the same clock as sinceMs. In clusters it lags by a few minutes. */
  heardAtMs: long,
});

/**
 * The active settings of a partition of samples. Topic clusters (compacted; header kind: settings), key
 * //settings.
 */
export interface SettingsInForce extends TypeOf<typeof SETTINGS_IN_FORCE> {}
export const SETTINGS_IN_FORCE = stored('SettingsInForce', 'a873908639771e9e', {
  /** Recent changes, oldest first. Records of an open seam use the settings that were active at their offset. */
  changes: array(
    record('SettingsChange', {
      fromOffset: long,
      readAtMs: long,
      instance: string,
      hash: string,
      json: string,
    }),
  ),
});

/**
 * Settings that affect dedup's decisions. They take effect in order with the records of a partition of samples
 * (header kind: settings), and their outcome is recorded in commands (same header). Key //settings.
 */
export interface Settings extends TypeOf<typeof SETTINGS> {}
export const SETTINGS = stored('Settings', '7265f12263d2f7c8', {
  /** The dedup instance that supplied the settings. */
  instance: string,
  /** Time the instance read its configuration, Unix ms on its own clock. */
  readAtMs: long,
  /** Hash of the json field, as 16 hex digits. Equal settings have equal hashes. */
  hash: string,
  /** The settings as JSON with sorted keys. */
  json: string,
  /** One of first, applied, renewed, unchanged or older, or null while pending. Readers must tolerate other values. */
  outcome: nullable(string).withDefault(null),
  /** Partition of samples that the settings apply to, or null while pending. */
  sourcePartition: nullable(int).withDefault(null),
  /** First offset in samples that the settings apply to, or null if pending or not applied. */
  fromOffset: nullable(long).withDefault(null),
});

/**
 * The election that one shard of a spread cluster follows. Topic clusters (compacted, header kind: shard), key
 * tenant/cluster/shard.
 */
export interface Shard extends TypeOf<typeof SHARD> {}
export const SHARD = stored('Shard', '124e6458c05b9fd5', {
  /** Tenant of the cluster. */
  tenant: string,
  /** Value of the cluster label. */
  cluster: string,
  /** Number of the shard, from 0. */
  shard: int,
  /** Epoch of the newest barrier, or 0 if there was none yet. */
  epoch: long,
  /** The replica it elected, or null if the shard waits for a barrier. */
  replica: nullable(string),
  /** First samples record that waits for the next barrier, or null if none does. */
  waitingFromOffset: nullable(long),
  /** Offset of the samples record this was written for. */
  sourceOffset: long,
  /** The partition's clock at the time of writing, Unix ms, or null if a change of layout wrote it. */
  atMs: nullable(long),
  /** How far its samples are complete, Unix ms, or null unless it is behind. */
  behindMs: nullable(long).withDefault(null),
  /** Null until dedup has stored the shard. */
  merge: nullable(
    record('ShardMerge', {
      historyMs: nullable(long),
      electedAtMs: nullable(long),
      silentAtMs: nullable(long).withDefault(null),
      returnedAtMs: nullable(long).withDefault(null),
      leftAtMs: nullable(long).withDefault(null),
    }),
  ).withDefault(null),
});

/** A silence. Topic silences (compacted), key alerts cluster/id. */
export interface Silence extends TypeOf<typeof SILENCE> {}
export const SILENCE = stored('Silence', '680bbb25bbf19682', {
  /** UUID. */
  id: string,
  /** The silence applies to alerts that satisfy all matchers of any one set. */
  matcherSets: array(
    array(
      record('SilenceMatcher', {
        type: string,
        name: string,
        value: string,
      }),
    ),
  ),
  /** Start time, Unix ms. */
  startsAtMs: long,
  /** End time, Unix ms. */
  endsAtMs: long,
  /** Time of the last change, Unix ms. The later of two versions wins. */
  updatedAtMs: long,
  /** Author of the silence. */
  createdBy: string,
  /** Reason for the silence. */
  comment: string,
  /** Additional annotations. */
  annotations: map(string),
});

/** The counts of one transaction, kept until they are in the ledger. Topic tallies, no key. */
export interface Tally extends TypeOf<typeof TALLY> {}
export const TALLY = stored('Tally', '07b2f033e69d6c61', {
  /** Everything below this offset of samples is in the ledger. */
  generation: long,
  /** Zero-based index of this tally within its generation. */
  index: int,
  /** Increments to the earlier tallies. */
  rows: array(
    record('TallyRow', {
      tenant: string,
      cluster: nullable(string),
      replica: nullable(string),
      minuteMs: long,
      epoch: nullable(long),
      records: long,
      samples: long,
      emitted: long,
      caughtUp: long,
      filled: long,
      markers: long,
      held: long,
      dropped: map(long),
      widestSeamMs: long,
    }),
  ),
  /** Progress of the seams read in this transaction. */
  lanes: array(
    record('LaneProgress', {
      cluster: string,
      epoch: long,
      through: long,
    }),
  ),
});

/**
 * Says that the parts of the long windows have all samples of a selector in a time range. It is a record of
 * window-index.
 */
export interface WindowCoverage extends TypeOf<typeof WINDOW_COVERAGE> {}
export const WINDOW_COVERAGE = stored('WindowCoverage', 'b8a4b5a3374f1140', {
  /** source for series of the stream, or history for recorded series. */
  stage: string,
  /** The selector's matchers, sorted. */
  matchers: array(string),
  /** It is null for all tenants. */
  tenant: nullable(string),
  /** The exclusive start of the range, Unix ms. */
  fromMs: long,
  /** Its end, or null while a rule selects the series. */
  toMs: nullable(long),
  /** The parts are kept at least this long after their end. */
  keepMs: long,
  /** Evaluations from this time on have read the parts, Unix ms. */
  atMs: long,
});

/**
 * Describes a complete part of the long windows, and where its records are in the topic windows. It is a record
 * of window-index.
 */
export interface WindowPart extends TypeOf<typeof WINDOW_PART> {}
export const WINDOW_PART = stored('WindowPart', 'ef562ab1d77201b0', {
  /** source for series of the stream, or history for recorded series. */
  stage: string,
  /** The version of the log's layout when the part was written. */
  layout: int,
  /** The partition that owned its series in that layout. */
  partition: int,
  /** rollup, or the name of the backfill that wrote it. */
  writer: string,
  /** Level 0 holds the samples of 30 minutes. Each further level summarises eight parts of the level below. */
  level: int,
  /** The exclusive start of its time range, Unix ms. */
  fromMs: long,
  /** The longest window when it was written. It is kept at least this long after its end. */
  keepMs: long,
  /** Its records are at or after this offset. */
  fromOffset: long,
  /** Its records are before this offset. */
  untilOffset: long,
  /** The number of its records. */
  records: int,
  /** The size of the values of its records. */
  bytes: long,
  /** It is null unless the stage is saved. */
  save: nullable(
    record('Save', {
      selectors: array(string),
      from: nullable(long),
      until: long,
      appendedMs: double,
      wholeFromMs: double,
      marks: array(
        record('SaveMark', {
          offset: long,
          streamMs: double,
        }),
      ),
      streamMs: double,
    }),
  ),
});
