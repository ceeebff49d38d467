import { AGENTS, type Change, EDGE, type Plan, PROD, UPGRADE, VMAGENTS } from '../../chaos/installation/plan.ts';
import { TRACKER_DEFAULTS } from '../../harness/judge/store/ha-tracker.ts';

const CHANGES: readonly Change[] = ['job_name', 'job', 'instance', 'label'];

/** Tandem, the tracker and the senders' batches have their defaults. */
export const LONG_PLAN: Plan = {
  isCompact: true,
  clusters: [PROD, UPGRADE, AGENTS, VMAGENTS, EDGE],
  intervalMs: 15_000,
  otherIntervalsMs: [5000, 60_000, 600_000],
  pastMs: 120_000,
  windowMs: 60_000,
  batchMs: 5000,
  slackMs: 1500,
  askEveryMs: 2000,
  checkEveryMs: 30_000,
  unsent: [],
  rollouts: {
    'reload-standby-first': CHANGES,
    'reload-elected-first': CHANGES,
    'reload-taken-back': CHANGES,
    'restart-standby-first': CHANGES,
    'restart-elected-first': CHANGES,
  },
  healthyMs: 135_000,
  stepMs: 45_000,
  tracker: TRACKER_DEFAULTS,
  dedup: {},
  killsTandem: true,
  hasReducedStore: true,
  asksTandem: true,
};
