import type { Instances } from '@tandem/admin/status/instances';
import type { NamedSender } from '@tandem/ingest';
import { type RepartitionedLog, topicName } from '@tandem/log';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { openKafka } from '../../setup/log/drivers.ts';

interface GatherOptions {
  readonly log: RepartitionedLog;
  readonly config: TandemConfig;
  readonly logger: Logger;
  readonly version: string;
  readonly instances: () => Promise<Instances>;
}

/** The move waits for the stores, and the held sender's alerts wait for the move. A dead store must not mute them. */
const TIMEOUT_MS = 180_000;
/** A process that stops during the move has this long to resume ingestion. Otherwise the next ingest does that. */
const RESUME_MS = 3000;

/** Lists the pairs and the senders without a replica label that dedup has stored. */
export async function readSenders(log: RepartitionedLog, { stream }: TandemConfig): Promise<readonly NamedSender[]> {
  const { hasOwnSenders, readClusters } = await import('@tandem/pairs');
  const { clusters, agents, senders } = await readClusters(log, topicName(stream.kafka.topic_prefix, 'clusters'));
  return [
    ...clusters.filter(hasOwnSenders).map(({ tenant, cluster }) => ({ tenant, cluster, hasReplica: true })),
    ...[...agents, ...senders].flatMap(({ tenant, cluster }) =>
      cluster === null ? [] : [{ tenant, cluster, hasReplica: false }],
    ),
  ];
}

/** Does what `tandem topics renew --by-cluster` does, with the spread clusters that are in force. */
export async function gatherByCluster(options: GatherOptions, stopped: AbortSignal): Promise<void> {
  const { log, config, logger } = options;
  await expectOneVersion(options);
  const { growPartitions, unsealedMsOf } = await import('@tandem/topics');
  const signal = AbortSignal.any([stopped, AbortSignal.timeout(TIMEOUT_MS)]);
  const abandoned = new AbortController();
  stopped.addEventListener('abort', () => setTimeout(() => abandoned.abort(), RESUME_MS).unref());
  // The rights for this are optional, and a refusal on the process' own client would make it unready.
  const own = config.stream.driver === 'kafka' ? await openKafka(config, NO_LOGGER) : undefined;
  try {
    await growPartitions({
      log: own ?? log.driver,
      config,
      isByCluster: true,
      unsealedMs: unsealedMsOf(config, (text) => logger.warn({}, text)),
      report: (text) => logger.info({}, text),
      signal,
      abandoned: abandoned.signal,
    });
  } finally {
    await own?.close();
  }
}

/** An earlier ingest would go on scattering the series after the move. */
async function expectOneVersion({ instances, version }: GatherOptions): Promise<void> {
  const { instances: all, problem } = await instances();
  if (problem !== null) throw new Error(`cannot tell whether all processes run this version: ${problem.message}`);
  const other = all.find(({ isSilent, report }) => !isSilent && report.version !== version)?.report;
  if (other !== undefined) throw new Error(`${other.url} runs version ${other.version}`);
}
