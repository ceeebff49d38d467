import type { Plan } from '../plan/records.ts';

/** A name by which a sender calls itself, and whether it has a replica label. */
export interface NamedSender {
  readonly tenant: string;
  readonly cluster: string;
  readonly hasReplica: boolean;
}

/** Lists the senders of a request. A relay's request can have several. */
export function sendersOf(tenant: string, { summary: { identity }, parts }: Plan): readonly NamedSender[] {
  if (identity.kind !== 'mixed') {
    const { cluster, replica } = identity;
    return cluster === undefined ? [] : [{ tenant, cluster, hasReplica: replica !== undefined }];
  }
  return parts.flatMap(({ headers: { pair, agent } }): NamedSender[] => {
    if (pair !== undefined) return pair.isGuest === true ? [] : [{ tenant, cluster: pair.cluster, hasReplica: true }];
    return agent === undefined ? [] : [{ tenant, cluster: agent, hasReplica: false }];
  });
}
