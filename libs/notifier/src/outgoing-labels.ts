import type { Relabeling } from '@tandem/prometheus/relabel';
import { fingerprintOf, type Label, toHex } from '@tandem/prometheus/series';
import { labelsOf, sortedByName } from '@tandem/promql';

import type { NotifierSettings } from './settings.ts';

/** Labels are an alert's identity, so a tenant's series must not be able to claim those of another tenant. */
export function withTenant(
  labels: readonly Label[],
  tenant: string,
  { tenantLabel, unlabelledTenant }: Pick<NotifierSettings, 'tenantLabel' | 'unlabelledTenant'>,
): readonly Label[] {
  const others = labels.filter(({ name }) => name !== tenantLabel);
  if (tenant === unlabelledTenant && others.length === labels.length) return labels;
  return [...others, { name: tenantLabel, value: tenant }];
}

/** Adds the tenant and the external labels, and relabels the result. Returns `undefined` if the alert is dropped. */
export function outgoingLabels(
  { labels, tenant }: { readonly labels: readonly Label[]; readonly tenant: string },
  settings: Pick<NotifierSettings, 'alerting' | 'tenantLabel' | 'unlabelledTenant'>,
  relabeling: Relabeling | undefined,
): readonly Label[] | undefined {
  const all = new Map(Object.entries(settings.alerting.external_labels));
  for (const { name, value } of withTenant(labels, tenant, settings)) if (value !== '') all.set(name, value);
  const sorted = sortedByName(labelsOf(all).filter(({ value }) => value !== ''));
  return relabeling === undefined ? sorted : relabeling(sorted);
}

/** Names an alert in a link, which must be short and must not show the labels that relabeling drops. */
export function alertIdOf(labels: readonly Label[]): string {
  return toHex(fingerprintOf(labels));
}

export function recordOf(labels: readonly Label[]): Readonly<Record<string, string>> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
