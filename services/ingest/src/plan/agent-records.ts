// A single agent's series are spread over the partitions, and each of those keeps a clock for it.
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { type AgentNote, clusterKey, encodeSamplesNote, unpairedKey } from '@tandem/records';
import { type Group, type Summary, unpairedSeries } from '@tandem/remote-write';

import type { AgentFindings } from '../agents.ts';
import type { IncomingRequest } from './request.ts';

const NO_AGENT: AgentFindings = { sender: undefined, shared: [] };

/** Looks for single agents in a request that has been split into groups. */
export function findAgents(
  { protocol, tenant, labels, named, receivedAtMs, agents }: IncomingRequest,
  data: Uint8Array,
  { identity }: Summary,
  groups: readonly Group[],
): AgentFindings {
  const hasLabel = identity.kind === 'mixed' || identity.cluster !== undefined;
  if (agents === undefined || !hasLabel || groups.every(({ key }) => key.kind !== 'series')) return NO_AGENT;
  const series = unpairedSeries(protocol, data, labels, named);
  return series.ok ? agents.find(tenant, series, receivedAtMs) : NO_AGENT;
}

/** Returns a note for each partition that gets nothing of an agent's request, and one for each shared label. */
export function agentNotes(
  { tenant, receivedAtMs }: IncomingRequest,
  { sender, shared }: AgentFindings,
  groups: readonly Group[],
  { topic, partitions }: { readonly topic: string; readonly partitions: number },
): readonly OutgoingRecord[] {
  const recordOf = (partition: number, note: AgentNote): OutgoingRecord => ({
    topic,
    partition,
    key: unpairedKey(tenant, partition),
    ...encodeSamplesNote(note),
  });
  const notes = shared.map((agent) =>
    recordOf(partitionOf(clusterKey(tenant, agent), partitions), { tenant, receivedAtMs, agent, agentNews: 'shared' }),
  );
  if (sender === undefined) return notes;
  const served = new Set(groups.flatMap(({ key }) => (key.kind === 'series' ? key.partition : [])));
  for (let partition = 0; partition < partitions; partition++)
    if (!served.has(partition)) notes.push(recordOf(partition, { tenant, receivedAtMs, ...sender }));
  return notes;
}
