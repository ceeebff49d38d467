import { type HaPair } from '@tandem/records';
import { inflate, scan, type IdentityLabels, type Summary } from '@tandem/remote-write';
import { type Logger } from '@tandem/runtime/telemetry';

import { type IncomingRequest } from './plan.ts';
import { type IngestSettings } from './settings.ts';

/** A tenant's requests are looked into at most so often, ms: each time costs as much as a request. */
const LOOK_INTERVAL_MS = 1000;
/** What was told of a tenant's senders is told again after this time, ms. */
const TOLD_INTERVAL_MS = 60_000;

/** What is needed to look into requests. */
export interface GeneralPairsOptions extends Pick<IngestSettings, 'maxDecodedBytes'> {
  readonly logger: Logger;
}

/**
 * Tells of senders that have the general labels of a pair where their tenant has labels of its own: their series are not
 * deduplicated. Costs nothing where a tenant has none, or sends them.
 */
export class GeneralPairs {
  readonly #options: GeneralPairsOptions;
  /** By tenant, of those with labels of their own: as many as the configuration lists. */
  readonly #nextMs = new Map<string, number>();

  constructor(options: GeneralPairsOptions) {
    this.#options = options;
  }

  /** Looks into a request that was planned, if it is time to. */
  look(request: IncomingRequest, summary: Summary): void {
    const { tenant, receivedAtMs } = request;
    const { general, clusterLabel, replicaLabel } = request.labels;
    if (general === undefined || !isOfNone(summary) || !this.#isDue(tenant, receivedAtMs)) return;
    const pair = pairBy(general, request, this.#options.maxDecodedBytes);
    if (pair === undefined) return;
    this.#nextMs.set(tenant, receivedAtMs + TOLD_INTERVAL_MS);
    this.#options.logger.warn({ tenant, ...pair, wanted: [clusterLabel, replicaLabel] }, ADVICE);
  }

  #isDue(tenant: string, nowMs: number): boolean {
    const nextMs = this.#nextMs.get(tenant) ?? -Infinity;
    // A clock that was set back must not silence it.
    if (nowMs < nextMs && nextMs - nowMs <= TOLD_INTERVAL_MS) return false;
    this.#nextMs.set(tenant, nowMs + LOOK_INTERVAL_MS);
    return true;
  }
}

/** Whether no series has either label of its tenant. */
function isOfNone({ series, identity: { kind, cluster, replica } }: Summary): boolean {
  return series > 0 && kind === 'uniform' && cluster === undefined && replica === undefined;
}

/** The pair that a request is of by other labels, if it is of one. */
function pairBy(
  labels: IdentityLabels,
  { protocol, body }: IncomingRequest,
  maxDecodedBytes: number,
): HaPair | undefined {
  const inflated = inflate(body, maxDecodedBytes, (data) => scan(protocol, data, labels));
  if (!inflated.ok || !inflated.value.ok) return undefined;
  const { kind, cluster, replica } = inflated.value.summary.identity;
  return kind === 'mixed' || cluster === undefined || replica === undefined ? undefined : { cluster, replica };
}

const ADVICE =
  'a sender has the general cluster and replica labels and not those of its tenant, its series are not deduplicated: change its external_labels, or the tenant in dedup.overrides';
