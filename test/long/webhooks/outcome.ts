import { GROUP_INTERVAL_MS } from './plan.ts';

export interface AlertsOutcome {
  readonly id: string;
  readonly requests: number;
  /** Requests answered with 200. */
  readonly taken: number;
  /** The most requests in flight at once. */
  readonly atOnce: number;
  /** The number of instances that sent a request. */
  readonly senders: number;
  /** The time from the end of the fault to the first 200. */
  readonly toldAfterMs: number;
  /** Requests in the notification log, which only Tandem has. */
  readonly requestsByLog?: number;
  /** Only Tandem is checked for violations. */
  readonly findings: readonly string[];
}

export function findingsOf({
  requests,
  taken,
  atOnce,
  requestsByLog = 0,
  toldAfterMs,
}: Omit<AlertsOutcome, 'findings'>): readonly string[] {
  return [
    ...(taken === 1 ? [] : [`the webhook was notified ${taken} times`]),
    ...(atOnce === 1 ? [] : [`${atOnce} requests were in flight at once`]),
    ...(requestsByLog === requests ? [] : [`the log lists ${requestsByLog} requests, the webhook got ${requests}`]),
    ...(toldAfterMs <= 2 * GROUP_INTERVAL_MS
      ? []
      : [`the webhook was notified ${toldAfterMs} ms after the fault ended`]),
  ];
}
