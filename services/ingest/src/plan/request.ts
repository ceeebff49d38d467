import {
  type Encoding,
  type NamedPair,
  type Protocol,
  scan,
  type ScanResult,
  type SeriesLimits,
  type TargetSampler,
  type TenantLabels,
} from '@tandem/remote-write';

import type { Agents } from '../agents.ts';
import type { Guests } from '../guests.ts';
import type { KnownCounters } from '../known-counters.ts';

/** A request with valid headers. */
export interface IncomingRequest {
  readonly protocol: Protocol;
  readonly tenant: string;
  readonly labels: TenantLabels;
  /** Cluster and replica from the URL, if given. */
  readonly named: NamedPair;
  /** Snappy block, as received. */
  readonly body: Uint8Array;
  /** Unix ms. */
  readonly receivedAtMs: number;
  /** It is one of the first requests after a start or a failed append. */
  readonly isResuming?: boolean;
  /** How its records are stored. The default is `snappy`. */
  readonly encoding?: Encoding | undefined;
  /** Chooses the `up` series that the summary lists. */
  readonly sampler?: TargetSampler;
  /** Sees the uncompressed body, which it must not keep. */
  readonly onInflated?: (data: Uint8Array) => void;
  /** Lists the counters of a 1.0 body. */
  readonly counters?: Pick<KnownCounters, 'headerOf'>;
  /** Without it, no part counts as a guest. */
  readonly guests?: Pick<Guests, 'among'>;
  /** Without it, no record names a single agent. */
  readonly agents?: Pick<Agents, 'find'>;
}

/** A label that no series has. */
const NO_LABEL = '\u0000';

/**
 * Reads the pair from a URL such as `/api/v1/write?cluster=prod&replica=a`. It overrides the HA labels, which leaves
 * scraped series free to use `cluster` for something else.
 */
export function parseNamedPair(query: URLSearchParams): NamedPair {
  const cluster = query.get('cluster') ?? '';
  const replica = query.get('replica') ?? '';
  return { ...(cluster === '' ? {} : { cluster }), ...(replica === '' ? {} : { replica }) };
}

/**
 * Scans an uncompressed request, applying any cluster or replica from its URL to all series. Series are only validated
 * if `limits` is given.
 */
export function scanRequest(
  { named: { cluster, replica }, labels, protocol, sampler }: IncomingRequest,
  data: Uint8Array,
  limits?: SeriesLimits,
): ScanResult {
  if (cluster === undefined && replica === undefined) return scan(protocol, data, labels, limits, sampler);
  const unnamed = {
    clusterLabel: cluster === undefined ? labels.clusterLabel : NO_LABEL,
    replicaLabel: replica === undefined ? labels.replicaLabel : NO_LABEL,
  };
  const scanned = scan(protocol, data, unnamed, limits, sampler);
  if (!scanned.ok || scanned.summary.identity.kind === 'mixed') return scanned;
  const { identity } = scanned.summary;
  const named = { ...identity, cluster: cluster ?? identity.cluster, replica: replica ?? identity.replica };
  return { ok: true, summary: { ...scanned.summary, identity: named } };
}
