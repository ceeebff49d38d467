import { type Metrics } from '@tandem/runtime/telemetry';

import { type AlertsClock } from '../clock.ts';
import { NFLOG_METRICS } from '../metrics/nflog.ts';
import { type NotificationLog } from './notification-log.ts';

/** Wraps a notification log to record Alertmanager's query metrics. */
export function measuredNotificationLog(
  log: NotificationLog,
  metrics: Metrics,
  clock: Pick<AlertsClock, 'now'>,
): NotificationLog {
  const { queries, queryErrors, queryDuration } = metrics.instruments(NFLOG_METRICS);
  return {
    readToEnd: async (key, signal) => {
      const beganMs = clock.now();
      queries.inc();
      const state = await log.readToEnd(key, signal);
      queryDuration.observe((clock.now() - beganMs) / 1000);
      if (state === undefined) queryErrors.inc();
      return state;
    },
    known: (key) => log.known(key),
    claim: (target, claim, forMs) => log.claim(target, claim, forMs),
    record: (entry, claim) => log.record(entry, claim),
    release: (target, claim) => log.release(target, claim),
    changed: (key, signal) => log.changed(key, signal),
  };
}
