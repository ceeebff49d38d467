// Every header of every topic. The codecs and docs/reference/topics.md come from here.
// Released versions refuse an Avro value with a field that they lack and ignore a header, so new facts go here.
import { AGENT_NEWS } from './agent-news.ts';
import { AGGREGATE_PERIODS } from './aggregate-periods.ts';
import { MERGE_REASONS } from './merge-reasons.ts';
import {
  BOUND,
  COUNT,
  FLAG,
  type HeaderType,
  integerFrom,
  keyIn,
  NUMBER,
  TARGET_HASHES,
  TARGET_NAMES,
  TEXT,
  TIME,
} from './types.ts';

/** The first build that wrote a header. `next` is the coming release. */
type Release = '3a42f4e' | 'b42d96ef' | '5a7df2f6' | '7b0213ac' | '0.5.0' | '0.6.0' | '0.7.0' | 'next';

/** `commands` includes the console. A build is named if no later one reads the header. */
type Party = 'all' | 'ingest' | 'dedup' | 'audit' | 'forward' | 'rollup' | 'alerts' | 'commands' | Release;

export interface Header<T> {
  readonly name: string;
  readonly type: HeaderType<T>;
  readonly since: Release;
  readonly readers: readonly Party[];
  readonly meaning: string;
}

export type HeaderTable = Readonly<Record<string, Header<unknown>>>;

export interface HeaderGroup<Table extends HeaderTable = HeaderTable> {
  /** The records that have these headers. */
  readonly on: string;
  readonly writers: readonly Party[];
  readonly headers: Table;
}

export function header<T>(
  name: string,
  type: HeaderType<T>,
  since: Release,
  readers: readonly Party[],
): { means: (meaning: string) => Header<T> } {
  return { means: (meaning) => ({ name, type, since, readers, meaning }) };
}

function group<Table extends HeaderTable>(on: string, writers: readonly Party[], headers: Table): HeaderGroup<Table> {
  return { on, writers, headers };
}

