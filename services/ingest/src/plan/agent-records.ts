// A single agent's series may be in any partition, so each keeps a clock for it.
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { compareText, type RoleOf } from '@tandem/prometheus/series';
import { type AgentNote, clusterKey, encodeSamplesNote, readHeader, unpairedKey } from '@tandem/records';
import { type Group, type GroupKey, type Summary, targetRuns, unpairedSeries } from '@tandem/remote-write';
import { entryOf } from '@tandem/runtime/maps';

import type { Agent, AgentsByName, UnpairedName } from '../agents.ts';
import type { IncomingRequest } from './request.ts';

interface SamplesTopic {
  readonly topic: string;
  readonly partitions: number;
}

/** The rules of a new log begin this far back by themselves. Older samples must be announced to every partition. */
const BACKLOG_MS = 60_000;
/** Each agent costs a note in every partition, and a relay's request may have thousands. */
const MAX_ANNOUNCED = 64;

export function isUnpaired({ kind }: GroupKey): boolean {
  return kind === 'single' || kind === 'series';
}

/** Lists the names of a request's unpaired series. Ingest calls this once it has divided the series. */
export function unpairedNames(
  { protocol, labels, named }: IncomingRequest,
  data: Uint8Array,
  { summary: { identity }, groups }: { readonly summary: Summary; readonly groups: readonly Group[] },
  roleOf: RoleOf,
): readonly UnpairedName[] {
  const hasLabel = identity.kind === 'mixed' || identity.cluster !== undefined;
  if (!hasLabel || groups.every(({ key }) => !isUnpaired(key))) return [];
  const series = unpairedSeries(protocol, data, labels, named);
  if (!series.ok) return [];
  const bodies = new Map<string, Uint8Array[]>();
  for (const { key, body } of groups) if (key.kind === 'single') entryOf(bodies, key.cluster, () => []).push(body);
  const targetsIn = (body: Uint8Array): readonly number[] => {
    const runs = targetRuns(protocol, body, null);
    return runs.ok ? runs.keys : [];
  };
  return Array.from(series.byCluster, ([cluster, sent]): UnpairedName => {
    let keys: readonly number[] | undefined;
    const targets = (): readonly number[] => (keys ??= (bodies.get(cluster) ?? []).flatMap(targetsIn));
    return { ...sent, cluster, role: roleOf(cluster), isInUrl: named.cluster !== undefined, targets };
  });
}

/** Returns the agent of a group's series. A group that is not keyed by its cluster may have any of the names. */
export function agentOfGroup(key: GroupKey, names: readonly UnpairedName[], agents: AgentsByName): Agent | undefined {
  if (key.kind === 'single') return agents.get(key.cluster);
  const [first, ...others] = names.map(({ cluster }) => agents.get(cluster));
  return others.every((agent) => agent === first) ? first : undefined;
}

export interface AgentNotes {
  readonly notes: readonly OutgoingRecord[];
  /** The number of agents of which only their own partition hears, because the request has too many. */
  readonly unannounced: number;
}

/**
 * Returns the notes for partitions that get nothing of an agent's request. All must hear of an `up` and of a backlog.
 * That an agent is leaving concerns only the partition that decides on its silence.
 */
export function agentNotes(
  { tenant, receivedAtMs }: IncomingRequest,
  agents: AgentsByName,
  records: readonly OutgoingRecord[],
  samples: SamplesTopic,
): AgentNotes {
  const concernsAll = ({ agentNews, agentFromMs = Infinity }: Agent): boolean =>
    agentNews === 'up' || agentFromMs < receivedAtMs - BACKLOG_MS;
  const withNews = [...new Set(agents.values())].filter((agent) => concernsAll(agent) || agent.agentNews !== undefined);
  if (withNews.length === 0) return { notes: [], unannounced: 0 };
  const wanted = withNews.filter(concernsAll).toSorted((a, b) => compareText(a.agent, b.agent));
  const announced = new Set(wanted.slice(0, MAX_ANNOUNCED));
  const served = new Set(records.map(({ partition, headers }) => `${partition} ${readHeader(headers, 'agent') ?? ''}`));
  const everywhere = Array.from({ length: samples.partitions }, (_, partition) => partition);
  const notes = withNews.flatMap((agent) => {
    const home = partitionOf(clusterKey(tenant, agent.agent), samples.partitions);
    return (announced.has(agent) ? everywhere : [home])
      .filter((partition) => !served.has(`${partition} ${agent.agent}`))
      .map((partition) => noteTo(partition, { tenant, receivedAtMs, ...agent }, samples));
  });
  return { notes, unannounced: wanted.length - announced.size };
}

function noteTo(partition: number, note: AgentNote, { topic }: SamplesTopic): OutgoingRecord {
  return { topic, partition, key: unpairedKey(note.tenant, partition), ...encodeSamplesNote(note) };
}
