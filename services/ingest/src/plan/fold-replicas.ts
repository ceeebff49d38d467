// The log and dedup know one replica label. A tenant's further ones are therefore folded into it on the way in.
import { compareText } from '@tandem/go/strings';
import type { Relabeling } from '@tandem/prometheus/relabel';
import { type Label, POD_LABEL } from '@tandem/prometheus/series';
import type { TenantLabels } from '@tandem/remote-write';

import { isRecognised } from './operator-pairs.ts';

/**
 * Turns `__replica__="a", site="x"` into `__replica__="a,site=x"`. The further labels keep their names in the value,
 * so two senders that have the same value in different labels stay two replicas. Labels are sorted by name.
 */
export function foldReplicas(labels: readonly Label[], names: TenantLabels): readonly Label[] {
  const { extraReplicaLabels = [] } = names;
  const extra = labels.filter(({ name }) => extraReplicaLabels.includes(name));
  if (extra.length === 0) return labels;
  const replicaLabel = isRecognised(labels, names) ? POD_LABEL : names.replicaLabel;
  const own = labels.filter(({ name }) => name === replicaLabel);
  const parts = [...own.map(({ value }) => value), ...extra.map(({ name, value }) => `${name}=${value}`)];
  const others = labels.filter((label) => !own.includes(label) && !extra.includes(label));
  return [...others, { name: replicaLabel, value: parts.join(',') }].sort((a, b) => compareText(a.name, b.name));
}

const NO_RULES: Relabeling = (labels) => labels;

/** A relabeling has to stay the same function, because what it does to each series is remembered by that. */
const RELABELINGS = new WeakMap<TenantLabels, WeakMap<Relabeling, Relabeling>>();

/** Returns a tenant's rules followed by the fold. A tenant with one replica label gets its rules, or nothing. */
export function withFold(rules: Relabeling | undefined, names: TenantLabels): Relabeling | undefined {
  if (names.extraReplicaLabels === undefined) return rules;
  const first = rules ?? NO_RULES;
  const byRules = RELABELINGS.get(names) ?? new WeakMap<Relabeling, Relabeling>();
  const both: Relabeling =
    byRules.get(first) ??
    ((labels) => {
      const kept = first(labels);
      return kept && foldReplicas(kept, names);
    });
  RELABELINGS.set(names, byRules.set(first, both));
  return both;
}
