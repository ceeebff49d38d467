// The Prometheus Operator gives the pairs of all Kubernetes clusters the same label `prometheus`, and people tell them
// apart by adding `cluster`. The name of such a pair therefore has both values.
import type { Label } from './label.ts';

/** The label with which people name a Kubernetes cluster. */
export const SITE_LABEL = 'cluster';
/** The Operator sets this to the namespace and name of the `Prometheus` resource. */
export const RESOURCE_LABEL = 'prometheus';
/** The Operator sets this to the name of the pod. */
export const POD_LABEL = 'prometheus_replica';

/** The values of {@link SITE_LABEL} and {@link RESOURCE_LABEL}. A missing label is empty. */
export interface NameParts {
  readonly site: string;
  readonly resource: string;
}

/** Plain names may have single slashes, as `aws/eu/prod` has, or be URLs. Neither is taken apart. */
const JOINED = /^(?<site>.*)(?<!:)\/\/(?<resource>[^/].*)$/su;

/** Returns `eu//monitoring/k8s`, or the only one of the two values that the pair has. */
export function operatorName(parts: NameParts): string {
  return parts.site === '' || parts.resource === '' ? parts.site + parts.resource : joined(parts);
}

function joined({ site, resource }: NameParts): string {
  return `${site}//${resource}`;
}

/** Returns nothing for a name that does not have both parts. */
export function partsOfName(name: string): NameParts | undefined {
  const { site, resource = '' } = JOINED.exec(name)?.groups ?? {};
  return site === undefined ? undefined : { site, resource };
}

export function partsOfSeries(labels: readonly Label[]): NameParts {
  return { site: valueIn(labels, SITE_LABEL), resource: valueIn(labels, RESOURCE_LABEL) };
}

/**
 * Returns the cluster that rules take a series or an alert to be of, or an empty name.
 *
 * Without its replica label, a series of the Operator's pair `eu//monitoring/k8s` looks like one of a plain pair `eu`.
 * Under the cluster label `cluster`, both are therefore of `eu`. A series that has only `prometheus` is then of
 * `//monitoring/k8s`, whose first slashes tell {@link labelsOfCluster} where the name came from.
 */
export function clusterOfSeries(labels: readonly Label[], clusterLabel: string): string {
  const own = valueIn(labels, clusterLabel);
  if (clusterLabel === RESOURCE_LABEL) return own === '' ? '' : operatorName(partsOfSeries(labels));
  if (own !== '' || clusterLabel !== SITE_LABEL) return own;
  const resource = valueIn(labels, RESOURCE_LABEL);
  return resource === '' ? '' : joined({ site: '', resource });
}

/** Returns the name of the single agent that ingest takes a series without a replica label to be from. */
export function agentOfSeries(labels: readonly Label[], clusterLabel: string): string {
  return clusterLabel === RESOURCE_LABEL ? clusterOfSeries(labels, clusterLabel) : valueIn(labels, clusterLabel);
}

/** Returns the name of the Operator's pair that a series may be from, or an empty name. */
export function pairOfSeries(labels: readonly Label[], clusterLabel: string): string {
  return namingLabels(clusterLabel).length > 1 ? clusterOfSeries(labels, RESOURCE_LABEL) : '';
}

/**
 * Returns the labels for which {@link clusterOfSeries} gives a name, sorted by their names. An empty value stands for a
 * label that the series must lack.
 */
export function labelsOfCluster(name: string, clusterLabel: string): readonly Label[] {
  if (clusterLabel === RESOURCE_LABEL && name !== '')
    return labelsOfParts(partsOfName(name) ?? { site: '', resource: name });
  if (clusterLabel === SITE_LABEL && (name === '' || name.startsWith('/'))) {
    const parts = name === '' ? { site: '', resource: '' } : partsOfName(name);
    if (parts?.site === '') return labelsOfParts(parts);
  }
  return [{ name: clusterLabel, value: name }];
}

function labelsOfParts({ site, resource }: NameParts): readonly Label[] {
  return [
    { name: SITE_LABEL, value: site },
    { name: RESOURCE_LABEL, value: resource },
  ];
}

/** Returns the names of the labels that {@link clusterOfSeries} reads. */
export function namingLabels(clusterLabel: string): readonly string[] {
  return clusterLabel === SITE_LABEL || clusterLabel === RESOURCE_LABEL ? [SITE_LABEL, RESOURCE_LABEL] : [clusterLabel];
}

/** Returns what {@link clusterOfSeries} gives for the series of an Operator's pair under the cluster label `cluster`. */
export function siteOfPair(name: string): string {
  return partsOfName(name)?.site ?? joined({ site: '', resource: name });
}

/** Returns what {@link clusterOfSeries} may give for a pair's series, or for results that have lost one of its labels. */
export function partialNamesOf(name: string): readonly string[] {
  const parts = partsOfName(name);
  if (parts === undefined) return name === '' ? [] : [siteOfPair(name)];
  return [parts.site, parts.resource, joined({ ...parts, site: '' })].filter((part) => part !== '');
}

function valueIn(labels: readonly Label[], name: string): string {
  for (const label of labels) if (label.name === name) return label.value;
  return '';
}