export const HEADER_GROUPS = {
  common: group('Any record', ['all'], {
    version: header('version', integerFrom(Number.MIN_SAFE_INTEGER), '3a42f4e', ['all']).means(
      'The version of the record’s format.',
    ),
    kind: header('kind', TEXT, '3a42f4e', ['all']).means(
      'What the value is, unless it is the usual value of its topic.',
    ),
  }),
  body: group('A remote-write body in `samples`, `deduped` or `rollups`', ['ingest', 'dedup', 'rollup'], {
    tenant: header('tenant', TEXT, '3a42f4e', ['all']).means(
      'Whose series they are. The pieces in `windows` have it too.',
    ),
    cluster: header('cluster', TEXT, '3a42f4e', ['all']).means(
      'The sender’s cluster. It is absent if the body is not deduplicated.',
    ),
    replica: header('replica', TEXT, '3a42f4e', ['all']).means(
      'The replica that sent the samples, which may be a standby.',
    ),
    guest: header('guest', FLAG, '0.5.0', ['ingest', 'dedup', 'rollup']).means(
      'The sender of another cluster has scraped its series. A heartbeat about such records has it too.',
    ),
    shard: header('shard', NUMBER, '3a42f4e', ['all']).means('The shard, if the cluster is spread.'),
    protocol: header('protocol', TEXT, '3a42f4e', ['all']).means(
      '`1.0` or `2.0`, with `+compact` if the value is not a snappy block.',
    ),
    samples: header('samples', NUMBER, '3a42f4e', ['all']).means('The number of samples and native histograms.'),
    minTimestampMs: header('min-ts', TIME, '3a42f4e', ['all']).means('The oldest sample, if there is one.'),
    maxTimestampMs: header('max-ts', TIME, '3a42f4e', ['all']).means(
      'The newest sample. On a snapshot of alerts, the time of the evaluation.',
    ),
    isFuture: header('future', FLAG, 'next', ['all']).means(
      'Its samples were over ten minutes ahead on arrival. They are only for the stores, and it has no `min-ts` and `max-ts`.',
    ),
    receivedAtMs: header('received-at', TIME, '3a42f4e', ['all']).means('When the request arrived, by ingest’s clock.'),
  }),
  agent: group('A record about a single agent in `samples`, `deduped` or `clusters`', ['ingest', 'dedup'], {
    agent: header('agent', TEXT, '0.5.0', ['dedup', 'rollup', 'commands']).means(
      'The cluster label of a sender without a replica label. Every partition gets a record for each request with an `up`.',
    ),
    agentFromMs: header('agent-min-ts', TIME, '0.5.0', ['dedup', 'rollup']).means(
      'The oldest sample of the whole request, not counting stale markers.',
    ),
    agentUntilMs: header('agent-max-ts', TIME, '0.5.0', ['dedup', 'rollup']).means('The newest such sample.'),
    agentNews: header('agent-news', keyIn(AGENT_NEWS), '0.5.0', ['dedup', 'rollup']).means(
      '`up` if the request has one, `leaving` if it has only markers. `ended` and `retired` end the clock. Dedup ignores `shared` and `removed`, which only earlier releases write.',
    ),
    agentIsListed: header('agent-listed', FLAG, '0.7.0', ['dedup']).means(
      'The request has no `up`. Its news is `up` only because `dedup.names.clusters` has the name.',
    ),
  }),
  samples: group('A body in `samples`', ['ingest'], {
    downTargets: header('down-targets', TARGET_HASHES, '3a42f4e', ['dedup']).means(
      'Up to 64 targets whose `up` is 0, as hashes of 16 hexadecimal digits.',
    ),
    upSamples: header('up-samples', COUNT, '3a42f4e', ['dedup']).means(
      'The number of `up` samples, unless there is none.',
    ),
    downSamples: header('down-samples', COUNT, '3a42f4e', ['dedup']).means(
      'The number of `up` samples with the value 0, unless there is none.',
    ),
    replicaLabel: header('replica-label', TEXT, '3a42f4e', ['dedup', 'audit']).means(
      'The label to remove, if the tenant has its own.',
    ),
    isLabel: header('label', FLAG, '0.7.0', ['dedup']).means(
      '`dedup.names` makes its cluster only a label. It is elected and merged as usual, but no sender of it is missed. Its heartbeats have this too.',
    ),
    trueEnds: header('true-ends', FLAG, '0.6.0', ['dedup']).means(
      'Its series are guests, and the rest of their request shows that no failed scrape wrote their stale markers.',
    ),
    resumed: header('resumed', FLAG, '5a7df2f6', ['dedup']).means(
      'Ingest started or recovered within 15 s, so other senders may not have retried yet.',
    ),
    unordered: header('unordered', FLAG, '5a7df2f6', ['dedup']).means(
      'The sender’s requests may overtake each other. Only earlier releases write it.',
    ),
    overLimit: header('over-limit', NUMBER, '5a7df2f6', ['dedup', 'commands']).means(
      'The samples that a series limit has removed from the body.',
    ),
    snappyBytes: header('snappy-bytes', NUMBER, '5a7df2f6', ['dedup']).means(
      'The size that a compact value had as snappy, by which a repeated request is known.',
    ),
    targets: header('targets', TEXT, '7b0213ac', ['dedup']).means(
      '`hash,count,…` in base 36, for each run of samples of one target. It spares a look at the body.',
    ),
    scrapes: header('scrapes', TEXT, '7b0213ac', ['dedup']).means(
      'For each of those runs, what it holds and when it was scraped.',
    ),
    counters: header('counters', TEXT, '7b0213ac', ['dedup']).means(
      'The metrics of a 1.0 body that earlier metadata declared as counters, as hashes in base 36.',
    ),
  }),
  source: group('A body in `deduped` or `rollups`', ['dedup', 'rollup'], {
    epoch: header('epoch', integerFrom(1), '3a42f4e', ['dedup', 'audit']).means(
      'The epoch of the election that admitted it. It is set exactly when `cluster` is.',
    ),
    sourcePartition: header('source-partition', NUMBER, '3a42f4e', ['all']).means(
      'The partition of the record that it was made from.',
    ),
    sourceOffset: header('source-offset', NUMBER, '3a42f4e', ['all']).means(
      'The offset of that record. All parts of a split body share it.',
    ),
  }),
  deduped: group('A body in `deduped`', ['dedup'], {
    highTimestampMs: header('high-ts', TIME, '3a42f4e', ['dedup', 'forward']).means(
      'The newest sample of the partition’s earlier records. Nothing newer can repeat one of them.',
    ),
    fill: header('fill', NUMBER, '3a42f4e', ['dedup', 'audit', 'forward', 'commands']).means(
      'The offset in `samples` at which it was emitted, if it closes a hole or has waited for that.',
    ),
    reason: header('reason', keyIn(MERGE_REASONS), '7b0213ac', ['audit', 'commands']).means(
      'Why its samples were emitted, if they did not pass on arrival.',
    ),
    seenTimestampMs: header('seen-ts', TIME, '5a7df2f6', ['dedup']).means(
      'The newest timestamp that the replica had sent by then.',
    ),
    watermarkMs: header('watermark', TIME, '3a42f4e', ['dedup', 'rollup']).means(
      'The partition’s latest watermark. A record of the kind `watermark` has no value, and may tell of a cluster or a loss.',
    ),
    retired: header('retired', TEXT, '0.5.0', ['dedup', 'rollup']).means(
      'On a barrier or a repeat of the latest watermark, the `tenant/cluster` that an operator has retired.',
    ),
    noSender: header('no-sender', TEXT, '0.6.0', ['dedup', 'rollup']).means(
      'A `tenant/cluster` that no pair calls itself by. It is on its guests, on a barrier, or on a repeat of the latest watermark.',
    ),
    lostUntilMs: header('lost-until-ts', TIME, '0.5.0', ['rollup']).means(
      'On a repeat of the latest watermark, the log time before which unread records of `samples` were gone.',
    ),
    ownWatermarkMs: header('own-watermark', TIME, '7b0213ac', ['rollup']).means(
      'The watermark of its key alone, while other keys hold that of the partition back.',
    ),
    heldFromMs: header('held-ts', TIME, '5a7df2f6', ['rollup']).means(
      'The oldest sample of a new or returning series of its key that still waits.',
    ),
    heldMarkerMs: header('held-marker-ts', TIME, '5a7df2f6', ['rollup']).means(
      'The oldest stale marker that waits and lies close to its series’ last sample.',
    ),
    behindMs: header('behind-ts', TIME, '7b0213ac', ['forward', 'rollup', 'commands']).means(
      'How far the in-order samples of a key with a backlog are complete. It is in `clusters` too.',
    ),
    backlogEnds: header('backlog-ends', FLAG, '0.7.0', ['rollup']).means(
      'Its key is behind, but has reached the present. It is live again unless another record follows within 6 s.',
    ),
    outOfOrder: header('out-of-order', FLAG, '3a42f4e', ['dedup', 'audit']).means(
      'Each sample is older than the last one of its series, and was not emitted before. A record with `future` has it too.',
    ),
  }),
  carried: group('A record that a partition of `deduped` inherits', ['commands'], {
    pastWatermarkMs: header('past-watermark', TIME, '3a42f4e', ['3a42f4e', 'b42d96ef']).means(
      'The watermark that it had before, which does not hold in this partition.',
    ),
  }),
  clusters: group('A cluster or shard in `clusters`', ['dedup'], {
    signsOfLife: header('pulses', TEXT, '5a7df2f6', ['dedup']).means('The replicas’ signs of life, in JSON.'),
    historyMs: header('history-ts', BOUND, '5a7df2f6', ['dedup']).means(
      'How far back the next owner must read to know the series.',
    ),
    silences: header('silent-ms', TEXT, '5a7df2f6', ['dedup']).means(
      'For how long each replica has been silent, with commas between them.',
    ),
    unorderedReplicas: header('unordered', TEXT, '5a7df2f6', ['0.6.0']).means(
      'Whether each replica’s requests overtake each other, if those of any do.',
    ),
    catchUps: header('catch-up', TEXT, '0.7.0', ['dedup']).means(
      'For each replica, six times in ms, a flag and a further time that tell whether it is catching up after a pause, with commas between replicas.',
    ),
    electedAtMs: header('elected-at-ts', BOUND, '0.7.0', ['dedup']).means(
      'The log time from which the stream has followed its elected replica.',
    ),
    plainUntilMs: header('plain-until-ts', BOUND, '0.7.0', ['dedup']).means(
      'The log time until which nothing is filled and nothing waits, because a clock was not steady.',
    ),
    electedFromMs: header('elected-from-ts', BOUND, '0.5.0', ['dedup']).means(
      'The arrival of the last record of the replica that was elected before. No series starts with an earlier record.',
    ),
    filledSeries: header('filled-series', NUMBER, '5a7df2f6', ['dedup']).means(
      'The number of series that a standby is supplying.',
    ),
    unheardMs: header('unheard-ms', NUMBER, '7b0213ac', ['dedup', 'rollup', 'commands']).means(
      'For how long a silent cluster has sent nothing while Tandem could receive.',
    ),
    ownHeardAtMs: header('own-ts', NUMBER, '0.5.0', ['dedup', 'rollup', 'commands']).means(
      'When its own senders were last heard, if it has had guests. It is 0 if it has nothing but guests.',
    ),
    ownPausesMs: header('own-pauses-ms', TEXT, '0.5.0', ['dedup']).means(
      'The recent pauses of its own senders or of a single agent, with commas between them.',
    ),
    upAtMs: header('up-ts', TIME, '0.7.0', ['dedup', 'rollup', 'commands']).means(
      'The log time of the last `up` of a pair or single agent, if it has sent any.',
    ),
    witness: header('witness', NUMBER, '0.5.0', ['dedup']).means(
      'The hash of a target of its own senders, as long as they have sent no `up`.',
    ),
  }),
  audit: group('A result of the audit in `commands`', ['audit'], {
    differing: header('differing', TARGET_NAMES, '7b0213ac', ['commands']).means(
      'The `job` and `instance` of the targets that differ by replica.',
    ),
  }),
  rollup: group('`partials` and `rollups`', ['rollup'], {
    piece: header('piece', TEXT, '5a7df2f6', ['rollup']).means(
      'Its number among the records of a share, from 0. A `+` says that other tenants or clusters came before.',
    ),
    dueAtMs: header('due-ts', TIME, '5a7df2f6', ['rollup']).means(
      'When the evaluation became due, unless it followed an outage or a backlog.',
    ),
    lanes: header('lanes', TEXT, '7b0213ac', ['rollup']).means(
      'The tenants or clusters that are behind, in JSON. On a snapshot, that it repeats all clusters.',
    ),
    lost: header('lost', TEXT, '0.5.0', ['rollup']).means(
      'The times whose samples the evaluation would read and the log has lost, in JSON.',
    ),
    waits: header('waits', TEXT, '0.5.0', ['rollup', 'commands']).means(
      'Why lanes are more than an interval behind, in JSON.',
    ),
    withheld: header('withheld', FLAG, '5a7df2f6', ['rollup']).means(
      'The body has results that senders send too, so it is not forwarded.',
    ),
  }),
  aggregates: group('`aggregates`', ['forward'], {
    target: header('target', TEXT, '7b0213ac', ['forward', 'commands']).means('The ID of the store that it is for.'),
    ofCluster: header('of-cluster', TEXT, '7b0213ac', ['forward']).means('The cluster whose aggregates a body has.'),
  }),
  // The headers that rollup alone reads are with its checkpoint.
  progress: group('Progress in `rollups`', ['rollup'], {
    aggregated: header('aggregated', AGGREGATE_PERIODS, '7b0213ac', ['rollup', 'forward']).means(
      'The series and times for which a rollup before 0.5.0 has computed a store’s aggregates. Rollup closes and repeats it.',
    ),
  }),
  windowIndex: group('Parts in `window-index`', ['rollup'], {
    partBytes: header('part-bytes', COUNT, '0.5.0', ['rollup']).means('The size of the part’s values in `windows`.'),
    save: header('save', TEXT, '0.7.0', ['rollup']).means(
      'The selectors and the offsets of `deduped` whose samples a part of the stage `saved` has, in JSON.',
    ),
  }),
  ruleSets: group('Sets in `rule-sets`', ['rollup'], {
    storedNames: header('stored-names', TEXT, '0.7.0', ['rollup']).means(
      'The names that its renamed groups keep in the log, in JSON.',
    ),
  }),
  rejected: group('The record inside a reject', ['forward'], {
    relabeled: header('relabeled', FLAG, 'b42d96ef', ['forward']).means(
      'It has been through the store’s relabeling already.',
    ),
    targetTenant: header('target-tenant', TEXT, '7b0213ac', ['forward']).means(
      'The tenant at the store that its series named before the relabeling.',
    ),
    refusedPart: header('refused-part', TEXT, '7b0213ac', ['forward']).means(
      'A digest of the store’s `tenant_from`, a space, and the tenant whose part of the record was refused.',
    ),
  }),
  alerts: group('`members`', ['alerts'], {
    apiUrl: header('api-url', TEXT, 'b42d96ef', ['commands']).means('Where the member serves its API.'),
  }),
};
