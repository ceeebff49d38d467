// A single agent's series are spread over the partitions, and each of those keeps a clock for it.
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { type AgentNote, clusterKey, encodeSamplesNote, unpairedKey } from '@tandem/records';
import { type Group, type Summary, unpairedSeries } from '@tandem/remote-write';

import type { AgentFindings } from '../agents.ts';
import type { IncomingRequest } from './request.ts';

const NO_AGENT: AgentFindings = { sender: undefined, shared: [] };

/** Finds out whether a request comes from a single agent. Ingest calls this once it has divided the series. */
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

/**
 * Returns the notes for partitions that get nothing of a request. All must hear of an `up`. That an agent is leaving,
 * or that a label is shared, concerns only the partition that decides on its silence.
 */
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
  const homeOf = (agent: string): number => partitionOf(clusterKey(tenant, agent), partitions);
  const notes = shared.map((agent) => recordOf(homeOf(agent), { tenant, receivedAtMs, agent, agentNews: 'shared' }));
  if (sender?.agentNews === undefined) return notes;
  const served = new Set(groups.flatMap(({ key }) => (key.kind === 'series' ? key.partition : [])));
  const told =
    sender.agentNews === 'up' ? Array.from({ length: partitions }, (_, each) => each) : [homeOf(sender.agent)];
  for (const partition of told)
    if (!served.has(partition)) notes.push(recordOf(partition, { tenant, receivedAtMs, ...sender }));
  return notes;
}
