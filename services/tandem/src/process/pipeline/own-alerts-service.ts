import { publishAlerts, RULES_SOURCE } from '@tandem/alerts';
import { liveMembers } from '@tandem/alerts/admin';
import { DEFAULT_ALERTS_SETTINGS } from '@tandem/alerts/flags';
import { type RepartitionedLog, topicName } from '@tandem/log';
import type { Destination } from '@tandem/notifier';

import { labelDrops } from '../../setup/config/label-drops.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { postedOf } from '../trouble-pages.ts';

/** Its alerts are in the log, where they outlast any restart, and so they must stay valid through one. */
const CONFIG: Destination['config'] = { alert_relabel_configs: [], survive_outages: true };

interface Options {
  readonly log: RepartitionedLog;
  readonly config: () => TandemConfig;
  /** Whether the service runs in this process. */
  readonly isLocal: boolean;
  /** Whether an earlier look has found it. */
  readonly isExpected: boolean;
}

/**
 * Finds the alerts service on the same log. Alerts reach it through the log too, so that neither an address nor
 * credentials have to be configured.
 *
 * @throws {Error} if it has gone, in which case alerts should still be written for it to find when it returns
 */
export async function findOwnService({ log, config, isLocal, isExpected }: Options): Promise<readonly Destination[]> {
  const prefix = config().stream.kafka.topic_prefix;
  const cluster = isLocal ? DEFAULT_ALERTS_SETTINGS.cluster : await liveCluster(log, prefix);
  if (cluster === undefined && isExpected) throw new Error('no instance of the alerts service is sending heartbeats');
  if (cluster === undefined) return [];
  const post: Destination['post'] = async (alerts) => {
    // Every alert from a rule has its end, so no timeout applies.
    const settings = { ...labelDrops(config()), mode: DEFAULT_ALERTS_SETTINGS.matcherMode, resolveTimeoutMs: 0 };
    const topic = topicName(prefix, 'alerts');
    const problems = await publishAlerts(postedOf(alerts), {
      log,
      topic,
      cluster,
      source: RULES_SOURCE,
      settings,
      nowMs: Date.now(),
    });
    return problems[0] === undefined ? undefined : { alerts: problems.length, problem: problems[0] };
  };
  return [{ name: 'tandem', config: CONFIG, post }];
}

async function liveCluster(log: RepartitionedLog, prefix: string): Promise<string | undefined> {
  const [member] = await liveMembers(log, prefix, Date.now());
  return member?.cluster;
}
