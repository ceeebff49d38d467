import type { Plan } from '../../e2e/forward/aggregates/plan.ts';

export const TOLERANCE = 0.01;

/** Tandem aggregates at every scrape, and has its default settings otherwise. So have the senders. */
export const PLAN: Plan = {
  isCompact: true,
  pods: 40,
  routes: 27,
  scrapeMs: 5000,
  aggregateMs: 5000,
  commonMs: 30_000,
  churnMs: 20_000,
  windowsMs: [120_000, 300_000],
  phases: [
    { name: 'steady', faultMs: 0, lastsMs: 150_000 },
    { name: 'failover', faultMs: 40_000, lastsMs: 60_000 },
    { name: 'kill -9', faultMs: 10_000, lastsMs: 60_000 },
    { name: 'store outage', faultMs: 75_000, lastsMs: 90_000 },
    { name: "senders' backlog", faultMs: 60_000, lastsMs: 150_000 },
  ],
  dedup: {},
  queue: {},
  metadata: {},
};
