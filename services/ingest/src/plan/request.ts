import { POD_LABEL, RESOURCE_LABEL, SITE_LABEL } from '@tandem/prometheus/series';
import {
  type Encoding,
  type Failure,
  hasSiteInName,
  type NamedPair,
  nameWithSite,
  type Protocol,
  recognisesOperator,
  scan,
  type ScanResult,
  type SeriesLimits,
  type Summary,
  type TargetSampler,
  type TenantLabels,
} from '@tandem/remote-write';

import type { Agents } from '../agents.ts';
import type { Guests } from '../guests.ts';
import type { KnownCounters } from '../known-counters.ts';
import { recognisedName } from './operator-pairs.ts';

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
  /** It holds only the future samples of the request that was received. */
  readonly isFuture?: boolean;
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

/** A summary whose identity has the whole name of the cluster. */
export interface RequestSummary extends Summary {
  /** It is set if all series are of one pair that has the Operator's labels in place of the tenant's. */
  readonly isRecognised?: boolean;
}

export type ScannedRequest = { readonly ok: true; readonly summary: RequestSummary } | Failure;

/**
 * Scans an uncompressed request, applying any cluster or replica from its URL to all series. Series are only validated
 * if `limits` is given. The Operator's labels take a second scan, if the first has come across them.
 */
export function scanRequest(request: IncomingRequest, data: Uint8Array, limits?: SeriesLimits): ScannedRequest {
  const { labels, named } = request;
  const hasSite = hasSiteInName(labels) && named.cluster === undefined;
  const watchedLabel = recognisesOperator(labels) ? POD_LABEL : undefined;
  const scanned = scanBy(request, hasSite ? SITE_LABEL : watchedLabel, data, limits);
  if (!scanned.ok || scanned.summary.hasWatchedLabel !== true) return scanned;
  return (hasSite ? withSite : withRecognised)(request, scanned.summary, data, limits);
}

/** Adds the label `cluster` to a name that has come from `prometheus`. */
function withSite(request: IncomingRequest, summary: Summary, data: Uint8Array, limits?: SeriesLimits): ScannedRequest {
  const sites = scan(request.protocol, data, { clusterLabel: SITE_LABEL, replicaLabel: NO_LABEL }, limits);
  if (!sites.ok) return sites;
  const { cluster: resource, replica } = summary.identity;
  const { cluster: site = '', kind: siteKind } = sites.summary.identity;
  const kind = resource !== undefined && siteKind === 'mixed' ? siteKind : summary.identity.kind;
  const cluster = resource === undefined ? undefined : nameWithSite({ site, resource });
  return { ok: true, summary: { ...summary, identity: { kind, cluster, replica } } };
}

/** Goes by the Operator's labels if no series has the tenant's replica label. */
function withRecognised(
  request: IncomingRequest,
  summary: Summary,
  data: Uint8Array,
  limits?: SeriesLimits,
): ScannedRequest {
  const { identity } = summary;
  if (identity.kind === 'mixed' || identity.replica !== undefined) return { ok: true, summary };
  const { protocol, named } = request;
  const clusterLabel = named.cluster === undefined ? RESOURCE_LABEL : NO_LABEL;
  const scanned = scan(protocol, data, { clusterLabel, replicaLabel: POD_LABEL }, limits);
  if (!scanned.ok) return scanned;
  const { kind, cluster: resource = '', replica } = scanned.summary.identity;
  if (kind === 'mixed' || replica === undefined)
    return { ok: true, summary: { ...summary, identity: { ...identity, kind } } };
  const cluster = named.cluster ?? recognisedName({ site: identity.cluster ?? '', resource }, replica);
  if (cluster === '') return { ok: true, summary };
  const { upLabels } = scanned.summary;
  return { ok: true, summary: { ...summary, identity: { kind, cluster, replica }, upLabels, isRecognised: true } };
}

function scanBy(
  { named: { cluster, replica }, labels, protocol, sampler }: IncomingRequest,
  watchedLabel: string | undefined,
  data: Uint8Array,
  limits?: SeriesLimits,
): ScanResult {
  const unnamed = {
    clusterLabel: cluster === undefined ? labels.clusterLabel : NO_LABEL,
    replicaLabel: replica === undefined ? labels.replicaLabel : NO_LABEL,
    watchedLabel,
  };
  const scanned = scan(protocol, data, unnamed, limits, sampler);
  if (cluster === undefined && replica === undefined) return scanned;
  if (!scanned.ok || scanned.summary.identity.kind === 'mixed') return scanned;
  const { identity } = scanned.summary;
  const named = { ...identity, cluster: cluster ?? identity.cluster, replica: replica ?? identity.replica };
  return { ok: true, summary: { ...scanned.summary, identity: named } };
}
