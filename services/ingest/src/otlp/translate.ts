import { type TenantLabels, METRIC_TYPE, type NamedPair } from '@tandem/remote-write';

import type { OtlpConfig } from '../config.ts';
import type { PartialRefusal } from '../plan/records.ts';
import { type RefusalReason, refuse } from '../refusal.ts';
import { Labeler } from './labels.ts';
import {
  type Data,
  type Exemplar,
  type Metric,
  type Point,
  RefusedRequest,
  type ResourceMetrics,
  SMALLER_BATCHES,
  toMs,
} from './messages.ts';
import { metricName, unitName } from './names.ts';
import {
  Family,
  writeClassicHistogram,
  writeCustomHistogram,
  writeExponentialHistogram,
  writeGauge,
  type WritePoint,
  writeSum,
  writeSummary,
} from './points.ts';
import { type Label, SeriesWriter } from './series-writer.ts';
import { TargetInfo } from './target-info.ts';
import { excerptOf, type Fault, Texts } from './texts.ts';

export interface TranslateOptions {
  readonly config: OtlpConfig;
  readonly labels: TenantLabels;
  /** The names in the URL. */
  readonly named: NamedPair;
  /** Later points are rejected. Unix ms. */
  readonly latestMs: number;
  /** Later points are future samples, Unix ms. */
  readonly onTimeUntilMs: number;
  /** These bound the result, and so the work. */
  readonly maxPoints: number;
  readonly maxLabels: number;
  readonly maxTextLength: number;
  readonly maxSamples: number;
  readonly maxBytes: number;
}

export interface Translated {
  /** An uncompressed request of remote write 2.0. */
  readonly body: Uint8Array;
  /** The rejected data points, each of which counts as one sample. */
  readonly partial: PartialRefusal | undefined;
}

/**
 * Makes the series that Prometheus makes of a request. Where Prometheus fails the whole request, this rejects only the
 * data points at fault.
 *
 * @throws {RefusedRequest} if the result is too large
 */
export function translate(resources: Iterable<ResourceMetrics>, options: TranslateOptions): Translated {
  const translation = new Translation(options);
  for (const resource of resources) translation.add(resource);
  return translation.finish();
}

const TEXTS_OF_METRIC = ['name', 'unit', 'description'] as const;
const CUMULATIVE = 2;
const NO_RECORDED_VALUE = 1;

const USE_CUMULATIVE =
  'its temporality is not cumulative: set OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE=cumulative in the SDK, ' +
  'or add the processor deltatocumulative to the Collector';

/** A resource's labels are sent once but compared for each point. That may cost as much as so many full requests. */
const MAX_REPEATS = 8;

/** This much takes about a second, and holds 100,000 distinct names. It grows with the size of requests. */
const MIN_REWRITTEN = 8 * 1_048_576;

function tooWide(maxLabels: number): Fault {
  return { reason: 'too-many-labels', text: `it has more than ${maxLabels} attributes` };
}

function lengthOf(labels: readonly Label[]): number {
  return labels.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
}

class Translation {
  readonly #options: TranslateOptions;
  readonly #out: SeriesWriter;
  readonly #texts: Texts;
  readonly #labeler: Labeler;
  readonly #rejected = new Map<RefusalReason, { samples: number; points: number; readonly first: string }>();
  readonly #families = new Map<string, Family>();
  readonly #targets: TargetInfo;
  #points = 0;
  /** The length of the labels that each point of the current scope inherits, and the sum over all points so far. */
  #inheritedLength = 0;
  #repeatedLength = 0;

  constructor(options: TranslateOptions) {
    this.#options = options;
    this.#out = new SeriesWriter(options.maxSamples, options.maxBytes);
    this.#texts = new Texts(options.maxTextLength, Math.max(MIN_REWRITTEN, options.maxBytes / 4));
    this.#labeler = new Labeler(options.config, options.labels, options.named.cluster, this.#texts);
    this.#targets = new TargetInfo(this.#out, options.labels, options.named, options.onTimeUntilMs);
  }

  add({ resource, scopeMetrics }: ResourceMetrics): void {
    const attributes = resource?.attributes ?? [];
    const ofResource = this.#labeler.ofResource(attributes);
    const resourceLength = lengthOf(ofResource);
    for (const scope of scopeMetrics) {
      const ofScope = this.#labeler.ofScope(scope);
      this.#inheritedLength = resourceLength + lengthOf(ofScope);
      const isShort = ofResource.length <= this.#options.maxLabels;
      const inherited = ofScope.length > 0 && isShort ? [...ofResource, ...ofScope] : ofResource;
      for (const metric of scope.metrics) this.#addMetric(metric, inherited);
    }
    const { maxLabels } = this.#options;
    const own = attributes.length > maxLabels ? undefined : this.#labeler.ofTarget(attributes);
    const fault = attributes.length > maxLabels ? tooWide(maxLabels) : own?.[0]?.fault;
    // The sender does not count `target_info` among its points.
    if (fault !== undefined) this.#reject('target_info', fault, 1, 0);
    this.#targets.endResource(fault === undefined ? own : undefined);
  }

