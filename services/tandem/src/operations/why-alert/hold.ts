import { labelsOfTenants } from '@tandem/dedup';
import { type RecordReader, topicName } from '@tandem/log';
import { ClusterActivity, isConstant, type PastAlert, silenceBehind } from '@tandem/rollup/offline';

import type { TandemConfig } from '../../setup/config/schema.ts';
import { formatTime } from '../../text/times.ts';
import { readTopic } from '../../setup/log/read-topic.ts';
import type { FoundRule } from './verdict.ts';

/** Says whether an alert's resolution is held back because its cluster is silent, or returns the empty string. */
export async function describeHold(
  { log, config, nowMs }: { readonly log: RecordReader; readonly config: TandemConfig; readonly nowMs: number },
  tenant: string,
  alert: PastAlert,
  found: FoundRule | undefined,
): Promise<string> {
  const { stream, dedup, rollup } = config;
  const { hold: holdMs } = rollup.alerting.silent_cluster;
  const { firedAtMs, isOnlyInBacklog, end } = alert;
  const wasSent = firedAtMs !== undefined && !isOnlyInBacklog;
  if (!wasSent || end === undefined || holdMs === 0 || found === undefined || isConstant(found.rule.query)) return '';
  const clusters = new ClusterActivity();
  const topic = topicName(stream.kafka.topic_prefix, 'clusters');
  await readTopic(log, { topic, apply: (record, partition) => clusters.add(record, partition) });
  const { clusterLabel } = labelsOfTenants(dedup)(tenant);
  const settings = {
    clusterLabelOf: () => clusterLabel,
    announceMs: dedup.update_timeout + dedup.update_timeout_jitter,
  };
  const { isCause, heardAtMs } = silenceBehind(alert, tenant, { clusters, settings }, nowMs);
  if (!isCause) return '';
  const untilMs = end.appendedAtMs + holdMs;
  const silence = `Its cluster has sent nothing since about ${formatTime(heardAtMs)}`;
  return nowMs < untilMs
    ? `${silence}, so it is still sent as firing until the cluster returns, or until ${formatTime(untilMs)}.`
    : `${silence}, so its resolution was held back until ${formatTime(untilMs)}.`;
}
