import { decode, decompress, type Protocol } from '@tandem/remote-write';

export const REPLICA_LABEL = '__replica__';
const MAX_DECODED_BYTES = 64 * 1_048_576;

/** A sample of the synthetic load, which can be traced from its sender to the target. */
export interface Sample {
  /** `cluster/series`, or `-/series` without a cluster. */
  readonly series: string;
  /** Empty if there is no replica label. */
  readonly replica: string;
  readonly timestampMs: number;
  readonly value: number;
}

export interface Source {
  readonly pair?: { readonly cluster: string; readonly replica: string };
  /** Values of the label `series`. */
  readonly series: readonly string[];
}

/** For recorded series, `series` is the rule's name. */
export function seriesName(cluster: string | undefined, series: string): string {
  return `${cluster ?? '-'}/${series}`;
}

/** Returns a key that is unique among all sent samples. */
export function placeOf({ series, replica, timestampMs }: Sample): string {
  return `${series}{${replica}}@${timestampMs}`;
}

/** Returns a body's samples in order. Throws if it is malformed. */
export function samplesOf(protocol: Protocol, body: Uint8Array): readonly Sample[] {
  const inflated = decompress(body, MAX_DECODED_BYTES);
  if (!inflated.ok) throw new Error(inflated.problem.message);
  const decoded = decode(protocol, inflated.data);
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.flatMap(({ labels, samples }) => {
    const named = new Map(labels.map(({ name, value }) => [name, value]));
    const series = seriesName(named.get('cluster'), named.get('series') ?? named.get('__name__') ?? '');
    const replica = named.get(REPLICA_LABEL) ?? '';
    return samples.map(({ timestampMs, value }) => ({ series, replica, timestampMs, value }));
  });
}
