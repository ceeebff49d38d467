import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { alertCounts } from '@tandem/alerts/admin';
import { haTopics, pairsReaderOf } from '@tandem/pairs';
import { describeError } from '@tandem/runtime/errors';
import { runWithin } from '@tandem/runtime/time';

import type { DoctorContext } from '../installation.ts';
import { type Facts, reportedFacts } from './facts.ts';
import { damageFindings } from './log-space.ts';
import { examineDisk } from './stores.ts';

/** Returns a function that gathers the facts. It answers even while the log or the alerts service is away. */
export function factsReader(context: DoctorContext, { countsAlerts = true } = {}): () => Promise<Facts> {
  const { log, config, localRoutes } = context;
  const readPairs = latestOf(() => pairsReaderOf(context).read());
  const countAlerts = latestOf(async () => (countsAlerts ? alertCounts(context) : null));
  // `tandem topics grow` can have changed what the configuration says.
  const countPartitions = latestOf(() => log.partitions(haTopics(config().stream.kafka.topic_prefix).samples));
  const readDisk = latestOf(async () =>
    config().stream.driver === 'embedded' ? (await examineDisk(config(), FIRST_WAIT_MS, log)).findings : [],
  );
  return async () => {
    const [instances, pairs, alerts, partitions, disk] = await Promise.all([
      context.instances(),
      readPairs(),
      countAlerts(),
      countPartitions(),
      readDisk(),
    ]);
    const reported = reportedFacts(config(), instances);
    return {
      ...reported,
      servesIngest: localRoutes.some(({ path }) => path === '/api/v1/write'),
      log: { ...reported.log, partitions: partitions.value ?? reported.log.partitions },
      senders: pairs.value?.counts ?? reported.senders,
      pairFindings: pairs.value?.findings ?? [],
      diskFindings: [...damageFindings(embeddedDriverOf(log)?.damage() ?? []), ...(disk.value ?? [])],
      alerts: alerts.value ?? null,
      errors: { pairs: pairs.error, alerts: alerts.error },
    };
  };
}

const FIRST_WAIT_MS = 5000;
const WAIT_MS = 100;

/** Runs one read at a time, and answers with the previous outcome if it is slow. An error keeps the last value. */
function latestOf<T>(read: () => Promise<T>): () => Promise<{ readonly value?: T; readonly error?: string }> {
  let latest: { readonly value?: T; readonly error?: string } = { error: 'there is no answer yet' };
  let waitMs = FIRST_WAIT_MS;
  let reading: Promise<void> | undefined;
  const settle = (outcome: typeof latest): void => {
    latest = outcome;
    reading = undefined;
  };
  return async () => {
    const current = (reading ??= read().then(
      (value) => settle({ value }),
      (error: unknown) => settle({ ...latest, error: describeError(error) }),
    ));
    await runWithin(() => current, waitMs);
    waitMs = WAIT_MS;
    return latest;
  };
}
