import type { Cluster } from '../cluster/cluster.ts';
import { expectOk } from '../wire/errors.ts';
import { isOfOlderBuild } from './consumer-protocol.ts';

/** Returns `undefined` during a rebalance, when the coordinator shows no subscriptions. */
export async function olderMembers(cluster: Cluster, group: string): Promise<readonly string[] | undefined> {
  try {
    const connection = await cluster.connection(await cluster.coordinator('group', group), 'control');
    const [described] = (await connection.call('DescribeGroups', { groupIds: [group] })).groups;
    expectOk(described?.errorCode ?? 0);
    const members = described?.members ?? [];
    if (members.some(({ memberMetadata }) => (memberMetadata?.length ?? 0) === 0)) return undefined;
    return members.flatMap(({ memberMetadata, clientHost }) =>
      memberMetadata !== null && isOfOlderBuild(memberMetadata) ? clientHost.replace(/^.*\//u, '') : [],
    );
  } catch (error) {
    cluster.forgetCoordinator('group', group);
    throw error;
  }
}
