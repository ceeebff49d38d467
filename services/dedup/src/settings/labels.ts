import { POD_LABEL, RESOURCE_LABEL, SITE_LABEL } from '@tandem/prometheus/series';
import { type HaLabels, recognisesOperator, type TenantLabels } from '@tandem/remote-write';
import type { z } from 'zod';

type LabelNames = Readonly<Record<'cluster_label' | 'replica_label', string>>;

export const DEFAULT_LABELS: LabelNames = { cluster_label: 'cluster', replica_label: '__replica__' };

/** The external labels that a kind of sender sets by itself. */
const PRESETS = {
  'prometheus-operator': { cluster_label: RESOURCE_LABEL, replica_label: POD_LABEL },
} as const satisfies Record<string, LabelNames>;

/** The keys for label names, in the section or in one of its overrides. */
interface OwnLabels {
  readonly labels?: keyof typeof PRESETS | undefined;
  readonly cluster_label?: string | undefined;
  readonly replica_label?: string | undefined;
  readonly extra_replica_labels?: readonly string[] | undefined;
}

/** Returns the label names that `labels` stands for, if it is set. */
export function presetOf({ labels }: OwnLabels): LabelNames | undefined {
  return labels === undefined ? undefined : PRESETS[labels];
}

export function labelNamesOf(written: OwnLabels): LabelNames {
  const { cluster_label, replica_label } = presetOf(written) ?? DEFAULT_LABELS;
  return {
    cluster_label: written.cluster_label ?? cluster_label,
    replica_label: written.replica_label ?? replica_label,
  };
}

/** Refuses a label name that contradicts `labels`, because neither can be assumed to be the intended one. */
export function refuseConflicts(written: OwnLabels, context: z.RefinementCtx): void {
  for (const key of ['cluster_label', 'replica_label'] as const) {
    const implied = presetOf(written)?.[key];
    if (implied === undefined || (written[key] ?? implied) === implied) continue;
    const message = `conflicts with "labels: ${written.labels ?? ''}", which sets it to ${implied}: remove this key, or remove labels and set both cluster_label and replica_label`;
    context.addIssue({ code: 'custom', path: [key], message });
  }
}

interface LabelConfig extends LabelNames {
  readonly extra_replica_labels: readonly string[];
  readonly overrides: readonly (OwnLabels & { readonly tenant: string })[];
}

/** Returns a tenant's label names, or the general names if no tenant is given. */
export type LabelsOf = (tenant?: string) => TenantLabels;

export function labelsOfTenants(config: LabelConfig): LabelsOf {
  const general = labelsWith(config, {});
  const tenants = new Map<string | undefined, TenantLabels>(
    labelOverrides(config).map((own) => [own.tenant, { ...labelsWith(config, own), defaults: general }]),
  );
  return (tenant) => tenants.get(tenant) ?? general;
}

/** Either label names a pair of the Prometheus Operator that ingest recognises by itself. */
const RECOGNISED: readonly HaLabels[] = [
  { clusterLabel: RESOURCE_LABEL, replicaLabel: POD_LABEL },
  { clusterLabel: SITE_LABEL, replicaLabel: POD_LABEL },
];

/** Returns each replica label that only some tenants or senders use, with the cluster label that goes with it. */
export function replicaLabelsOfTenants(config: LabelConfig): readonly HaLabels[] {
  const general = [config.replica_label, ...config.extra_replica_labels];
  const ofTenants = labelOverrides(config).flatMap((own) => {
    const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = labelsWith(config, own);
    const names = [replicaLabel, ...extraReplicaLabels].filter((name) => !general.includes(name));
    return names.map((name) => ({ clusterLabel, replicaLabel: name }));
  });
  const isRecognising = [{}, ...labelOverrides(config)].some((own) => recognisesOperator(labelsWith(config, own)));
  return isRecognising && !general.includes(POD_LABEL) ? [...ofTenants, ...RECOGNISED] : ofTenants;
}

function labelOverrides({ overrides }: LabelConfig): LabelConfig['overrides'] {
  return overrides.filter((own) => (own.cluster_label ?? own.replica_label ?? own.extra_replica_labels) !== undefined);
}

function labelsWith(config: LabelConfig, own: OwnLabels): TenantLabels {
  const clusterLabel = own.cluster_label ?? config.cluster_label;
  const replicaLabel = own.replica_label ?? config.replica_label;
  // A tenant's own replica label may be among those that it inherits.
  const extra = (own.extra_replica_labels ?? config.extra_replica_labels).filter((name) => name !== replicaLabel);
  return { clusterLabel, replicaLabel, ...(extra.length === 0 ? {} : { extraReplicaLabels: extra }) };
}

interface LabelProblem {
  /** The path within the `dedup` section. */
  readonly path: readonly (string | number)[];
  readonly message: string;
}

export function labelProblems(config: LabelConfig): readonly LabelProblem[] {
  const general = problemOf(config, config, []);
  if (general.length > 0) return general;
  return config.overrides.flatMap((own, index) => problemOf(config, own, ['overrides', index]));
}

function problemOf(config: LabelConfig, own: OwnLabels, path: LabelProblem['path']): readonly LabelProblem[] {
  const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = labelsWith(config, own);
  const at = (key: keyof OwnLabels, message: string): readonly LabelProblem[] => [{ path: [...path, key], message }];
  const both = 'one label cannot name both';
  if (clusterLabel === replicaLabel) {
    const key = own.replica_label === undefined ? 'cluster_label' : 'replica_label';
    return at(key, `must not be the cluster label: ${both}`);
  }
  if (own.extra_replica_labels?.includes(replicaLabel) === true) {
    return at('extra_replica_labels', `must not have ${replicaLabel}, which is the replica_label already`);
  }
  if (!extraReplicaLabels.includes(clusterLabel)) return [];
  return own.extra_replica_labels === undefined
    ? at('cluster_label', `must not be one of dedup.extra_replica_labels: ${both}`)
    : at('extra_replica_labels', `must not have the cluster label ${clusterLabel}: ${both}`);
}
