import { partsOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import {
  hasSiteInName,
  type Identity,
  nameWithSite,
  type SampledTarget,
  type TargetSampler,
} from '@tandem/remote-write';
import type { HttpRequest } from '@tandem/runtime/server';

import type { IngestMetrics } from '../metrics.ts';
import { isRecognised, OPERATOR_LABELS, recognisedName } from '../plan/operator-pairs.ts';
import type { IncomingRequest, RequestSummary } from '../plan/request.ts';
import { decodeSeries, type Series, valueOf } from './decode-series.ts';
import type { SampledSender } from './sampled-sender.ts';
import { HIGHEST_HASH, SeriesSample } from './series-sample.ts';

/** Where a request comes from. */
export interface Origin extends Pick<IncomingRequest, 'tenant' | 'labels' | 'named'> {
  readonly address: string;
  readonly isRelay: boolean;
  readonly isRetry: boolean;
}

export function originOf(
  { remoteAddress, headers }: Pick<HttpRequest, 'remoteAddress' | 'headers'>,
  tenant: string,
  labels: Origin['labels'],
  named: Origin['named'],
): Origin {
  const address = clientIn(headers['x-forwarded-for']) ?? remoteAddress;
  const isRelay = headers['user-agent']?.startsWith('tandem/') === true;
  return { tenant, labels, named, address, isRelay, isRetry: headers['retry-attempt'] !== undefined };
}

const FIRST_HOP =
  /^(?:\[(?<bracketed>[\da-f:.]{2,45})\]|(?<v4>(?:\d{1,3}\.){3}\d{1,3})|(?<v6>[\da-f:.]{2,45})(?=[ ,]|$))/iu;

/**
 * Returns the client's address that a proxy has passed on, without the port that some add. It only tells senders apart
 * for advice, so it need not be trusted.
 */
function clientIn(forwardedFor: string | readonly string[] | undefined): string | undefined {
  const hop = typeof forwardedFor === 'string' ? FIRST_HOP.exec(forwardedFor)?.groups : undefined;
  return hop?.['bracketed'] ?? hop?.['v4'] ?? hop?.['v6'];
}

type Names = Omit<Identity, 'kind'> & Pick<RequestSummary, 'isRecognised'>;

interface SamplingState {
  readonly about: Omit<SampledSender, 'reach' | 'ordinaryLabels' | 'series'>;
  sample: SeriesSample;
  /** Until a sender has sent `up`, any of its series are sampled. */
  hasTargets: boolean;
  readonly sinceMs: number;
  decodedAtMs: number;
}

/** Senders without both labels cannot be told apart behind a proxy, so their sample is larger. */
const PAIRED_SAMPLE = 4;
const UNPAIRED_SAMPLE = 12;
const MAX_SENDERS = 512;
/** A report has no room for more. */
const MAX_REPORTED = 64;
const MAX_NAME_LENGTH = 256;

/** Whole requests are decoded at this rate, whatever the load. It takes about a thousandth of a core. */
const DECODED_SERIES_PER_SECOND = 250;
const MAX_SAVED_SERIES = 5000;
/** The start times of a sender's targets are looked for in its first minute, and then this often. */
const STARTS_EVERY_MS = 60_000;

/**
 * Samples a few `up` series of each sender for the instance's report, in which `doctor` and the console look for
 * doubled senders. The scan of a request stops at `up` anyway, so this costs one hash for each target.
 */
export class SenderSamples {
  readonly #senders = new Map<string, SamplingState>();
  #savedSeries = MAX_SAVED_SERIES;
  #savedAtMs = 0;

  samplerOf(origin: Origin): TargetSampler {
    return (names) => {
      const sender = this.#senders.get(idOf(origin, names));
      if (sender === undefined) return this.#senders.size < MAX_SENDERS ? HIGHEST_HASH : -1;
      return sender.hasTargets ? sender.sample.reach : HIGHEST_HASH;
    };
  }

  /** Takes a request that the log has acknowledged. */
  observe(origin: Origin, request: IncomingRequest, summary: RequestSummary): void {
    const { sampledTargets, identity, upSamples, series } = summary;
    const nowMs = request.receivedAtMs;
    if (sampledTargets !== undefined) this.#addTargets(origin, sampledTargets, nowMs);
    if (series === 0 || identity.kind === 'mixed') return;
    const sender = this.#senderOf(origin, { ...identity, isRecognised: summary.isRecognised === true }, nowMs);
    if (sender === undefined) return;
    const isDue = nowMs - sender.sinceMs < STARTS_EVERY_MS || Math.abs(nowMs - sender.decodedAtMs) >= STARTS_EVERY_MS;
    const isWanted = sender.hasTargets ? sampledTargets !== undefined && isDue : upSamples === 0;
    if (!isWanted) return;
    if (!this.#spend(series, nowMs)) {
      // Timestamps with holes could look like those of two senders.
      if (!sender.hasTargets && !sender.sample.isEmpty) sender.sample = emptySample(sender.about);
      return;
    }
    sender.decodedAtMs = nowMs;
    const decoded = decodeSeries(request);
    if (sender.hasTargets) noteStarts(sender.sample, decoded);
    else sender.sample.add(decoded.map(withHash), nowMs, origin.isRetry);
  }

  /** Senders without both labels come first, and then the newest, because mistakes come with changes. */
  collect(gauge: IngestMetrics['sampledSenders'], nowMs: number): void {
    for (const [id, { sample }] of this.#senders) {
      sample.expire(nowMs);
      if (sample.isEmpty) this.#senders.delete(id);
    }
    const newestFirst = [...this.#senders.values()].reverse();
    const reported = newestFirst.sort((a, b) => Number(isPaired(a.about)) - Number(isPaired(b.about)));
    gauge.reset();
    for (const [rank, { about, sample }] of reported.slice(0, MAX_REPORTED).entries()) {
      const sender: SampledSender = { ...about, ...sample.report() };
      // Two addresses can have sent the very same, and both have to be reported.
      gauge.set({ sender: JSON.stringify({ ...sender, rank }) }, MAX_REPORTED - rank);
    }
  }

  #addTargets(origin: Origin, targets: readonly SampledTarget[], nowMs: number): void {
    const bySender = new Map<SamplingState, SampledTarget[]>();
    for (const target of targets) {
      const sender = this.#senderOf(origin, namesOf(target, origin.labels), nowMs);
      if (sender !== undefined) bySender.set(sender, [...(bySender.get(sender) ?? []), target]);
    }
    for (const [sender, own] of bySender) {
      if (!sender.hasTargets) sender.sample = emptySample(sender.about);
      sender.hasTargets = true;
      sender.sample.add(own, nowMs, origin.isRetry);
    }
  }

  #senderOf(origin: Origin, names: Names, nowMs: number): SamplingState | undefined {
    const id = idOf(origin, names);
    const known = this.#senders.get(id);
    if (known !== undefined || this.#senders.size >= MAX_SENDERS) return known;
    const { tenant, named, isRelay, labels } = origin;
    const { extraReplicaLabels, defaults } = labels;
    const { clusterLabel, replicaLabel } = names.isRecognised === true ? OPERATOR_LABELS : labels;
    const cluster = named.cluster ?? names.cluster ?? null;
    const replica = named.replica ?? names.replica ?? null;
    if (Math.max(cluster?.length ?? 0, replica?.length ?? 0) > MAX_NAME_LENGTH) return undefined;
    const hasOwnLabels = defaults !== undefined;
    const about = { tenant, cluster, replica, clusterLabel, replicaLabel, extraReplicaLabels, hasOwnLabels, isRelay };
    const sender = { about, sample: emptySample(about), hasTargets: false, sinceMs: nowMs, decodedAtMs: 0 };
    this.#senders.set(id, sender);
    return sender;
  }

  #spend(series: number, nowMs: number): boolean {
    const earned = (Math.max(0, nowMs - this.#savedAtMs) / 1000) * DECODED_SERIES_PER_SECOND;
    this.#savedSeries = Math.min(MAX_SAVED_SERIES, this.#savedSeries + earned);
    this.#savedAtMs = nowMs;
    if (series > this.#savedSeries) return false;
    this.#savedSeries -= series;
    return true;
  }
}

/** Returns the names by which dedup knows the sender of a series. */
function namesOf(series: Series, labels: Origin['labels']): Names {
  if (isRecognised(series.labels, labels)) {
    const replica = valueOf(series, POD_LABEL);
    const cluster = recognisedName(partsOfSeries(series.labels), replica ?? '');
    if (cluster !== '') return { cluster, replica, isRecognised: true };
  }
  const own = valueOf(series, labels.clusterLabel);
  const cluster = own !== undefined && hasSiteInName(labels) ? nameWithSite(partsOfSeries(series.labels)) : own;
  return { cluster, replica: valueOf(series, labels.replicaLabel) };
}

/** The label names are part of it, because a reload can change them. */
function idOf({ tenant, address, isRelay, labels, named }: Origin, { cluster = '', replica = '' }: Names): string {
  const names = `${labels.clusterLabel}\n${named.cluster ?? cluster}\n${labels.replicaLabel}\n${named.replica ?? replica}`;
  return `${tenant}\n${address}\n${isRelay}\n${names}\n${labels.extraReplicaLabels?.join() ?? ''}`;
}

function isPaired({ cluster, replica }: SamplingState['about']): boolean {
  return cluster !== null && replica !== null;
}

function emptySample(about: SamplingState['about']): SeriesSample {
  return new SeriesSample(isPaired(about) ? PAIRED_SAMPLE : UNPAIRED_SAMPLE);
}

function noteStarts(sample: SeriesSample, all: readonly Series[]): void {
  for (const series of all) {
    const seconds = series.samples.at(-1)?.value ?? NaN;
    if (valueOf(series, '__name__') !== 'process_start_time_seconds' || !Number.isFinite(seconds)) continue;
    sample.started(Object.fromEntries(series.labels.map(({ name, value }) => [name, value])), seconds);
  }
}

/** This is FNV-1a over the metric name and the target. */
function withHash(series: Series): SampledTarget {
  const text = ['__name__', 'job', 'instance'].map((name) => valueOf(series, name) ?? '').join('\n');
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return { ...series, hash: hash >>> 0 };
}
