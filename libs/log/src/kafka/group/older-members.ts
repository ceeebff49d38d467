import type { Cluster } from '../cluster/cluster.ts';
import { expectOk } from '../wire/errors.ts';
import { isOfOlderBuild } from './consumer-protocol.ts';

/** Returns `undefined` during a rebalance, when the coordinator shows no subscriptions. */
export function olderMembers(cluster: Cluster, group: string): Promise<readonly string[] | undefined> {
  return cluster.withGroupCoordinator(group, async (node) => {
    const connection = await cluster.connection(node, 'control');
    const [described] = (await connection.call('DescribeGroups', { groupIds: [group] })).groups;
    expectOk(described?.errorCode ?? 0);
    const members = described?.members ?? [];
    if (members.some(({ memberMetadata }) => (memberMetadata?.length ?? 0) === 0)) return undefined;
    return members.flatMap(({ memberMetadata, clientHost }) =>
      memberMetadata !== null && isOfOlderBuild(memberMetadata) ? clientHost.replace(/^.*\//u, '') : [],
    );
  });
}
