import type { RoleOf } from '@tandem/prometheus/series';
import { type Group, type GroupKey, split, type Summary, targetRuns, unpairedSeries } from '@tandem/remote-write';

import type { Agent, AgentsByName, UnpairedName } from '../agents.ts';
import type { RecognisedGroup } from './operator-pairs.ts';
import type { IncomingRequest } from './request.ts';

/** Without `isByCluster`, each name of a request can cost a record in every partition. */
const MAX_SCATTERED = 64;

export function isUnpaired({ kind }: GroupKey): boolean {
  return kind === 'single' || kind === 'series';
}

/** A request that ingest has divided into groups. */
export interface DividedRequest {
  readonly summary: Summary;
  readonly groups: readonly RecognisedGroup[];
  /** The partitions that get unpaired series, and whether their cluster selects one. */
  readonly layout: { readonly partitions: number; readonly isByCluster: boolean };
}

/** A group, and the agent for which all its series count. */
export interface AgentGroup {
  readonly group: RecognisedGroup;
  readonly agent: Agent | undefined;
}

/** The series of a request that have no replica, by the value of their cluster label. */
export class UnpairedSeries {
  readonly names: readonly UnpairedName[];
  readonly #request: IncomingRequest;
  readonly #data: Uint8Array;
  readonly #divided: DividedRequest;
  #byName: ReadonlyMap<string, readonly Group[]> | undefined;

  constructor(request: IncomingRequest, data: Uint8Array, divided: DividedRequest, roleOf: RoleOf) {
    this.#request = request;
    this.#data = data;
    this.#divided = divided;
    this.names = this.#listNames(roleOf);
  }

  /**
   * Returns all groups of the request. Rules can hold an agent's alerts only if they know its series, so groups that
   * have those of several agents are divided further.
   */
  groupsWith(agents: AgentsByName): readonly AgentGroup[] {
    const { groups, layout } = this.#divided;
    const each = (agentOf: (name: string) => Agent | undefined): readonly AgentGroup[] =>
      groups.map((group) => ({ group, agent: isUnpaired(group.key) ? agentOf(nameOf(group)) : undefined }));
    if (layout.isByCluster) return each((name) => agents.get(name));
    const [first, ...others] = this.names.map(({ cluster }) => agents.get(cluster));
    if (others.every((agent) => agent === first)) return each(() => first);
    const scattered = this.names.length > MAX_SCATTERED ? undefined : this.#scatter(agents);
    if (scattered === undefined) return each(() => undefined);
    return [...each(() => undefined).filter(({ group }) => !isUnpaired(group.key) || group.isRecognised), ...scattered];
  }

  /** Makes a group for each name and partition, unless the request is too large to be divided again. */
  #scatter(agents: AgentsByName): readonly AgentGroup[] | undefined {
    const { protocol, labels } = this.#request;
    const scattered: AgentGroup[] = [];
    for (const named of [...this.#groupsByName().values()].flat()) {
      const result = split(protocol, named.body, { ...labels, ...this.#divided.layout });
      if (!result.ok) return undefined;
      for (const group of result.groups) scattered.push({ group, agent: agents.get(nameOf(named)) });
    }
    return scattered.length === 0 ? undefined : scattered;
  }

  #listNames(roleOf: RoleOf): readonly UnpairedName[] {
    const { protocol, labels, named } = this.#request;
    const { summary, groups } = this.#divided;
    const hasLabel = summary.identity.kind === 'mixed' || summary.identity.cluster !== undefined;
    if (!hasLabel || groups.every(({ key }) => !isUnpaired(key))) return [];
    const series = unpairedSeries(protocol, this.#data, labels, named);
    if (!series.ok) return [];
    return Array.from(series.byCluster, ([cluster, sent]): UnpairedName => {
      let keys: readonly number[] | undefined;
      const targets = (): readonly number[] => (keys ??= this.#targetsOf(cluster));
      return { ...sent, cluster, role: roleOf(cluster), isInUrl: named.cluster !== undefined, targets };
    });
  }

  #targetsOf(name: string): readonly number[] {
    const isOnly = this.names.length === 1;
    const groups = isOnly ? this.#divided.groups.filter(({ key }) => isUnpaired(key)) : this.#groupsByName().get(name);
    return (groups ?? []).flatMap(({ body }) => {
      const runs = targetRuns(this.#request.protocol, body, null);
      return runs.ok ? runs.keys : [];
    });
  }

  /** In a layout without `isByCluster`, this takes another pass over the request. */
  #groupsByName(): ReadonlyMap<string, readonly Group[]> {
    if (this.#byName !== undefined) return this.#byName;
    const { protocol, labels, named } = this.#request;
    const { groups, layout } = this.#divided;
    const result = layout.isByCluster
      ? { ok: true, groups }
      : split(protocol, this.#data, { ...labels, ...layout, named, isByCluster: true });
    const unpaired = result.ok ? result.groups.filter(({ key }) => isUnpaired(key)) : [];
    return (this.#byName = Map.groupBy(unpaired, nameOf));
  }
}

/** Returns the name of a group that was divided by cluster. */
function nameOf({ key }: Group): string {
  return key.kind === 'single' ? key.cluster : '';
}
