import type { Answer, Site } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { rfc3339 } from '@tandem/admin/text/times';
import type { RepartitionedLog } from '@tandem/log';
import type { Command } from '@tandem/records';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { PairsConfig } from '../config.ts';
import { type CommandRequest, formatOutcome, isRefused, steerCluster } from '../steer/steer.ts';
import { topicsOf } from './on-topics.ts';
import type { STEER } from './parameters.ts';

type Order = Arguments<typeof STEER> & { readonly replica?: string; readonly force?: boolean };

/** Returns `tandem ha failover`, `pin`, `release` or `retire`. It fails if dedup rejects the command. */
export function steering(
  command: CommandRequest['command'],
): (order: Order, site: Site<PairsConfig, RepartitionedLog>) => Promise<Answer> {
  return async ({ replica, why = '', force = false, ...order }, site) => {
    const request = { ...order, command, replica, why, force, by: site.by, forceHint: 'use --force to override' };
    const outcome = await steerCluster(site.log, topicsOf(site), request);
    const exitCode = isRefused(outcome) ? EXIT_CODES.failed : EXIT_CODES.clean;
    return { result: commandJson(outcome), text: formatOutcome(outcome), exitCode };
  };
}

function commandJson(result: Command): unknown {
  const { id, tenant, cluster, command, replica, by, why, atMs, outcome, epoch } = result;
  const { sourcePartition: partition, sourceOffset: offset } = result;
  return { id, tenant, cluster, command, replica, by, why, time: rfc3339(atMs), outcome, epoch, partition, offset };
}
