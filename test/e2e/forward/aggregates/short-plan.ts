import { FAST_QUEUE } from '../../../harness/stage/prometheus.ts';
import type { Tolerances } from './outcome.ts';
import type { Plan } from './plan.ts';

/** The plan of the chaos lane. */
export const SHORT_PLAN: Plan = {
  pods: 10,
  routes: 2,
  scrapeMs: 1000,
  aggregateMs: 2000,
  commonMs: 2000,
  churnMs: 4000,
  windowsMs: [10_000],
  phases: [
    { name: 'entry added', faultMs: 0, lastsMs: 16_000 },
    { name: 'failover', faultMs: 0, lastsMs: 14_000 },
    { name: 'store outage', faultMs: 8000, lastsMs: 14_000 },
    { name: "senders' backlog", faultMs: 8000, lastsMs: 14_000 },
    { name: 'entry removed', faultMs: 0, lastsMs: 0 },
    { name: 'kill -9', faultMs: 2000, lastsMs: 0 },
    { name: 'calm', faultMs: 0, lastsMs: 16_000 },
  ],
  dedup: { failover_timeout: '4s', watermark_delay: '10s' },
  queue: { ...FAST_QUEUE, max_backoff: '500ms' },
  metadata: { send_interval: '2s' },
};

/**
 * Pods come and go much faster than in practice, and only a total has their first samples. The two stores are therefore
 * compared closely only over the whole run. A single answer must only be neither missing nor doubled.
 */
export const SHORT_TOLERANCES: Tolerances = { 'whole run': 0.02, changes: 0.2, exact: 0.5 };
