import type { Host } from '@tandem/admin/command/host';

interface ClusterArguments {
  readonly cluster: string;
  /** The remaining arguments, which are configuration flags. */
  readonly argv: readonly string[];
}

/** Extracts the cluster operand from the arguments. @throws {CommandExit} 2 if it is missing */
export function takeCluster(host: Host<unknown>, args: readonly string[]): ClusterArguments {
  const usage = ['show', 'history', 'ledger', 'audit', 'whatif']
    .map((command) => `tandem ha ${command} CLUSTER`)
    .join(', ');
  const { operands, argv } = host.takeOperands(args, [{ name: 'cluster', usage }]);
  const [cluster = ''] = operands;
  return { cluster, argv };
}
