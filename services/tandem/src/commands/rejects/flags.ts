import { tenantFlag, timeFlag } from '@tandem/admin/command/flags';
import type { RejectFilter } from '@tandem/forward/replay';

export interface RejectFilterFlags {
  readonly target?: string;
  readonly cluster?: string;
  readonly tenant?: string;
  readonly reason?: string;
  readonly since?: string;
  readonly until?: string;
  readonly json?: boolean;
}

/** @throws {CommandExit} 2 if a flag is invalid */
export function parseFilter(flags: RejectFilterFlags, nowMs: number): RejectFilter {
  const { target, cluster, reason } = flags;
  const sinceMs = timeFlag('--since', flags.since, nowMs);
  const untilMs = timeFlag('--until', flags.until, nowMs);
  return { target, cluster, reason, tenant: tenantFlag(flags.tenant), sinceMs, untilMs };
}
