import type { TopicId } from '@tandem/log';

interface TopicNote {
  readonly key: string;
  readonly value: string;
}

const note = (key: string, value: string): TopicNote => ({ key, value });

export const TOPIC_NOTES: Readonly<Record<TopicId, TopicNote>> = {
  samples: note(
    'tenant/cluster; tenant/cluster/shard (spread clusters); tenant//partition (unpaired series); tenant (metadata; senders)',
    'A snappy-compressed remote-write body for one tenant, cluster and replica, unchanged where possible. ' +
      'Headers: version, tenant, cluster, replica, shard, protocol, samples, min-ts, max-ts, received-at, ' +
      'down-targets, resumed (ingest started or recovered within 15 s), unordered (the sender’s requests may overtake each other), ' +
      'over-limit (samples that a series limit has removed), ' +
      'targets (the target of each run of samples, as hash,count,… in base 36; it may be absent, and only spares a look at the body), ' +
      'scrapes (for each of those runs, 0 if it has only stale markers, 1 if zeros too, or else 2, and then its timestamp minus min-ts in base 36; an entry is empty for several timestamps or a native histogram), ' +
      'counters (the metrics of a 1.0 body that earlier metadata declared as counters, as hashes of their names in base 36), ' +
      'and replica-label (the label to remove, if the tenant has its own). If protocol ends in `+compact`, the value ' +
      'has [that encoding](../encoding.md), and snappy-bytes is its size as snappy. Other records have a ' +
      'kind header. `command` is an operator command (`proto/avro/command.avsc`). `settings`, with the key ' +
      '//settings, holds the settings for subsequent records (`proto/avro/settings.avsc`). `barrier` marks where ' +
      'an election of a spread cluster takes effect in a shard (`proto/avro/barrier.avsc`). `sender` reports a ' +
      'sender that lacks the cluster or replica label (`proto/avro/sender.avsc`). Dedup appends an empty request ' +
      'while samples wait in an idle partition.',
  ),
  deduped: note(
    'as in samples',
    'A remote-write body without the replica label and without duplicates. In a 2.0 body the label may instead ' +
      'be empty, which readers must treat as absent, like Prometheus does. It has the headers of samples except ' +
      'replica-label, targets, scrapes, counters and snappy-bytes, plus epoch, source-partition, source-offset, high-ts, watermark and seen-ts (the newest ' +
      'timestamp that the replica had sent). `replica` may be a standby. `fill` is set on samples that close a hole ' +
      'or have waited for that, and is the offset at which this was decided. `reason` says [why](../tracing-samples.md#reasons) samples that did not pass on arrival were emitted. `held-ts` is the oldest sample of a new or returning series that still waits, and `held-marker-ts` the oldest stale marker that waits and lies close to its series’ last sample. `behind-ts` is set while the key works through a backlog: its in-order samples up to that time are in this record or before it. `out-of-order: true` means that' +
      ' every sample is older than the last one of its series. A record of kind `watermark` has no key or value, ' +
      'only the headers version, kind and watermark (Unix ms). Subsequent samples are newer than the watermark ' +
      'unless they are late, which their min-ts shows. A record of kind `carried` holds samples already emitted ' +
      'under another shard, and is not forwarded. Read committed transactions only.',
  ),
  elections: note('tenant/cluster', 'One Avro record per election (`proto/avro/election.avsc`).'),
  clusters: note(
    'tenant/cluster; tenant/cluster/shard; tenant//sender/cluster/replica; //place/tenant/cluster (a tombstone that queues a new cluster for a slot under dedup.max_clusters); //settings; //settings/heartbeats',
    'The current election state, in Avro (`proto/avro/cluster.avsc`), with the replicas’ signs of life as JSON in ' +
      'the header pulses. The headers history-ts, silent-ms, unordered and filled-series belong to the merge of its series, and behind-ts is as in deduped. A silent cluster has unheard-ms, the length of its silence. Kind `settings` holds the partition’s ' +
      'active settings (`proto/avro/settings-in-force.avsc`), kind `shard` the state of a spread cluster’s shard ' +
      '(`proto/avro/shard.avsc`), and kind `sender` a sender that lacks the cluster or replica label ' +
      '(`proto/avro/sender.avsc`).',
  ),
  heartbeats: note(
    'tenant/cluster; //settings/heartbeats',
    'A summary, once a second, of the records that ingest appended for a replica of a spread cluster, in Avro ' +
      '(`proto/avro/heartbeat.avsc`). The topic also carries these clusters’ operator commands (kind `command`) ' +
      'and election settings (kind `settings`, key //settings/heartbeats).',
  ),
  commands: note(
    'tenant/cluster; //settings; //settings/heartbeats',
    'An operator command with its author, time, reason and outcome, in Avro (`proto/avro/command.avsc`). Kind ' +
      '`settings` holds the outcome of a settings record in samples or heartbeats (`proto/avro/settings.avsc`), and ' +
      'kind `audit` a result of the audit (`proto/avro/audit.avsc`). Its header `differing` names the targets that ' +
      'differ by replica.',
  ),
  ledger: note(
    'tenant/cluster; tenant/ (unpaired series)',
    'A replica’s received, emitted and dropped samples in one minute, in Avro (`proto/avro/ledger-row.avsc`). ' +
      'Rows are partial, so readers must sum them.',
  ),
  tallies: note(
    'none',
    'The counts of each transaction since the last ledger rows, in Avro (`proto/avro/tally.avsc`).',
  ),
  partials: note(
    'rule group: file;name;hash',
    'This partition’s share of the partial results that one partition of deduped produced for an evaluation, in' +
      ' Avro (`proto/avro/parts.avsc`). The header `piece` numbers the records of a share from 0, after a + if other lanes of the evaluation came before. ' +
      '`lanes`, here and on progress, has the tenants or clusters that are behind, in JSON. ' +
      '`due-ts`, here and on snapshots, is when the evaluation became due, unless it followed an outage or a backlog.',
  ),
  rollups: note(
    'rule group: file;name;hash',
    'A snappy-compressed remote-write 1.0 body with the results of one rule group evaluation, including stale ' +
      'markers for series that ended. It has the headers of deduped. Kind `federated` is only served by /federate, and has the header withheld if it holds results that senders send too. Kind `subquery` holds steps of subqueries, and is not forwarded. ' +
      'Kind `alerts` holds the alerts of a group and tenant, snappy-compressed (`proto/avro/alert-snapshot.avsc`). ' +
      'Kind `cluster-alerts` holds those of one cluster (header cluster), and kind `alerts` with the header lanes repeats all of them. ' +
      'Kind `progress` holds how far each group has' +
      ' been recorded (`proto/avro/rollup-progress.avsc`). If it has the header `went-back: offset:time`, the records before that offset do not count for any later time. Read committed transactions only.',
  ),
  windows: note(
    'stage/layout/partition/writer/level/start/number',
    'A snappy-compressed piece of a part of the long windows: the samples of 30 minutes, or summaries of a longer ' +
      'span, of the series of one tenant (header tenant). A tombstone follows when no window reaches the part.',
  ),
  'window-index': note(
    'stage/layout/partition/writer/level/start; coverage/hash/start/end',
    'The place of a complete part in windows, in Avro (`proto/avro/window-part.avsc`), or a tombstone once it has ' +
      'expired. A coverage says for which time the parts have all samples of a selector ' +
      '(`proto/avro/window-coverage.avsc`). Only partition 0 is used.',
  ),
  alerts: note(
    'alerts cluster/fingerprint; alerts cluster/group/group id',
    'An alert’s current state, in Avro (`proto/avro/alert.avsc`), or a tombstone once it is resolved and no ' +
      'longer needed. The header `resolved-ts` is the end of its last episode that a sender resolved. Kind `group` holds a group’s creation time, from which its ticks are counted ' +
      '(`proto/avro/alert-group.avsc`).',
  ),
  silences: note(
    'alerts cluster/id',
    'A silence’s current state, in Avro (`proto/avro/silence.avsc`), or a tombstone once its retention has ' +
      'passed.',
  ),
  nflog: note(
    'alerts cluster/group key:receiver/integration/index; alerts cluster/claim/instance/group key:receiver/integration/index',
    'The last notification that an integration received for a group, in Avro ' +
      '(`proto/avro/notification-entry.avsc`), or a tombstone once it has expired and no resolution is owed. ' +
      'Alerts beyond 40,000 are in ' +
      'preceding records, whose keys have part/1/, part/2/ … before the group key. Kind `claim` announces that an' +
      ' instance is about to notify (`proto/avro/notification-claim.avsc`), and a tombstone releases the claim.',
  ),
  notifications: note(
    'group key:receiver/integration/index; group key:receiver (for all integrations)',
    'The outcome of a group flush, in Avro with kind `decision` (`proto/avro/notification-decision.avsc`): ' +
      'sent, skipped, suppressed, failed, held or stopped. It includes the instance, its position and wait, the ' +
      'receiver’s responses, and any silences, alerts and time intervals that suppressed the notification. A ' +
      'repeated decision is written once every 4 hours, with a count in `repeats`.',
  ),
  members: note(
    'alerts cluster/instance',
    'An alerts instance’s heartbeat, twice a second, in Avro (`proto/avro/member.avsc`), or a tombstone when ' +
      'the instance leaves. The header `api-url` says where the instance serves its API.',
  ),
  instances: note(
    'instance',
    'The report of a running process, every three seconds, in Avro (`proto/avro/instance-report.avsc`): its ' +
      'services, version, readiness and main metrics. A tombstone follows when it stops, or when a console finds it ' +
      'dead. Only partition 0 is used, and the topic is optional on Kafka.',
  ),
  rejects: note(
    'source topic',
    'A record that could not be processed or that a target rejected, with the reason, in Avro ' +
      '(`proto/avro/reject.avsc`). Records without a key close a retried reject (`reject-retried.avsc`) or hold ' +
      'the state of a replay (`replay.avsc`).',
  ),
  layout: note(
    'layout',
    'JSON with the partition count set by `tandem topics grow`, the end offsets of earlier layouts and the list' +
      ' of spread clusters, where `by` is `target` or absent for `series`. A log that is created with spread clusters starts with such a record. After a change, the topics of samples, elections and rollups get the suffix `.v1`, ' +
      '`.v2` and so on. Earlier topics are still read until their records expire.',
  ),
};
