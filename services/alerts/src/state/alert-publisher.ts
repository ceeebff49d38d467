import { acceptAlert, fingerprint, type IntakeSettings, type PostedAlert } from '@tandem/alertmanager';
import type { RecordAppender, RecordReader } from '@tandem/log';

import { partitionByKey } from '../log/keys.ts';
import { AlertCodec } from './alert-codec.ts';
import { sizeProblem } from './alert-size.ts';

interface Publication {
  readonly log: RecordAppender & Pick<RecordReader, 'partitions'>;
  /** Full name of the topic `alerts`. */
  readonly topic: string;
  /** The alerts cluster that is to get them. */
  readonly cluster: string;
  /** The name that the records give in place of an instance's. */
  readonly source: string;
  readonly settings: IntakeSettings;
  readonly nowMs: number;
}

/**
 * Gives alerts to all instances of a cluster through the log, from a process that is not one of them. They merge such
 * a record as they do one from a peer.
 *
 * @returns the problem of each alert that is invalid
 * @throws {LogError} if the log is unavailable
 */
export async function publishAlerts(
  posted: readonly PostedAlert[],
  { log, topic, cluster, source, settings, nowMs }: Publication,
): Promise<readonly string[]> {
  const codec = new AlertCodec(cluster, source);
  const partitions = await log.partitions(topic);
  const problems: string[] = [];
  const records = posted.flatMap((alert) => {
    const outcome = acceptAlert(alert, nowMs, settings);
    const problem = outcome.ok ? sizeProblem(outcome.value) : outcome.error;
    if (problem !== undefined) problems.push(problem);
    if (!outcome.ok || problem !== undefined) return [];
    return [partitionByKey(codec.alert(fingerprint(outcome.value.labels), outcome.value), topic, partitions)];
  });
  if (records.length > 0) await log.append(records);
  return problems;
}
