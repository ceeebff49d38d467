import type { DedupedHeaders } from '@tandem/records';

import type { TracedSample } from '../../data/traced-samples.ts';
import type { Delivery } from '../../servers/flaky-receiver.ts';
import type { Findings } from '../findings.ts';
import type { BodyRecord } from './contents.ts';

interface DeliverySummary {
  /** The number of requests that had a sample which had arrived before. */
  readonly repeats: number;
}

/**
 * Checks that every sample of `deduped` arrived intact, and first arrived only after all earlier samples of its series
 * in its partition. Requests may merge and divide records in any way.
 */
export function auditDelivery(
  deliveries: readonly Delivery[],
  deduped: readonly BodyRecord<DedupedHeaders>[],
  findings: Findings,
): DeliverySummary {
  const predecessors = predecessorsOf(deduped);
  const arrived = new Set<string>();
  let repeats = 0;
  for (const { samples } of deliveries) {
    const texts = samples.map(textOf);
    if (texts.some((text) => arrived.has(text))) repeats++;
    for (const text of texts) {
      const previous = predecessors.get(text);
      if (!predecessors.has(text)) findings.add('delivery differs from deduped', text);
      else if (previous !== undefined && !arrived.has(previous)) findings.add('delivered out of order', text);
      arrived.add(text);
    }
  }
  for (const text of predecessors.keys()) if (!arrived.has(text)) findings.add('never delivered', text);
  return { repeats };
}

/**
 * Finds the request that repeats the samples of the most earlier requests, and returns their number. While its commits
 * fail, forward may send a request again in parts, and then whole. This counts as a repeat of one request.
 */
export function mostRequestsRepeated(deliveries: readonly Delivery[]): number {
  const requestsWith = new Map<string, ReadonlySet<string>[]>();
  let most = 0;
  for (const { samples } of deliveries) {
    const request = new Set(samples.map(textOf));
    const earlier = new Set([...request].flatMap((text) => requestsWith.get(text) ?? []));
    most = Math.max(most, countNeeded(request, [...earlier]));
    for (const text of request) requestsWith.set(text, [...(requestsWith.get(text) ?? []), request]);
  }
  return most;
}

/** Takes the earlier request that shares most with this one, until no sample is left that any of them had. */
function countNeeded(request: ReadonlySet<string>, earlier: readonly ReadonlySet<string>[]): number {
  const [shared] = earlier.map((other) => request.intersection(other)).toSorted((a, b) => b.size - a.size);
  return shared === undefined || shared.size === 0 ? 0 : 1 + countNeeded(request.difference(shared), earlier);
}

/** Maps each sample to the one before it in its series and partition. */
function predecessorsOf(deduped: readonly BodyRecord<DedupedHeaders>[]): ReadonlyMap<string, string | undefined> {
  const predecessors = new Map<string, string | undefined>();
  const latest = new Map<string, string>();
  for (const { partition, samples } of deduped) {
    for (const sample of samples) {
      const text = textOf(sample);
      const series = `${partition} ${sample.series}`;
      if (!predecessors.has(text)) predecessors.set(text, latest.get(series));
      latest.set(series, text);
    }
  }
  return predecessors;
}

function textOf({ series, replica, timestampMs, value }: TracedSample): string {
  return `${series}${replica}@${timestampMs}=${value}`;
}
