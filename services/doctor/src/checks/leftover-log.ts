import { resolve } from 'node:path';

import type { Finding } from '@tandem/api/common';
import { readLayout, topicName } from '@tandem/log';
import { findLeftoverLog } from '@tandem/topics/setup';

import { warning } from '../findings/finding.ts';
import type { OpenLog } from '../installation.ts';

/** Names an embedded log that Kafka has replaced without getting its records. @throws {LogError} */
export async function leftoverFindings({ log, config }: OpenLog): Promise<readonly Finding[]> {
  if (config.stream.driver !== 'kafka' || (await findLeftoverLog(config)) === undefined) return [];
  const layout = await readLayout(log.driver, topicName(config.stream.kafka.topic_prefix, 'layout'));
  // Only a log that was moved records where its offsets start.
  if (layout?.starts !== undefined) return [];
  return [
    warning(
      `The embedded log in ${resolve(config.storage.path, 'log')} was not moved to Kafka, so its silences and undelivered samples are not in use.`,
      'To get them, run "tandem log restore" with a new stream.kafka.topic_prefix. Otherwise delete that folder while Tandem is stopped.',
    ),
  ];
}
