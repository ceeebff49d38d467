import type { Relabeling } from '@tandem/prometheus/relabel';
import {
  compress,
  type DroppedSeries,
  inflateSnappy,
  Relabeler,
  type SeriesLimits,
  type Summary,
  toCanonical,
} from '@tandem/remote-write';

import { type TenantLimits, tooManyEntries } from '../limits.ts';
import { type Refusal, toRefusal } from '../refusal.ts';
import { type IncomingRequest, scanRequest } from './request.ts';

/** A request after `ingest.relabel_configs` and the fold of its replica labels. */
export interface RelabeledRequest {
  readonly ok: true;
  /** Snappy block. */
  readonly body: Uint8Array;
  /** What the sender sent. */
  readonly received: Summary;
  /** The samples and histograms of the series that the rules dropped. */
  readonly droppedSamples: number;
  /** The series that were dropped before the rules, because they are invalid. */
  readonly invalid: readonly DroppedSeries[];
}

/** A rule may remove the labels that exceed a limit, so it sees series that are this many times as large. */
const LEEWAY = 16;

/** Each remembers what its rules do to the series, until a reload replaces them. */
const RELABELERS = new WeakMap<Relabeling, Relabeler>();

export function relabelRequest(
  request: IncomingRequest,
  relabeling: Relabeling,
  limits: TenantLimits,
  maxDecodedBytes: number,
): RelabeledRequest | Refusal {
  const relabeler = RELABELERS.getOrInsertComputed(relabeling, () => new Relabeler(relabeling));
  const inflated = inflateSnappy(request.body, maxDecodedBytes, (data): RelabeledRequest | Refusal => {
    const scanned = scanRequest(request, data, widened(limits));
    if (!scanned.ok) return toRefusal(scanned);
    const { summary: received } = scanned;
    const tooMany = tooManyEntries(received, limits);
    if (tooMany !== undefined) return tooMany;
    const canonical = received.suspectSeries === 0 ? undefined : toCanonical(request.protocol, data, widened(limits));
    if (canonical?.ok === false) return toRefusal(canonical);
    const relabeled = relabeler.relabel(request.protocol, canonical?.body ?? data);
    if (!relabeled.ok) return toRefusal(relabeled);
    const changed = relabeled.body ?? canonical?.body;
    const body = changed === undefined ? request.body : compress(changed);
    return { ok: true, body, received, droppedSamples: relabeled.droppedSamples, invalid: canonical?.dropped ?? [] };
  });
  return inflated.ok ? inflated.value : toRefusal(inflated);
}

export function widened({ maxLabels, maxNameBytes, maxValueBytes, ...others }: SeriesLimits): SeriesLimits {
  const widen = (limit: number): number => Math.min(LEEWAY * limit, 2 ** 30);
  return {
    ...others,
    maxLabels: widen(maxLabels),
    maxNameBytes: widen(maxNameBytes),
    maxValueBytes: widen(maxValueBytes),
  };
}
