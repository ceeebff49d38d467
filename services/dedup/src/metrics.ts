import { counter, gauge, histogram, type Instruments, internalGauge } from '@tandem/runtime/telemetry';

const CLUSTER = ['user', 'cluster'] as const;

/** The first two metrics and the `ha_tracker` metrics mean the same as their namesakes in the HA tracker. */
export const DEDUP_METRICS = {
  dedupedSamples: counter({
    name: 'tandem_dedup_deduped_samples_total',
    help: 'Samples of standby replicas, by tenant and cluster.',
    labels: CLUSTER,
  }),
  nonHaSamples: counter({
    name: 'tandem_dedup_non_ha_samples_received_total',
    help: 'Non-HA samples (a label is missing or the replica name is too long), by tenant.',
    labels: ['user'],
  }),
  electedChanges: counter({
    name: 'tandem_ha_tracker_elected_replica_changes_total',
    help: 'Times another replica was elected in a cluster.',
    labels: CLUSTER,
  }),
  electedTimestamp: gauge({
    name: 'tandem_ha_tracker_elected_replica_timestamp_seconds',
    help: 'Log time of the newest record of the elected replica.',
    labels: CLUSTER,
  }),
  lastElection: gauge({
    name: 'tandem_ha_tracker_last_election_timestamp_seconds',
    help: 'Log time of the newest election of a cluster.',
    labels: CLUSTER,
  }),
  electedStatus: gauge({
    name: 'tandem_ha_tracker_elected_replica_status',
    help: '1 for the elected replica of a cluster.',
    labels: ['user', 'cluster', 'replica'],
  }),
  elections: counter({
    name: 'tandem_dedup_elections_total',
    help: 'Elections by cluster and reason: first-seen, failover, score, operator.',
    labels: ['user', 'cluster', 'reason'],
  }),
  received: counter({
    name: 'tandem_dedup_received_samples_total',
    help: 'Samples and native histograms read from the samples topic.',
  }),
  emitted: counter({
    name: 'tandem_dedup_emitted_samples_total',
    help: 'Samples and native histograms written to the deduped topic.',
  }),
  dropped: counter({
    name: 'tandem_dedup_dropped_samples_total',
    help: 'Dropped samples by reason: standby, too-many-clusters, series-limit, no-samples, repeat, out-of-order, late-marker, reject, unelected (re-read after a spread cluster’s election), seam (a sample of another replica stands in its place), fill (it waited for an overtaken request, and was emitted later).',
    labels: ['reason'],
  }),
  overLimit: counter({
    name: 'tandem_dedup_discarded_samples_total',
    help: 'Samples that are lost because their tenant is over dedup.max_clusters, by tenant. The reason is too-many-clusters.',
    labels: ['user', 'reason'],
  }),
  failoverTimeout: gauge({
    name: 'tandem_dedup_failover_timeout_seconds',
    help: 'Current failover timeout of a cluster, configured or learned.',
    labels: CLUSTER,
  }),
  replicaScore: gauge({
    name: 'tandem_dedup_replica_score',
    help: 'Score of a replica from 0 to 1, the product of freshness, completeness and the share of targets up.',
    labels: ['user', 'cluster', 'replica'],
  }),
  senderVerdict: gauge({
    name: 'tandem_dedup_sender_verdict',
    help: "1 for a sender's verdict over the last minutes: ok, alone (no other replica sends), other-targets (a standby has extra targets), shared (two senders use one replica name), clock-ahead, replica-label-missing or cluster-label-missing (not deduplicated; that label is empty here).",
    labels: ['user', 'cluster', 'replica', 'verdict'],
  }),
  sendersOverlooked: counter({
    name: 'tandem_dedup_senders_overlooked_total',
    help: 'Times a sender without a cluster or replica label was not tracked because its partition has too many such senders.',
  }),
  commands: counter({
    name: 'tandem_dedup_operator_commands_total',
    help: 'Operator commands (failover, pin, release) by outcome.',
    labels: ['command', 'outcome'],
  }),
  settings: counter({
    name: 'tandem_dedup_settings_records_total',
    help: 'Settings records read from the log, by outcome: applied, renewed (already active and reloaded), unchanged, older (than the active settings).',
    labels: ['outcome'],
  }),
  settingsInfo: gauge({
    name: 'tandem_dedup_settings_info',
    help: 'A hash of the settings that this instance has read. Those that no running instance has any more are withdrawn.',
    labels: ['hash'],
  }),
  settingsForeign: gauge({
    name: 'tandem_dedup_settings_foreign_partitions',
    help: "Claimed partitions whose active settings differ from this instance's configuration.",
  }),
  caughtUp: counter({
    name: 'tandem_dedup_caught_up_samples_total',
    help: 'Samples of a newly elected replica that a failover re-read and emitted. They were counted as standby on arrival.',
  }),
  orphans: counter({
    name: 'tandem_dedup_orphan_stale_markers_total',
    help: 'Stale markers written for series that the elected replica does not continue after another replica.',
  }),
  seams: counter({ name: 'tandem_dedup_seams_total', help: 'Failovers after which the series were continued.' }),
  waitingShards: gauge({
    name: 'tandem_dedup_waiting_shards',
    help: 'Shards of spread clusters whose records wait in the log for an election.',
  }),
  electorLagSeconds: gauge({
    name: 'tandem_dedup_elector_lag_seconds',
    help: "Age of the heartbeat at a partition's committed position, or 0 if there is no backlog.",
    labels: ['partition'],
  }),
  clustersForgotten: counter({
    name: 'tandem_dedup_clusters_forgotten_total',
    help: 'Silent clusters and other names whose state was deleted.',
  }),
  voidHeartbeats: counter({
    name: 'tandem_dedup_void_heartbeats_total',
    help: "Heartbeats ignored because dedup's configuration does not spread their cluster.",
  }),
  waiting: gauge({
    name: 'tandem_dedup_waiting_samples',
    overThreads: 'sum',
    help: 'Samples that wait for an overtaken request while their sender catches up. A restart resumes them.',
  }),
  waitingByCluster: gauge({
    name: 'tandem_dedup_cluster_waiting_samples',
    overThreads: 'sum',
    help: 'Samples that wait, for each cluster that has some. It is 0 for 40 s after a long wait. An empty cluster stands for senders without one.',
    labels: CLUSTER,
  }),
  reread: counter({
    name: 'tandem_dedup_reread_bytes_total',
    help: 'Bytes of record values that dedup has read again, to take a partition over or to fill a hole.',
  }),
  filledSamples: counter({
    name: 'tandem_dedup_filled_samples_total',
    help: 'Samples that were emitted after their arrival: those of a standby that fill a hole, and those that waited for an overtaken request.',
  }),
  fillsOpen: gauge({
    name: 'tandem_dedup_fills_open',
    help: 'Clusters and shards with series whose newest sample is not from the elected replica.',
  }),
  fillForgotten: counter({
    name: 'tandem_dedup_fill_bodies_forgotten_total',
    help: 'Request bodies that could not be used to fill a hole, because the record is unreadable or gone.',
  }),
  farAhead: counter({
    name: 'tandem_dedup_far_ahead_samples_total',
    help: 'Emitted samples whose timestamp was more than 30 seconds after their arrival.',
  }),
  outOfOrder: counter({
    name: 'tandem_dedup_out_of_order_samples_total',
    help: 'Out-of-order samples emitted in separate records (dedup.out_of_order).',
  }),
  watermark: gauge({
    name: 'tandem_dedup_watermark_seconds',
    help: 'Latest watermark of a deduped partition, the Unix time up to which all in-order samples have been emitted.',
    labels: ['partition'],
  }),
  late: counter({
    name: 'tandem_dedup_late_records_total',
    help: 'Records of the deduped topic with in-order samples at or before the preceding watermark.',
  }),
  rejects: counter({
    name: 'tandem_dedup_rejected_records_total',
    help: 'Records that could not be processed and went to the rejects topic, by reason.',
    labels: ['reason'],
  }),
  lostToRetention: counter({
    name: 'tandem_dedup_lost_to_retention_records_total',
    help: 'Offsets of the samples topic that retention or damage removed before they were read, an upper bound on lost records.',
  }),
  commitDuration: histogram({
    name: 'tandem_dedup_commit_duration_seconds',
    help: 'Time to commit one transaction.',
    buckets: [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30],
  }),
  claims: gauge({ name: 'tandem_dedup_claimed_partitions', help: 'Partitions this instance holds.' }),
  claimsEnded: counter({
    name: 'tandem_dedup_claim_failures_total',
    help: 'Claims that failed and are retried, by error class.',
    labels: ['error'],
  }),
  takeOver: histogram({
    name: 'tandem_dedup_take_over_duration_seconds',
    help: 'Time to rebuild the state of a partition that was taken over.',
    buckets: [0.01, 0.05, 0.1, 0.5, 1, 2.5, 5, 10, 30, 60, 120],
  }),
  lookBacks: counter({
    name: 'tandem_dedup_look_backs_total',
    help: 'Times the deduped topic was re-read for samples older than the series index covers.',
  }),
  lagRecords: gauge({
    name: 'tandem_dedup_lag_records',
    help: 'Offsets between the committed position and the end of the partition.',
    labels: ['partition'],
  }),
  lagSeconds: gauge({
    name: 'tandem_dedup_lag_seconds',
    help: "Age of the record at a partition's committed position, or 0 if there is no backlog.",
    labels: ['partition'],
  }),
  takingOver: internalGauge({
    name: 'tandem_dedup_taking_over_partitions',
    help: 'Partitions whose state is being rebuilt.',
  }),
  datedBytes: internalGauge({
    name: 'tandem_dedup_dated_bytes',
    help: 'Size of all committed input that has samples.',
  }),
  ageByteSeconds: internalGauge({
    name: 'tandem_dedup_age_byte_seconds',
    help: 'Sum of the size of each such record times the age of its newest sample at the commit.',
  }),
  series: gauge({ name: 'tandem_dedup_series', help: 'Series in the series index.' }),
  silentSeconds: gauge({
    name: 'tandem_dedup_cluster_silent_seconds',
    help: 'For how long a pair or single agent has been silent. The series exists only until the cluster returns, is retired or is forgotten.',
    labels: CLUSTER,
  }),
  suddenGrowth: gauge({
    name: 'tandem_dedup_sudden_growth_series',
    overThreads: 'sum',
    help: 'Active series gained by each cluster whose series have more than doubled within an hour. An empty cluster stands for series without one.',
    labels: CLUSTER,
  }),
  seriesBytes: gauge({
    name: 'tandem_dedup_series_bytes',
    help: 'Memory used by the series index and by the lists of recent records.',
  }),
  leaseOperations: counter({
    name: 'tandem_dedup_lease_operations_total',
    help: 'Requests to the lease store by outcome: granted, refused, error.',
    labels: ['outcome'],
  }),
  leasesHeld: gauge({ name: 'tandem_dedup_leases_held', help: 'Clusters whose lease this instance holds.' }),
  leaseQueue: gauge({ name: 'tandem_dedup_lease_queue_length', help: 'Clusters whose lease waits to be written.' }),
  leaseQueueLimit: gauge({ name: 'tandem_dedup_lease_queue_capacity', help: 'Capacity of the lease queue.' }),
  leaseDropped: counter({
    name: 'tandem_dedup_lease_announcements_dropped_total',
    help: 'Lease updates dropped because the queue was full. The next renewal writes them.',
  }),
  leaseStoreUp: gauge({
    name: 'tandem_dedup_lease_store_up',
    help: '1 while the lease store answers.',
    overThreads: 'min',
  }),
};

export type DedupMetrics = Instruments<typeof DEDUP_METRICS>;
