// The words for doubled senders.
import { shorten } from '@tandem/admin/text/words';
import type { Finding } from '@tandem/api/common';

import { type Copy, isPaired, isReplicaLike } from './copies.ts';
import { type Twins, valueOf } from './twins.ts';

type Advice = Pick<Finding, 'remedy' | 'paste'>;

/** @param hasPairs whether any sender of the tenant has the configured labels, which must then keep working */
export function twinsFinding(twins: Twins, hasPairs: boolean): Finding {
  const { copies, labels } = twins;
  const differences = labels.map((label) => {
    const values = copies.map((copy) => shorten(valueOf(copy, label) ?? 'missing'));
    return `${shorten(label)} (${values.join(', ')})`;
  });
  const differ = `They differ in the label${labels.length > 1 ? 's' : ''} ${differences.join(' and ')}.`;
  return failing(
    `${twoSenders(copies[0])} write the same series, and both copies are passed on. ${differ}`,
    adviceOn(twins, hasPairs),
  );
}

export function identicalFinding(copy: Copy): Finding {
  const { clusterLabel, replicaLabel, cluster } = copy.sender;
  const remedy = `Give each its own ${replicaLabel}, and the same ${clusterLabel} only if they are a pair. Check that their write_relabel_configs keep both labels. Put this into prometheus.yml:`;
  const problem = `${twoSenders(copy)} write series with identical labels, so their samples are mixed and not deduplicated.`;
  return failing(problem, { remedy, paste: externalLabels(copy, cluster) });
}

export function namesakesFinding([one, other]: readonly [Copy, Copy]): Finding {
  const label = Object.keys(one.commonLabels).find(
    (name) => (other.commonLabels[name] ?? one.commonLabels[name]) !== one.commonLabels[name],
  );
  const [ofOne = 'prod-eu', ofOther = 'prod-us'] =
    label === undefined ? [] : [one, other].map(({ labels }) => labels[label]);
  const difference =
    label === undefined
      ? 'scrape different targets'
      : `differ in the label ${shorten(label)} (${shorten(ofOne)}, ${shorten(ofOther)})`;
  const outcome =
    label === undefined
      ? 'the samples of one stop if its replica of the elected name does'
      : 'nobody is paged if one stops';
  const finding = failing(
    `Two pairs have the name ${shorten(one.sender.cluster ?? '')}, and ${difference}. They share one election, so ${outcome}.`,
    {
      remedy: 'Give each Kubernetes cluster a name of its own. Put this into the spec of each Prometheus resource:',
      paste: ['externalLabels:', `  cluster: ${scalar(ofOne)} # ${scalar(ofOther)} in the other one`].join('\n'),
    },
  );
  return label === undefined ? finding : { ...finding, health: 'warning' };
}

export function loopFinding({ sender }: Copy): Finding {
  return failing(`Tandem receives its own output, as the tenant ${shorten(sender.tenant)}.`, {
    remedy: 'A url in forward.targets leads back to Tandem. Point it at your store.',
  });
}

function failing(problem: string, advice: Advice): Finding {
  return { health: 'failing', problem, ...advice, link: '#/pairs' };
}

function twoSenders({ sender }: Copy): string {
  return `Two senders of the tenant ${shorten(sender.tenant)}`;
}

