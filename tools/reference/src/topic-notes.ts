import type { TopicId } from '@tandem/log';

/** One sort of record in a topic. */
export interface RecordNote {
  /** The header `kind`, which is absent from the usual records of a topic. */
  readonly kind: string;
  readonly key: string;
  /** The name of its schema in `proto/avro`, if the value is Avro. */
  readonly schema: string;
  readonly value: string;
}

export interface TopicNote {
  /** The usual one comes first. */
  readonly records: readonly [RecordNote, ...RecordNote[]];
  readonly remarks?: string;
}

const record = (kind: string, key: string, schema: string, value: string): RecordNote => ({ kind, key, schema, value });

const CLUSTER = 'tenant/cluster';
const GROUP = 'file;name;hash of a rule group';
const PART = 'stage/layout/partition/writer/level/start';
const INTEGRATION = 'group key:receiver/integration/index';

export const TOPIC_NOTES: Readonly<Record<TopicId, TopicNote>> = {
  samples: {
    records: [
      record('', CLUSTER, '', 'A remote-write body of one replica, unchanged where possible'),
      record('command', CLUSTER, 'command', 'An operator’s command'),
      record('settings', '//settings', 'settings', 'The settings for subsequent records'),
      record('barrier', 'tenant/cluster/shard', 'barrier', 'Where an election takes effect in a shard'),
      record('sender', 'tenant', 'sender', 'A sender that lacks the cluster or replica label'),
    ],
    remarks:
      'A body of a spread cluster has the key tenant/cluster/shard. Series without a replica have tenant//single/cluster, ' +
      'also with a shard, and are in the partition of that cluster or shard. Series without a cluster have tenant//partition, and ' +
      'metadata alone has the tenant. It is a snappy block or [compact](formats.md#the-compact-encoding). ' +
      'Dedup appends an empty ' +
      'request while samples wait in an idle partition.\n\n' +
      'An entry of the header `scrapes` begins with 0 if its run has only stale markers, 1 if zeros too, or else 2. ' +
      'Its timestamp minus `min-ts` follows in base 36. The entry is empty for several timestamps or a native histogram.',
  },
  deduped: {
    records: [
      record('', 'as in samples', '', 'A remote-write body without the replica label and without duplicates'),
      record('watermark', '', '', 'Nothing. Subsequent samples are newer than its header, unless they are late'),
      record('carried', 'as in samples', '', 'Samples already emitted under another shard, which are not forwarded'),
    ],
    remarks:
      'Other programs should read [a topic of their own](../samples/kafka-topics.md). ' +
      'Read committed transactions only. In a 2.0 body the replica label may be empty, which readers must treat as ' +
      'absent, like Prometheus does. The header `reason` has one of [these values](json.md#reasons).',
  },
  elections: { records: [record('', CLUSTER, 'election', 'An election')] },
  clusters: {
    records: [
      record('', CLUSTER, 'cluster', 'The current state of a cluster’s election'),
      record('shard', 'tenant/cluster/shard', 'shard', 'The state of a spread cluster’s shard'),
      record('sender', 'tenant//sender/cluster/replica', 'sender', 'A sender that lacks the cluster or replica label'),
      record('agent', 'tenant//agent/cluster', 'agent', 'The state of a single agent'),
      record('settings', '//settings; //settings/heartbeats', 'settings-in-force', 'The partition’s active settings'),
      record(
        'forgotten',
        '//forgotten; //forgotten/heartbeats',
        'forgotten',
        'The highest epoch of all forgotten clusters',
      ),
    ],
    remarks:
      'A tombstone with the key //place/tenant/cluster queues a new cluster for a slot under `dedup.max_clusters`.',
  },
  heartbeats: {
    records: [
      record('', CLUSTER, 'heartbeat', 'What ingest has appended for a replica of a spread cluster, once a second'),
      record('command', CLUSTER, 'command', 'An operator’s command for a spread cluster'),
      record('settings', '//settings/heartbeats', 'settings', 'The election settings of spread clusters'),
    ],
  },
  commands: {
    records: [
      record('', CLUSTER, 'command', 'An operator’s command, with its author, time, reason and outcome'),
      record('settings', '//settings; //settings/heartbeats', 'settings', 'The outcome of a settings record'),
      record('audit', CLUSTER, 'audit', 'A result of the audit'),
    ],
  },
  ledger: {
    records: [record('', CLUSTER, 'ledger-row', 'A replica’s received, emitted and dropped samples in one minute')],
    remarks: 'Rows are partial, so readers must sum them. Unpaired series have an empty cluster.',
  },
  tallies: { records: [record('', '', 'tally', 'The counts of a transaction since the last ledger rows')] },
  partials: {
    records: [record('', GROUP, 'parts', 'A share of what one partition of deduped contributes to an evaluation')],
  },
  rollups: {
    records: [
      record('', GROUP, '', 'The results of an evaluation, as a snappy remote-write 1.0 body'),
      record('federated', GROUP, '', 'Results that a sender has too, and that only rules read'),
      record('subquery', GROUP, '', 'Steps of subqueries and partial results, which only rules read'),
      record('provisional', GROUP, '', 'Results from incomplete samples, which only alerts read'),
      record('alerts', GROUP, 'alert-snapshot', 'The alerts of a group and tenant, in a snappy block'),
      record('cluster-alerts', GROUP, 'alert-snapshot', 'Those of the one cluster that the header `cluster` names'),
      record('progress', '', 'rollup-progress', 'How far each group has been recorded'),
    ],
    remarks: 'Read committed transactions only. Results include stale markers for series that ended.',
  },
  aggregates: {
    records: [
      record('', '', '', 'A store’s aggregates, as a snappy remote-write 1.0 body of the kind `aggregates`'),
      record('steps', '', 'aggregator-steps', 'What its aggregator has read since the last such record'),
      record('snapshot', '', 'aggregator-snapshot', 'A piece of its aggregator’s state, every two minutes'),
    ],
    remarks:
      'Read committed transactions only. Only partition 0 is used. The consumer group forward:aggregates.ID chooses a ' +
      'store’s writer, and its offset stays before the last snapshot.',
  },
  'aggregate-forms': {
    records: [
      record('form', 'target/metric', 'aggregate-form', 'Whether and how a store gets a metric as aggregates'),
      record('entries', 'target/', 'aggregate-entries', 'The versions of a store’s entries'),
    ],
    remarks:
      'Only partition 0 is used. A metric is its tenant, cluster, job and name in JSON. A tombstone follows a month ' +
      'after its last sample. On Kafka, this topic and `aggregates` are needed only if a store has entries.',
  },
  windows: {
    records: [record('', `${PART}/number`, '', 'A piece of a part of the long windows, as a snappy block')],
    remarks:
      'A part has the samples of 30 minutes, or summaries of a longer span, of the series of one tenant. A tombstone ' +
      'follows when no window reaches it. A part of the stage `saved` has some minutes of the windows in memory, ' +
      'and a number in place of its start.',
  },
  'window-index': {
    records: [
      record('', PART, 'window-part', 'The place of a complete part in windows'),
      record(
        '',
        'coverage/hash/start/end',
        'window-coverage',
        'For which time the parts have all samples of a selector, or have a hole',
      ),
    ],
    remarks: 'Only partition 0 is used. A tombstone follows when a part has expired.',
  },
  'rule-sets': {
    records: [
      record('', 'name of a rule set', 'rule-set', 'The last good version of a tenant’s rule file or a resource'),
      record('', 'rule_files//hash', '', 'A version of the rule files, in JSON with gzip. The last one is in force'),
      record('', 'earlier_sets//slot', '', 'The sets that one of the last 16 changes has replaced, in JSON with gzip'),
    ],
    remarks:
      'It exists only if rollup has rules, and only partition 0 is used. The consumer group rollup-rule-sets ' +
      'chooses the writer of the sets. A tombstone follows when the file or resource is gone.',
  },
  alerts: {
    records: [
      record('', 'alerts cluster/fingerprint', 'alert', 'An alert’s current state'),
      record(
        'group',
        'alerts cluster/group/group id',
        'alert-group',
        'The time from which a group’s ticks are counted',
      ),
    ],
    remarks: 'A tombstone follows once an alert is resolved and no longer needed.',
  },
  silences: {
    records: [record('', 'alerts cluster/id', 'silence', 'A silence’s current state')],
    remarks: 'A tombstone follows once its retention has passed.',
  },
  nflog: {
    records: [
      record('', `alerts cluster/${INTEGRATION}`, 'notification-entry', 'The last notification of an integration'),
      record(
        'claim',
        `alerts cluster/claim/instance/${INTEGRATION}`,
        'notification-claim',
        'An instance is about to notify',
      ),
    ],
    remarks:
      'A tombstone releases a claim, or follows once an entry has expired and no resolution is owed. Alerts beyond ' +
      '40,000 are in preceding records, whose keys have part/1/, part/2/ … before the group key.',
  },
  notifications: {
    records: [
      record('decision', INTEGRATION, 'notification-decision', 'The outcome of a group’s flush, with its reasons'),
      record('episode', 'alerts cluster/fingerprint', 'episode', 'News about one episode of an alert, for the history'),
    ],
    remarks:
      'A decision for all integrations has the key group key:receiver. A repeated decision is written once every 4 ' +
      'hours, with a count in `repeats`.',
  },
  members: {
    records: [record('', 'alerts cluster/instance', 'member', 'An alerts instance’s heartbeat, twice a second')],
    remarks: 'A tombstone follows when the instance leaves.',
  },
  instances: {
    records: [record('', 'instance', 'instance-report', 'The report of a running process, every three seconds')],
    remarks:
      'A tombstone follows when it stops, or when a console finds it dead. Only partition 0 is used, and the topic is ' +
      'optional on Kafka.',
  },
  rejects: {
    records: [
      record('', 'source topic', 'reject', 'A record that could not be processed or that a store rejected'),
      record('retried', '', 'reject-retried', 'The end of a reject that was sent again'),
      record('replay', '', 'replay', 'The state of a replay'),
    ],
  },
  layout: {
    records: [record('', 'layout', '', 'The format, the partitions and the spread clusters, in JSON')],
    remarks:
      '[Stored formats](formats.md#the-layout) has its fields. After a change, the topics of samples, elections and ' +
      'rollups get the suffix `.v1`, `.v2` and so on. Earlier topics are still read until their records expire. ' +
      '`tandem log restore` repeats the last record, or writes one without a value, with the header `restored`.',
  },
};
