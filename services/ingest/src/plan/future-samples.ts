// Separates the samples that are far ahead, because one of them would make all following samples of its series look late.
import { decodeSamplesHeaders, FUTURE_MS, readHeader } from '@tandem/records';
import { compress, decompress, rewrite } from '@tandem/remote-write';

import { type Refusal, toRefusal } from '../refusal.ts';
import { type FutureSender, type Plan, planRecords, type PlanSettings } from './records.ts';
import { type IncomingRequest, type RequestSummary, scanRequest } from './request.ts';

/** Returns the time after which a sample is refused or is a future sample, Unix ms. */
export function latestMsOf(receivedAtMs: number, { maxFutureMs }: Pick<PlanSettings, 'maxFutureMs'>): number {
  return receivedAtMs + (maxFutureMs ?? FUTURE_MS);
}

/**
 * Adds the records of a request's future samples to the plan of its other samples.
 *
 * @param whole the summary of the whole request, whose counts the sender is told
 */
export function withFutureSamples(
  onTime: Plan,
  request: IncomingRequest,
  whole: RequestSummary,
  settings: PlanSettings,
): Plan | Refusal {
  const latestMs = latestMsOf(request.receivedAtMs, settings);
  const series = { advance: (_high: number, _low: number, timestampMs: number): boolean => timestampMs > latestMs };
  const inflated = decompress(request.body, Infinity);
  if (!inflated.ok) return toRefusal(inflated);
  const rewritten = rewrite(request.protocol, inflated.data, { replicaLabel: null, series, onlyKept: true });
  if (!rewritten.ok) return toRefusal(rewritten);
  // These remember what they see of a sender, and must learn nothing from future samples.
  const { guests: _guests, agents: _agents, sampler: _sampler, ...plain } = request;
  const ahead = { ...plain, body: compress(rewritten.body), isFuture: true };
  const scanned = scanRequest(ahead, rewritten.body);
  if (!scanned.ok) return toRefusal(scanned);
  const future = planRecords(ahead, rewritten.body, scanned.summary, settings);
  if (!future.ok) return future;
  // The plan of the other samples has the request's metadata already.
  const records = future.records.filter(({ headers = {} }) => readHeader(headers, 'samples') !== 0);
  const { samples, histograms, exemplars } = whole;
  return {
    ...onTime,
    records: [...onTime.records, ...records],
    summary: { ...onTime.summary, samples, histograms, exemplars },
    futureSenders: sendersOf(future),
    untouched: false,
  };
}

function sendersOf({ records, names }: Plan): readonly FutureSender[] {
  const paired = records.flatMap(({ headers = {} }): FutureSender[] => {
    const decoded = decodeSamplesHeaders(headers);
    if (!decoded.ok || decoded.headers.pair === undefined) return [];
    const { pair, upSamples = 0 } = decoded.headers;
    return [{ ...pair, hasUp: upSamples > 0 }];
  });
  const clusters = new Set(paired.map(({ cluster }) => cluster));
  const unpaired = names.filter(({ cluster }) => !clusters.has(cluster));
  return [...paired, ...unpaired.map((name) => ({ ...name, replica: '' }))];
}
