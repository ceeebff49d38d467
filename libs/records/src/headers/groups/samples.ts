import { AGENT_NEWS } from '../agent-news.ts';
import { group, header } from '../header.ts';
import { COUNT, FLAG, keyIn, NUMBER, TARGET_HASHES, TEXT, TIME } from '../types.ts';

export const SAMPLES_GROUPS = {
  body: group('A remote-write body in `samples`, `deduped` or `rollups`', ['ingest', 'dedup', 'rollup'], {
    tenant: header('tenant', TEXT, 'Whose series they are. The pieces in `windows` have it too.'),
    cluster: header('cluster', TEXT, 'The sender’s cluster. It is absent if the body is not deduplicated.'),
    replica: header('replica', TEXT, 'The replica that sent the samples, which may be a standby.'),
    guest: header(
      'guest',
      FLAG,
      'The sender of another cluster has scraped its series. A heartbeat about such records has it too.',
    ),
    shard: header('shard', NUMBER, 'The shard, if the cluster is spread.'),
    protocol: header('protocol', TEXT, '`1.0` or `2.0`, with `+compact` if the value is not a snappy block.'),
    samples: header('samples', NUMBER, 'The number of samples and native histograms.'),
    minTimestampMs: header('min-ts', TIME, 'The oldest sample, if there is one.'),
    maxTimestampMs: header('max-ts', TIME, 'The newest sample. On a snapshot of alerts, the time of the evaluation.'),
    isFuture: header(
      'future',
      FLAG,
      'Its samples were over ten minutes ahead on arrival. They are only for the stores, and it has no `min-ts` and `max-ts`.',
    ),
    receivedAtMs: header('received-at', TIME, 'When the request arrived, by ingest’s clock.'),
  }),
  agent: group('A record about a single agent in `samples` or `deduped`', ['ingest', 'dedup'], {
    agent: header(
      'agent',
      TEXT,
      'The cluster label of a sender without a replica label. Every partition gets a record for each request with an `up`.',
    ),
    agentFromMs: header('agent-min-ts', TIME, 'The oldest sample of the whole request, not counting stale markers.'),
    agentUntilMs: header('agent-max-ts', TIME, 'The newest such sample.'),
    agentNews: header(
      'agent-news',
      keyIn(AGENT_NEWS),
      '`up` if the request has one, `leaving` if it has only markers. `ended` and `retired` end the clock.',
    ),
    agentIsListed: header(
      'agent-listed',
      FLAG,
      'The request has no `up`. Its news is `up` only because `dedup.names.clusters` has the name.',
    ),
  }),
  samples: group('A body in `samples`', ['ingest'], {
    downTargets: header(
      'down-targets',
      TARGET_HASHES,
      'Up to 64 targets whose `up` is 0, as hashes of 16 hexadecimal digits.',
    ),
    upSamples: header('up-samples', COUNT, 'The number of `up` samples, unless there is none.'),
    downSamples: header('down-samples', COUNT, 'The number of `up` samples with the value 0, unless there is none.'),
    upLabels: header(
      'up-labels',
      TEXT,
      'For a pair of the Prometheus Operator, the number of jobs among the live `up` series, and hashes of their labels: `name=value` if all agree, or else `name`.',
    ),
    replicaLabel: header('replica-label', TEXT, 'The label to remove, if the tenant has its own.'),
    isLabel: header(
      'label',
      FLAG,
      '`dedup.names` makes its cluster only a label. It is elected and merged as usual, but no sender of it is missed. Its heartbeats have this too.',
    ),
    host: header('host', TEXT, 'The cluster whose sender has scraped its series, if they are guests.'),
    resumed: header(
      'resumed',
      FLAG,
      'Ingest started or recovered within 15 s, so other senders may not have retried yet.',
    ),
    overLimit: header('over-limit', NUMBER, 'The samples that a series limit has removed from the body.'),
    targets: header(
      'targets',
      TEXT,
      '`hash,count,…` in base 36, for each run of samples of one target. It spares a look at the body.',
    ),
    scrapes: header('scrapes', TEXT, 'For each of those runs, what it holds and when it was scraped.'),
    counters: header(
      'counters',
      TEXT,
      'The metrics of a 1.0 body that earlier metadata declared as counters, as hashes in base 36.',
    ),
  }),
};
