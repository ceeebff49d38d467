// Joins what the instances of ingest have sampled, because the two senders of a pair may reach different ones.
import { type Instance, seriesOf } from '@tandem/admin/status/instances';
import type { SampledSender, SampledSeries } from '@tandem/ingest';
import { z } from 'zod';

/** A series as one sender writes it. */
export interface Copy extends SampledSeries {
  readonly sender: Omit<SampledSender, 'series'>;
  /** The labels that may be external labels of its sender. */
  readonly senderLabels: ReadonlySet<string>;
  /** The labels with one value in the whole sample from its address, other than the replica's. */
  readonly commonLabels: Readonly<Record<string, string>>;
  /** Those labels and the hashes of that sample, if it has several targets and no other sample with it differs. */
  readonly sampledWith: string | undefined;
}

const REPORT = z.object({
  tenant: z.string(),
  cluster: z.string().nullable(),
  replica: z.string().nullable(),
  clusterLabel: z.string(),
  replicaLabel: z.string(),
  extraReplicaLabels: z.array(z.string()).optional(),
  hasOwnLabels: z.boolean(),
  isRelay: z.boolean(),
  reach: z.number(),
  ordinaryLabels: z.array(z.string()),
  series: z.array(
    z.object({
      hash: z.number(),
      labels: z.record(z.string(), z.string()),
      timesMs: z.array(z.number()).min(1),
      starts: z.array(z.number()),
    }),
  ),
}) satisfies z.ZodType<SampledSender>;

/** These tell series apart even if each has a request to itself. */
const NEVER_EXTERNAL = ['__name__', 'job', 'instance', 'le', 'quantile', 'module', 'target', 'metrics_path'];
/** Fewer scrape targets may differ by chance. */
const ENOUGH_TARGETS = 3;

export function copiesOf(instances: readonly Instance[]): readonly Copy[] {
  const copies = new Map<string, Copy>();
  for (const { labels } of seriesOf(instances, 'tandem_ingest_sampled_senders')) {
    for (const copy of parseCopies(labels['sender'] ?? '')) {
      const { tenant, cluster, replica, isRelay } = copy.sender;
      const key = JSON.stringify([tenant, cluster, replica, isRelay, copy.labels]);
      const known = copies.get(key);
      copies.set(key, known === undefined ? copy : joined(known, copy));
    }
  }
  return [...copies.values()];
}

/** A report that this version cannot read is passed over. The difference of versions has a finding of its own. */
function parseCopies(json: string): readonly Copy[] {
  let report: SampledSender;
  try {
    report = REPORT.parse(JSON.parse(json));
  } catch {
    return [];
  }
  const { series, ...sender } = report;
  const isExternal = (name: string): boolean =>
    (!isPaired(sender) && isReplicaLike(name)) ||
    (!NEVER_EXTERNAL.includes(name) &&
      !sender.ordinaryLabels.includes(name) &&
      series.every(({ labels }) => name in labels));
  const isCommon = ([name, value]: readonly [string, string]): boolean =>
    name !== sender.replicaLabel && isExternal(name) && series.every(({ labels }) => labels[name] === value);
  const commonLabels = Object.fromEntries(Object.entries(series[0]?.labels ?? {}).filter(isCommon));
  const hashes = series.map(({ hash }) => hash);
  const sampledWith = series.length >= ENOUGH_TARGETS ? JSON.stringify([commonLabels, hashes]) : undefined;
  return series.map((one) => ({
    ...one,
    sender,
    commonLabels,
    sampledWith,
    senderLabels: new Set(Object.keys(one.labels).filter(isExternal)),
  }));
}

function joined(one: Copy, other: Copy): Copy {
  return {
    ...one,
    sender: one.sender.reach <= other.sender.reach ? one.sender : other.sender,
    senderLabels: new Set([...one.senderLabels].filter((name) => other.senderLabels.has(name))),
    sampledWith: one.sampledWith === other.sampledWith ? one.sampledWith : undefined,
    timesMs: [...one.timesMs, ...other.timesMs].sort((a, b) => a - b),
    starts: [...one.starts, ...other.starts],
  };
}

export function isPaired({ cluster, replica }: Pick<SampledSender, 'cluster' | 'replica'>): boolean {
  return cluster !== null && replica !== null;
}

export function isReplicaLike(label: string): boolean {
  return /replica/iu.test(label);
}

export function isUp({ labels }: Copy): boolean {
  return labels['__name__'] === 'up';
}

/** Whether both were being sent at one time. A series that has taken the place of another was not. */
export function areConcurrent({ timesMs: one }: Copy, { timesMs: other }: Copy): boolean {
  const fromMs = Math.max(one[0] ?? 0, other[0] ?? 0);
  const untilMs = Math.min(one.at(-1) ?? 0, other.at(-1) ?? 0);
  return fromMs <= untilMs && one.length + other.length > 2;
}

/** Returns the copies of both lists that each sample would have if it had their series. */
export function comparable(one: readonly Copy[], other: readonly Copy[]): readonly [Copy[], Copy[]] {
  const reach = Math.min(...[...one, ...other].map(({ sender }) => sender.reach));
  const isReached = ({ hash }: Copy): boolean => hash <= reach;
  return [one.filter(isReached), other.filter(isReached)];
}
