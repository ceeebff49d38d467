// A single agent's series may be in any partition, so each keeps a clock for it.
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { type AgentNote, clusterKey, encodeSamplesNote, HEADER, unpairedKey } from '@tandem/records';
import { type Group, type GroupKey, type Summary, unpairedSeries } from '@tandem/remote-write';

import type { AgentFindings } from '../agents.ts';
import type { IncomingRequest } from './request.ts';

interface SamplesTopic {
  readonly topic: string;
  readonly partitions: number;
}

const NO_AGENT: AgentFindings = { sender: undefined, shared: [], names: [] };
/** The rules of a new log begin this far back by themselves. Older samples must be announced to every partition. */
const BACKLOG_MS = 60_000;

export function isUnpaired({ kind }: GroupKey): boolean {
  return kind === 'single' || kind === 'series';
}

/** Finds out whether a request comes from a single agent. Ingest calls this once it has divided the series. */
export function findAgents(
  { protocol, tenant, labels, named, receivedAtMs, isFromPrometheus, agents }: IncomingRequest,
  data: Uint8Array,
  { identity }: Summary,
  groups: readonly Group[],
): AgentFindings {
  const hasLabel = identity.kind === 'mixed' || identity.cluster !== undefined;
  if (agents === undefined || !hasLabel || groups.every(({ key }) => !isUnpaired(key))) return NO_AGENT;
  const series = unpairedSeries(protocol, data, labels, named);
  return series.ok ? agents.find(tenant, series, receivedAtMs, isFromPrometheus) : NO_AGENT;
}

/**
 * Returns the notes for partitions that get nothing of a request. All must hear of an `up` and of a backlog. That an
 * agent is leaving, or that a label is shared, concerns only the partition that decides on its silence.
 */
export function agentNotes(
  { tenant, receivedAtMs }: IncomingRequest,
  { sender, shared }: AgentFindings,
  records: readonly OutgoingRecord[],
  samples: SamplesTopic,
): readonly OutgoingRecord[] {
  const notes = shared.map((agent) => noteToHome({ tenant, receivedAtMs, agent, agentNews: 'shared' }, samples));
  const isBacklog = (sender?.agentFromMs ?? Infinity) < receivedAtMs - BACKLOG_MS;
  if (sender === undefined || (sender.agentNews === undefined && !isBacklog)) return notes;
  const served = new Set(
    records.filter(({ headers = {} }) => HEADER.agent in headers).map(({ partition }) => partition),
  );
  const told =
    sender.agentNews === 'up' || isBacklog
      ? Array.from({ length: samples.partitions }, (_, each) => each)
      : [homeOf(tenant, sender.agent, samples)];
  for (const partition of told)
    if (!served.has(partition)) notes.push(noteTo(partition, { tenant, receivedAtMs, ...sender }, samples));
  return notes;
}

/** Returns a note for the partition that decides on the silence of its cluster. */
export function noteToHome(note: AgentNote, samples: SamplesTopic): OutgoingRecord {
  return noteTo(homeOf(note.tenant, note.agent, samples), note, samples);
}

function noteTo(partition: number, note: AgentNote, { topic }: SamplesTopic): OutgoingRecord {
  return { topic, partition, key: unpairedKey(note.tenant, partition), ...encodeSamplesNote(note) };
}

function homeOf(tenant: string, cluster: string, { partitions }: SamplesTopic): number {
  return partitionOf(clusterKey(tenant, cluster), partitions);
}
