import type { RoleOf } from '@tandem/prometheus/series';
import { type Group, type GroupKey, type Summary, targetRuns, unpairedSeries } from '@tandem/remote-write';

import type { Agent, AgentsByName, UnpairedName } from '../agents.ts';
import type { RecognisedGroup } from './operator-pairs.ts';
import type { IncomingRequest } from './request.ts';

export function isUnpaired({ kind }: GroupKey): boolean {
  return kind === 'single' || kind === 'series';
}

/** A request that ingest has divided into groups. */
export interface DividedRequest {
  readonly summary: Summary;
  readonly groups: readonly RecognisedGroup[];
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

  /** Returns all groups of the request. Rules can hold an agent's alerts only if they know its series. */
  groupsWith(agents: AgentsByName): readonly AgentGroup[] {
    return this.#divided.groups.map((group) => ({
      group,
      agent: isUnpaired(group.key) ? agents.get(nameOf(group)) : undefined,
    }));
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

  #groupsByName(): ReadonlyMap<string, readonly Group[]> {
    const unpaired = (): readonly Group[] => this.#divided.groups.filter(({ key }) => isUnpaired(key));
    return (this.#byName ??= Map.groupBy(unpaired(), nameOf));
  }
}

function nameOf({ key }: Group): string {
  return key.kind === 'single' ? key.cluster : '';
}
