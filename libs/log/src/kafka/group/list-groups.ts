import type { Cluster } from '../cluster/cluster.ts';
import type { BrokerConnection } from '../wire/connection.ts';
import { expectOk } from '../wire/errors.ts';
import { subscribedTopics } from './consumer-protocol.ts';
import { KEPT_SUFFIX } from './kept-position.ts';

/** A topic on which a group has a position, or which its members read. */
export interface Readership {
  readonly group: string;
  readonly topic: string;
  /** Whether a member reads this topic now. */
  readonly hasMembers: boolean;
}

/** Lists what the groups with a prefix read or have read. A copy of positions counts as its group. It does not retry. */
export async function listReaderships(cluster: Cluster, prefix: string): Promise<readonly Readership[]> {
  const found: Readership[] = [];
  for (const nodeId of await cluster.liveBrokers()) {
    const coordinator = await cluster.connection(nodeId, 'control');
    const { errorCode, groups } = await coordinator.call('ListGroups', {});
    expectOk(errorCode);
    for (const { groupId } of groups.filter((listed) => listed.groupId.startsWith(prefix)))
      found.push(...(await readershipsOf(coordinator, groupId)));
  }
  const alike = Map.groupBy(found, ({ group, topic }) => `${group} ${topic}`);
  return [...alike.values()].flatMap((same) => same.find(({ hasMembers }) => hasMembers) ?? same.slice(0, 1));
}

async function readershipsOf(coordinator: BrokerConnection, groupId: string): Promise<readonly Readership[]> {
  const offsets = await coordinator.call('OffsetFetch', { groupId, topics: [] });
  expectOk(offsets.errorCode);
  const committed = offsets.responses.map(({ topic }) => topic);
  const [described] = (await coordinator.call('DescribeGroups', { groupIds: [groupId] })).groups;
  expectOk(described?.errorCode ?? 0);
  // The coordinator shows no subscriptions during a rebalance.
  const subscribed = (described?.members ?? []).flatMap(({ memberMetadata }) =>
    memberMetadata === null || memberMetadata.length === 0 ? committed : subscribedTopics(memberMetadata),
  );
  const group = groupId.endsWith(KEPT_SUFFIX) ? groupId.slice(0, -KEPT_SUFFIX.length) : groupId;
  return [...committed, ...subscribed].map((topic) => ({ group, topic, hasMembers: subscribed.includes(topic) }));
}
