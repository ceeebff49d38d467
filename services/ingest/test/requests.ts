import { decodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { compress, encode, type HaLabels, type Protocol, type SeriesInput } from '@tandem/remote-write';

import { ingestSection } from '../src/config.ts';
import type { Plan, PlanSettings } from '../src/plan/records.ts';

export const LABELS: HaLabels = { clusterLabel: 'cluster', replicaLabel: '__replica__' };

/** A sender without query parameters. */
export const SENDER = { tenant: 't', labels: LABELS, named: {} };

export const SETTINGS: PlanSettings = {
  topic: 'tandem.samples',
  heartbeatsTopic: 'tandem.heartbeats',
  spread: [],
  partitions: 4,
  labelsOf: () => LABELS,
  roleOf: () => 'open',
  firstSeriesDecides: false,
  tenantHeader: 'x-scope-orgid',
  defaultTenant: 'anonymous',
  maxBodyBytes: 1 << 20,
  maxInflightBytes: 1 << 28,
  maxDecodedBytes: 1 << 22,
  maxRecordBytes: 1 << 16,
  maxFutureMs: 600_000,
  otlp: ingestSection.parse({}).otlp,
  limits: {
    general: { maxSamples: 100_000, maxLabels: 128, maxNameBytes: 1024, maxValueBytes: 4096, samplesPerSecond: 0 },
    tenants: new Map(),
  },
};

export const T0 = 1_700_000_000_000;

export interface SeriesSpec {
  readonly name?: string;
  readonly cluster?: string;
  readonly replica?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly value?: number;
  readonly timestampMs?: number;
}

export function series(spec: SeriesSpec): SeriesInput {
  const labels: Record<string, string> = {
    __name__: spec.name ?? 'm',
    ...(spec.cluster === undefined ? {} : { cluster: spec.cluster }),
    ...(spec.replica === undefined ? {} : { __replica__: spec.replica }),
    ...spec.labels,
  };
  return {
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples: [{ value: spec.value ?? 1, timestampMs: spec.timestampMs ?? T0 }],
  };
}

export function body(specs: readonly SeriesSpec[], protocol: Protocol = 'v1'): Uint8Array {
  return compress(encode(protocol, specs.map(series)));
}

export function headersIn({ records }: Plan): readonly SamplesHeaders[] {
  return records.map(({ headers = {} }) => {
    const decoded = decodeSamplesHeaders(headers);
    if (!decoded.ok) throw new Error(decoded.problem);
    return decoded.headers;
  });
}
