import type { Command } from '@tandem/records';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import {
  COMMAND_TIMEOUT_MS,
  type CommandRequest,
  formatOutcome,
  isRefused,
  steerCluster,
} from '../../operations/steer/steer.ts';
import { rfc3339 } from '../../text/times.ts';
import { durationFlag } from '../parsing/flags.ts';
import { type OperandSpec, takeOperands } from '../parsing/operands.ts';
import { withExistingLog } from '../parsing/with-log.ts';
import { formatJson } from '../terminal/output.ts';
import { operatorName } from './operator-name.ts';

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
): Promise<number> {
  const { operands, argv } = takeOperands(args, operandsOf(command));
  const [cluster = '', replica] = operands;
  const timeoutMs = durationFlag('--timeout', flags.timeout, '15s') ?? COMMAND_TIMEOUT_MS;
  const { tenant, why = '', force = false } = flags;
  const order = { tenant, cluster, command, replica, by: operatorName(), why, force, timeoutMs };
  const result = await withExistingLog(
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
