import { durationFlag } from '@tandem/admin/command/flags';
import type { Host, OperandSpec } from '@tandem/admin/command/host';
import { formatJson } from '@tandem/admin/terminal/output';
import { rfc3339 } from '@tandem/admin/text/times';
import type { Command } from '@tandem/records';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import type { PairsConfig } from '../config.ts';
import { COMMAND_TIMEOUT_MS, type CommandRequest, formatOutcome, isRefused, steerCluster } from '../steer/steer.ts';
import { operatorName } from './operator-name.ts';
import { withLog } from './with-log.ts';

interface HaCommandFlags {
  readonly tenant?: string;
  readonly why?: string;
  readonly force?: boolean;
  readonly timeout?: string;
  readonly json?: boolean;
}

/** Runs `tandem ha failover`, `pin`, `release` or `retire`. Returns 1 if dedup rejects the command. */
export async function haCommand(
  command: CommandRequest['command'],
  args: readonly string[],
  flags: HaCommandFlags,
  host: Host<PairsConfig>,
): Promise<number> {
  const { operands, argv } = host.takeOperands(args, operandsOf(command));
  const [cluster = '', replica] = operands;
  const timeoutMs = durationFlag('--timeout', flags.timeout, '15s') ?? COMMAND_TIMEOUT_MS;
  const { tenant, why = '', force = false } = flags;
  const order = { tenant, cluster, command, replica, by: operatorName(), why, force, timeoutMs };
  const result = await withLog(
    host,
    argv,
    (log, topics) => steerCluster(log, topics, { ...order, forceHint: 'use --force to override', nowMs: Date.now() }),
    'write',
  );
  console.log(flags.json === true ? formatJson(commandJson(result)) : formatOutcome(result));
  return isRefused(result) ? EXIT_CODES.failed : EXIT_CODES.clean;
}

function operandsOf(command: CommandRequest['command']): readonly OperandSpec[] {
  const cluster = { name: 'cluster', usage: `tandem ha ${command} CLUSTER` };
  if (command === 'release' || command === 'retire') return [cluster];
  const usage = `tandem ha ${command} CLUSTER REPLICA`;
  return [
    { ...cluster, usage },
    { name: 'replica', usage },
  ];
}

function commandJson(result: Command): unknown {
  const { id, tenant, cluster, command, replica, by, why, atMs, outcome, epoch } = result;
  const { sourcePartition: partition, sourceOffset: offset } = result;
  return { id, tenant, cluster, command, replica, by, why, time: rfc3339(atMs), outcome, epoch, partition, offset };
}
