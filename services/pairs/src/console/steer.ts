import { authorOf, GIVEN_NAME } from '@tandem/admin/console/author';
import type { Caller } from '@tandem/admin/console/handlers';
import type { AdminContext } from '@tandem/admin/context';
import { Refused } from '@tandem/admin/refused';
import { z } from 'zod';

import type { PairsConfig } from '../config.ts';
import { COMMAND_TIMEOUT_MS, formatOutcome, isRefused, steerCluster } from '../steer/steer.ts';
import { haTopics } from '../topics.ts';

const COMMON = {
  tenant: z.string(),
  cluster: z.string(),
  why: z.string().trim().min(1, 'Give a reason.').max(500),
  name: GIVEN_NAME,
};
const ORDER = z.discriminatedUnion('command', [
  z.strictObject({ ...COMMON, command: z.enum(['failover', 'pin']), replica: z.string().min(1) }),
  z.strictObject({ ...COMMON, command: z.enum(['release', 'retire']), replica: z.undefined().optional() }),
]);

/** Fails over, pins, releases or retires as `tandem ha` does, in the caller's name. */
export async function steerPair(
  { log, config, now }: AdminContext<PairsConfig>,
  body: unknown,
  { user, request }: Caller,
): Promise<{ readonly outcome: string }> {
  const { replica, name, ...order } = ORDER.parse(body);
  const result = await steerCluster(log, haTopics(config().stream.kafka.topic_prefix), {
    ...order,
    replica,
    nowMs: now(),
    timeoutMs: COMMAND_TIMEOUT_MS,
    force: false,
    by: `${authorOf(user, name) || 'anonymous'}@${request.remoteAddress} (console)`,
    forceHint: `only "tandem ha ${order.command} --force" elects a silent replica`,
  });
  if (isRefused(result)) throw new Refused(409, formatOutcome(result));
  return { outcome: formatOutcome(result) };
}
