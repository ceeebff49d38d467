import type { LogRecord, OutgoingRecord, RecordHeaders } from '@tandem/log';
import {
  activeSettingsRecord,
  agentRecord,
  type Cluster,
  clusterRecord,
  senderRecord,
  shardRecord,
} from '@tandem/records';

import { latestRecords, rewriteTopic } from '../../step/compacted.ts';
import type { MigrationContext, MigrationStep } from '../../step/step.ts';
import { convertLives } from './old-lives.ts';
import { numberIn, type OldCluster, oldClusterRecord, type OldShard, oldShardRecord, pausesIn } from './old-records.ts';

type Converted = Pick<OutgoingRecord, 'value' | 'headers'>;

/** Formats 1 and 2 did not store how much history the series need. This much shows any interval. */
const ASSUMED_HISTORY_MS = 1_200_000;
const DEFAULT_SEAM_WINDOW_MS = 120_000;
/** A sample waited for `seam_window`, and this much longer while its sender's queues overtook each other. */
const OVERTAKEN_MS = 100_000;

/**
 * Moves what clusters, shards and agents had in headers into their records. Senders, settings and forgotten epochs have
 * kept their schemas, and dedup ignores the keys of old settings that it no longer has.
 */
export const clustersStep: MigrationStep = {
  name: 'clusters',
  async run(context) {
    const heldMs = (await longestSeamWindowMs(context)) + OVERTAKEN_MS;
    const count = await rewriteTopic(context, 'clusters', (record) => convert(record, heldMs));
    context.report(`rewrote ${count} clusters, shards and agents`);
  },
};

function convert(record: LogRecord, heldMs: number): Converted | undefined {
  if (senderRecord.is(record.headers)) return convertAgent(record);
  const shard = oldShardRecord.decode(record);
  if (shard.ok) return convertShard(shard.value, record, heldMs);
  const cluster = oldClusterRecord.decode(record);
  if (!cluster.ok) return undefined;
  // Formats 1 and 2 kept a forgotten cluster, with epoch 0, until they had read its seams.
  return cluster.value.epoch === 0 ? { value: null, headers: {} } : convertCluster(cluster.value, record, heldMs);
}

function convertCluster(old: OldCluster, { headers, timestampMs }: LogRecord, heldMs: number): Converted {
  const heardAtMs = old.heardAtMs ?? old.receivedAtMs ?? timestampMs;
  const ownMs = numberIn(headers, 'own-ts');
  const hasSentUp = old.replicas.some(({ health }) => health.upSamples > 0);
  const upAtMs = numberIn(headers, 'up-ts') ?? (hasSentUp && ownMs !== 0 ? (ownMs ?? heardAtMs) : null);
  const lastTarget = numberIn(headers, 'witness');
  const unheardMs = numberIn(headers, 'unheard-ms');
  // Formats 1 to 4 took an exporter's label for a cluster. If this is a real one, its next record says so.
  const isUnproven = [ownMs, upAtMs, lastTarget, unheardMs].every((fact) => fact === null);
  const mayBeLabel = old.replica !== null && !old.pinned && isUnproven;
  const sinceMs = Math.min(heardAtMs, ...old.replicas.map(({ lastRecordMs }) => lastRecordMs));
  const times = { sinceMs, heldFromMs: heardAtMs - heldMs, electedAtMs: old.electedAtMs };
  return clusterRecord.encode({
    ...old,
    heardAtMs,
    replicas: convertLives(old.replicas, headers['pulses']),
    unheardMs,
    behindMs: numberIn(headers, 'behind-ts'),
    hasSenders: ownMs !== 0 && !(mayBeLabel && old.shards === 1),
    own: ownMs === null || ownMs === 0 ? null : { heardAtMs: ownMs, pausesMs: pausesIn(headers) },
    upAtMs,
    lastTarget,
    merge: old.shards > 1 ? null : mergeOf(headers, times),
    sites: null,
  });
}

function convertShard(old: OldShard, { headers, timestampMs }: LogRecord, heldMs: number): Converted {
  const heardMs = (old.watch?.replicas ?? old.steps).map(({ heardAtMs }) => heardAtMs);
  const heldFromMs = (old.atMs ?? timestampMs) - heldMs;
  const times = { sinceMs: Math.min(...heardMs), heldFromMs, electedAtMs: numberIn(headers, 'elected-at-ts') };
  return shardRecord.encode({ ...old, behindMs: numberIn(headers, 'behind-ts'), merge: mergeOf(headers, times) });
}

interface MergeTimes {
  /** The log time at which the replica that has been quiet for longest was heard, or `Infinity` if none has sent. */
  readonly sinceMs: number;
  /** Samples that arrived from this log time on may have been waiting. */
  readonly heldFromMs: number;
  readonly electedAtMs: number | null;
}

/** A new owner looks for samples that were never emitted as far back as `historyMs`, but not before `electedAtMs`. */
function mergeOf(headers: RecordHeaders, { sinceMs, heldFromMs, electedAtMs }: MergeTimes): Cluster['merge'] {
  const historyMs = Math.min(heldFromMs, numberIn(headers, 'history-ts') ?? sinceMs - ASSUMED_HISTORY_MS);
  return {
    historyMs: sinceMs === Infinity ? null : historyMs,
    electedAtMs,
    silentAtMs: null,
    returnedAtMs: null,
    leftAtMs: null,
  };
}

/** An agent was stored as a sender with the header `agent`. */
function convertAgent(record: LogRecord): Converted | undefined {
  const { headers } = record;
  const cluster = headers['agent'];
  const decoded = senderRecord.decode(record);
  if (cluster === undefined || !decoded.ok) return undefined;
  const news = headers['agent-news'] ?? '';
  return agentRecord.encode({
    ...decoded.value,
    cluster,
    standing: ['leaving', 'ended', 'retired'].includes(news) ? news : 'sending',
    pausesMs: pausesIn(headers),
    upAtMs: numberIn(headers, 'up-ts'),
    unheardMs: numberIn(headers, 'unheard-ms'),
  });
}

/** Reads `dedup.seam_window` from the active settings of all partitions. */
async function longestSeamWindowMs(context: MigrationContext): Promise<number> {
  let longestMs = DEFAULT_SEAM_WINDOW_MS;
  for (let partition = 0; partition < (await context.log.partitions(context.topic('clusters'))); partition++) {
    for (const record of await latestRecords(context, 'clusters', partition)) {
      const decoded = activeSettingsRecord.is(record.headers) ? activeSettingsRecord.decode(record) : undefined;
      const json = decoded?.ok === true ? decoded.value.changes.at(-1)?.json : undefined;
      longestMs = Math.max(longestMs, Number(/"seamWindowMs":(\d+)/u.exec(json ?? '')?.[1] ?? 0));
    }
  }
  return longestMs;
}
