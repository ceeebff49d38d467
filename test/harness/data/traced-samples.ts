import type { Protocol } from '@tandem/remote-write';

import { decodeBody } from './decode-body.ts';
import { REPLICA_LABEL } from './samples.ts';

/** A sample of the synthetic load, which can be traced from its sender to the target. */
export interface TracedSample {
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
export function sampleKey({ series, replica, timestampMs }: TracedSample): string {
  return `${series}{${replica}}@${timestampMs}`;
}

/** Returns a body's samples in order. Throws if it is malformed. */
export function samplesOf(protocol: Protocol, body: Uint8Array): readonly TracedSample[] {
  return decodeBody(protocol, body).flatMap(({ labels, samples }) => {
    const series = seriesName(labels['cluster'], labels['series'] ?? labels['__name__'] ?? '');
    const replica = labels[REPLICA_LABEL] ?? '';
    return samples.map(({ timestampMs, value }) => ({ series, replica, timestampMs, value }));
  });
}
