// What the log's topics really have, and how that differs from the configuration.
import { describeDifferences, describeMismatches, formatValue } from '@tandem/admin/log/topic-problems';
import type { Finding } from '@tandem/api/common';
import type { Store } from '@tandem/api/system';
import {
  backlogMsOnKafka,
  type Log,
  LogError,
  physicalTopicName,
  RepartitionedLog,
  RETENTION_SIZE,
  RETENTION_TIME,
  type TopicDifference,
  type TopicMismatch,
  topicName,
  UNLIMITED,
} from '@tandem/log';

import type { DoctorConfig } from '../config.ts';
import type { Installation } from '../installation.ts';
import { failing, warning } from './finding.ts';

export type WithTopics = Pick<Installation, 'config' | 'essentialTopics' | 'optionalTopics'>;

const SEALED = warning(
  'The topic samples is closed, so senders get 503.',
  'Wait for "tandem topics grow" or "renew". If it was killed and ingest does not resume within a minute, run "tandem topics open".',
);

/** @throws {LogError} */
export async function examineTopics(installation: WithTopics, log: Log): Promise<Omit<Store, 'title'>> {
  const { stream } = installation.config;
  const differences: TopicDifference[] = [];
  const note = (difference: TopicDifference): void => void differences.push(difference);
  const [mismatches, ofOptional] = await Promise.all([
    log.checkTopics(installation.essentialTopics(), note),
    checkOptional(installation, log, note),
  ]);
  const findings = describeDifferences(differences, stream.driver).map(({ problem, remedy }) =>
    warning(problem, remedy),
  );
  if (ofOptional.length > 0)
    findings.push(warning(unfit(ofOptional), 'Long windows and the reports of instances need these topics.'));
  if (mismatches.length > 0) return { facts: [], findings: [mismatchFinding(stream, mismatches), ...findings] };
  const samples = topicName(stream.kafka.topic_prefix, 'samples');
  if (await log.isSealed(samples)) findings.push(SEALED);
  const physical = physicalTopicName(samples, log instanceof RepartitionedLog ? log.layoutVersion : 0);
  const retention = describeRetention(
    stream,
    differences.filter(({ topic }) => topic === physical),
  );
  return {
    facts: [
      ['Partitions', String(await log.partitions(samples))],
      ['Retention', retention],
    ],
    findings,
  };
}

/** An installation may go without these topics, or without the rights on them. */
async function checkOptional(
  installation: WithTopics,
  log: Log,
  onDifference: (difference: TopicDifference) => void,
): Promise<readonly TopicMismatch[]> {
  const checks = installation.optionalTopics().map((topic) =>
    log.checkTopics([topic], onDifference).catch((error: unknown) => {
      if (error instanceof LogError && error.reason === 'misconfigured') return [];
      throw error;
    }),
  );
  return (await Promise.all(checks)).flat().filter(({ actual }) => actual !== 'missing');
}

function unfit(mismatches: readonly TopicMismatch[]): string {
  return `The topics do not fit the configuration: ${describeMismatches(mismatches)}.`;
}

function mismatchFinding({ driver }: DoctorConfig['stream'], mismatches: readonly TopicMismatch[]): Finding {
  const place = driver === 'kafka' ? 'stream.kafka.topic_prefix' : 'storage.path';
  return failing(unfit(mismatches), `No instance starts like this. First check that ${place} names the right log.`);
}

/** @param differences those of `samples` */
function describeRetention(stream: DoctorConfig['stream'], differences: readonly TopicDifference[]): string {
  const actualOf = (name: string, configured: number): number =>
    Number(differences.find(({ setting }) => setting === name)?.actual ?? configured);
  const { driver, samples_retention_time: retentionMs, samples_retention_size: retentionBytes = UNLIMITED } = stream;
  const timeMs = actualOf(RETENTION_TIME, driver === 'kafka' ? backlogMsOnKafka(stream) : retentionMs);
  const bytes = actualOf(RETENTION_SIZE, retentionBytes);
  const time = formatValue(RETENTION_TIME, String(timeMs));
  const isTrimmed = driver === 'kafka' && stream.keep_backlog !== false && (timeMs < 0 || timeMs > retentionMs);
  const byTime = isTrimmed ? `${formatValue(RETENTION_TIME, String(retentionMs))} (${time} if undelivered)` : time;
  return bytes < 0 ? byTime : `${byTime} or ${formatValue(RETENTION_SIZE, String(bytes))}`;
}