  finish(): Translated {
    this.#targets.write(this.#texts);
    const dropped = [...this.#rejected].map(([reason, { samples, points }]) => ({ reason, samples, points }));
    const message = [...this.#rejected.values()].map(({ samples, first }) => `${samples} rejected, such as ${first}`);
    const partial = dropped[0] && { ...refuse(400, dropped[0].reason, message.join('; ')), dropped };
    return { body: this.#out.finish(), partial };
  }

  #addMetric(metric: Metric, inherited: readonly Label[]): void {
    const { gauge, sum, histogram, exponentialHistogram: exponential, summary } = metric;
    const add = <Kind extends Point>(data: Data<Kind>, type: number, write: WritePoint<Kind>): void =>
      this.#addPoints(metric, data, inherited, type, write);
    const asNative = this.#options.config.convert_histograms_to_nhcb;
    if (gauge !== null) add(gauge, METRIC_TYPE.gauge, writeGauge);
    else if (sum !== null) add(sum, sum.isMonotonic ? METRIC_TYPE.counter : METRIC_TYPE.gauge, writeSum);
    else if (histogram !== null)
      add(histogram, METRIC_TYPE.histogram, asNative ? writeCustomHistogram : writeClassicHistogram);
    else if (exponential !== null) add(exponential, METRIC_TYPE.histogram, writeExponentialHistogram);
    else if (summary !== null) add(summary, METRIC_TYPE.summary, writeSummary);
  }

  #addPoints<Kind extends Point>(
    metric: Metric,
    { dataPoints, aggregationTemporality = CUMULATIVE }: Data<Kind>,
    inherited: readonly Label[],
    type: number,
    write: WritePoint<Kind>,
  ): void {
    const { length } = dataPoints;
    const { latestMs, maxLabels, maxPoints } = this.#options;
    if (length === 0) return;
    this.#points += length;
    if (this.#points > maxPoints) {
      const message = `the request has more than ${maxPoints} data points: ${SMALLER_BATCHES}`;
      throw new RefusedRequest(413, 'too-many-samples', message);
    }
    this.#repeatedLength += length * this.#inheritedLength;
    if (this.#repeatedLength > this.#options.maxBytes * MAX_REPEATS) {
      throw new RefusedRequest(
        413,
        'too-large',
        `the points inherit too much from their resources: ${SMALLER_BATCHES}`,
      );
    }
    if (aggregationTemporality !== CUMULATIVE) {
      this.#reject(metric.name, { reason: 'delta-temporality', text: USE_CUMULATIVE }, length);
      return;
    }
    const long = TEXTS_OF_METRIC.find((field) => !this.#texts.fits(metric[field]));
    if (long !== undefined) {
      const reason = long === 'name' ? 'label-value-too-long' : 'metadata-too-long';
      this.#reject(metric.name, this.#texts.tooLong(reason, `its ${long}`), length);
      return;
    }
    const family = this.#familyOf(metric, type);
    if (family.name.value === '') {
      this.#reject(metric.name, { reason: 'no-metric-name', text: 'it has no usable name' }, length);
      return;
    }
    this.#out.describe(type, metric.description, family.unit);
    for (const point of dataPoints) {
      const timeMs = toMs(point.timeUnixNano);
      if (timeMs === 0) this.#reject(metric.name, { reason: 'invalid-point', text: 'it has no time' });
      else if (timeMs > latestMs)
        this.#reject(metric.name, { reason: 'too-far-in-future', text: 'it is later than ingest.max_future allows' });
      else if (point.attributes.length + inherited.length > maxLabels) {
        this.#reject(metric.name, tooWide(maxLabels));
      } else this.#addPoint(metric, point, this.#labeler.ofPoint(point.attributes, inherited), timeMs, family, write);
    }
  }

  /** The resources of a batch mostly have the same metrics. */
  #familyOf(metric: Metric, type: number): Family {
    const { name, unit } = metric;
    const key = `${type} ${String(metric.gauge === null)} ${unit.length} ${unit}${name}`;
    let family = this.#families.get(key);
    if (family === undefined) {
      this.#texts.rewrite('the name or unit of a metric', name.length + unit.length);
      family = new Family(
        this.#out,
        this.#texts,
        metricName(metric, this.#options.config.translation_strategy),
        unitName(unit),
      );
      this.#families.set(key, family);
    }
    return family;
  }

  #addPoint<Kind extends Point>(
    metric: Metric,
    point: Kind,
    labels: readonly Label[],
    timeMs: number,
    family: Family,
    write: WritePoint<Kind>,
  ): void {
    const fault = labels[0]?.fault ?? this.#faultOfExemplars(point);
    if (fault !== undefined) {
      this.#reject(metric.name, fault);
      return;
    }
    const moment = { timeMs, startMs: toMs(point.startTimeUnixNano), isStale: (point.flags & NO_RECORDED_VALUE) !== 0 };
    write(point, labels, moment, family);
    this.#targets.addPoint(labels, timeMs);
  }

  #faultOfExemplars({ exemplars }: Point & { readonly exemplars?: readonly Exemplar[] }): Fault | undefined {
    const isLong = exemplars?.some(({ traceId, spanId }) => !this.#texts.fits(traceId) || !this.#texts.fits(spanId));
    return isLong === true
      ? this.#texts.tooLong('exemplar-too-long', 'the trace or span ID of an exemplar')
      : undefined;
  }

  #reject(metric: string, { reason, text }: Fault, samples = 1, points = samples): void {
    const known = this.#rejected.get(reason) ?? {
      samples: 0,
      points: 0,
      first: `a point of ${excerptOf(metric)}, as ${text}`,
    };
    known.samples += samples;
    known.points += points;
    this.#rejected.set(reason, known);
  }
}
