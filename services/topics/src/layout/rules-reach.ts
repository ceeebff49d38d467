import { CommandExit } from '@tandem/admin/command-exit';
import { readRules } from '@tandem/rule-sources';
import { type PlannedGroup, reachOf } from '@tandem/rules/groups';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import type { TopicsConfig } from '../config.ts';

type RulesConfig = Parameters<typeof readRules>[0] & Pick<TopicsConfig, 'dedup'>;

/** Returns the age up to which rules read samples from the log, and not from the parts of long windows. */
export function unsealedMsOf(config: RulesConfig, warn: (text: string) => void): number {
  const reaches = groupsOf(config, warn).map(({ group, leaves }) => {
    const reachMs = reachOf(leaves);
    return reachMs === 0 ? 0 : reachMs + group.intervalMs + group.queryOffsetMs + config.dedup.watermark_delay;
  });
  return Math.max(0, ...reaches);
}

/** The layout may be changed where the rule files are not, so unreadable ones do not stop that. */
function groupsOf(config: RulesConfig, warn: (text: string) => void): readonly PlannedGroup[] {
  try {
    return readRules(config, NO_LOGGER).groups;
  } catch (error) {
    if (!(error instanceof CommandExit)) throw error;
    warn(`cannot read the rules, so their windows may lose up to an hour of moved clusters: ${error.message}`);
    return [];
  }
}