function adviceOn({ copies, labels }: Twins, hasPairs: boolean): Advice {
  const [one, other] = copies;
  const { clusterLabel, replicaLabel, extraReplicaLabels = [] } = one.sender;
  const label = labels.find(isReplicaLike) ?? labels[0] ?? '';
  const inPrometheus = (remedy: string, cluster: string | null): Advice => ({
    remedy: `${remedy} Put this into prometheus.yml:`,
    paste: externalLabels(one, cluster),
  });
  if (label === clusterLabel) {
    const isSwapped = one.sender.replica !== null && one.sender.replica === other.sender.replica;
    const swapped = isSwapped ? ' The values of the two labels may be swapped.' : '';
    return inPrometheus(
      `A pair needs the same ${clusterLabel} on both servers, and a different ${replicaLabel}.${swapped}`,
      null,
    );
  }
  if (isPaired(one.sender) && isPaired(other.sender) && one.sender.replica !== other.sender.replica) {
    return dropAdvice(labels, [replicaLabel, ...extraReplicaLabels]);
  }
  if (label === replicaLabel || copies.some((copy) => valueOf(copy, label) === undefined)) {
    const remedy = `Give both the external labels ${clusterLabel} and ${replicaLabel}, and check that their write_relabel_configs keep them.`;
    const named = label === replicaLabel && one.sender.cluster === null ? clusterLabelOf(one, labels) : undefined;
    if (named !== undefined) return settingsAdvice(one, { cluster_label: named }, []);
    return inPrometheus(remedy, one.sender.cluster ?? other.sender.cluster);
  }
  if (one.sender.cluster !== null && (hasPairs || extraReplicaLabels.length > 0)) {
    return settingsAdvice(one, { extra_replica_labels: [...new Set([...extraReplicaLabels, ...labels])] }, []);
  }
  const others = labels.filter((name) => name !== label);
  if (one.sender.cluster !== null) return settingsAdvice(one, { replica_label: label }, others);
  const named = clusterLabelOf(one, labels);
  if (named !== undefined) return settingsAdvice(one, { cluster_label: named, replica_label: label }, others);
  const { remedy, paste = '' } = settingsAdvice(one, { replica_label: label }, others);
  return { remedy: `Give both the same external label ${clusterLabel}. ${remedy}`, paste };
}

/** Returns a label that both senders have with one value, and whose name suggests that it names them. */
function clusterLabelOf({ senderLabels }: Copy, differing: readonly string[]): string | undefined {
  return [...senderLabels].find((name) => !differing.includes(name) && /cluster|^prometheus$|^monitor$/iu.test(name));
}

function settingsAdvice(
  { sender }: Copy,
  settings: Readonly<Record<string, string | readonly string[]>>,
  others: readonly string[],
): Advice {
  const lines = Object.entries(settings).map(
    ([key, value]) => `${key}: ${typeof value === 'string' ? scalar(value) : `[${value.map(scalar).join(', ')}]`}`,
  );
  const inDedup = sender.hasOwnLabels
    ? ['overrides:', `  - tenant: ${scalar(sender.tenant)}`, ...lines.map((line) => `    ${line}`)]
    : lines;
  const remove =
    others.length === 0 ? '' : `Remove the external label ${others.map(shorten).join(' and ')} from both. `;
  return {
    remedy: `${remove}If they are a pair, tell Tandem its labels. Put this into its configuration, and restart it:`,
    paste: ['dedup:', ...inDedup.map((line) => `  ${line}`)].join('\n'),
  };
}

function dropAdvice(labels: readonly string[], replicaLabels: readonly string[]): Advice {
  return {
    remedy: `The external labels of a pair may differ only in ${replicaLabels.join(' and ')}. Remove the other from both, list it in dedup.extra_replica_labels, or add this to their remote_write entry:`,
    paste: ['write_relabel_configs:', '  - action: labeldrop', `    regex: ${scalar(labels.join('|'))}`].join('\n'),
  };
}

function externalLabels({ sender }: Copy, cluster: string | null): string {
  return [
    'global:',
    '  external_labels:',
    `    ${scalar(sender.clusterLabel)}: ${scalar(cluster ?? 'my-pair')} # the same on both`,
    `    ${scalar(sender.replicaLabel)}: a # b on the other one`,
  ].join('\n');
}

/** Senders choose these texts, so they must not become YAML of their own. */
function scalar(text: string): string {
  if (/^[a-z_][\w-]*$/iu.test(text) && !/^(?:true|false|null)$/iu.test(text)) return text;
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(text).replaceAll(/[^ -~]/g, escape);
}
