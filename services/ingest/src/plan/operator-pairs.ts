// Pairs with the labels of the Prometheus Operator are recognised beside those with the tenant's labels.
import { type Label, type NameParts, operatorName, POD_LABEL, RESOURCE_LABEL } from '@tandem/prometheus/series';
import {
  type Failure,
  type Group,
  type HaLabels,
  type Protocol,
  recognisesOperator,
  separateByLabel,
  split,
  type SplitOptions,
  type TenantLabels,
} from '@tandem/remote-write';

import { resourceOfShard } from './operator-shards.ts';

export const OPERATOR_LABELS: HaLabels = { clusterLabel: RESOURCE_LABEL, replicaLabel: POD_LABEL };

/** Whether a series goes by the Operator's labels in place of its tenant's. */
export function isRecognised(labels: readonly Pick<Label, 'name'>[], names: TenantLabels): boolean {
  const has = (wanted: string): boolean => labels.some(({ name }) => name === wanted);
  return has(POD_LABEL) && !has(names.replicaLabel) && recognisesOperator(names);
}

/** Names a recognised pair. Without `prometheus`, which a resource can turn off, `cluster` alone is the name. */
export function recognisedName({ site, resource }: NameParts, pod: string): string {
  if (site === '' && resource === '') return '';
  return operatorName({ site, resource: resourceOfShard(resource, pod) });
}

export interface RecognisedGroup extends Group {
  /** It is set if the group's series have the Operator's labels in place of the tenant's. */
  readonly isRecognised?: boolean;
}

export interface RecognisedSplit {
  readonly ok: true;
  readonly groups: readonly RecognisedGroup[];
  /** The series that have gone by the tenant's labels, as an uncompressed request. */
  readonly rest: Uint8Array;
}

/** Splits the series whose only replica label is `prometheus_replica` by the Operator's labels, and all others by those in `options`. */
export function splitWithRecognised(
  protocol: Protocol,
  data: Uint8Array,
  options: SplitOptions,
): RecognisedSplit | Failure {
  const separated = separateByLabel(protocol, data, POD_LABEL, options.replicaLabel);
  if (!separated.ok) return separated;
  const { labeled, rest } = separated;
  const others = split(protocol, rest, options);
  if (!others.ok) return others;
  const own = split(protocol, labeled, { ...options, ...OPERATOR_LABELS, nameOf: recognisedName });
  if (!own.ok) return own;
  const recognised = own.groups.map(({ key, body, summary }) => ({ key, body, summary, isRecognised: true }));
  return { ok: true, groups: [...others.groups, ...recognised], rest };
}
