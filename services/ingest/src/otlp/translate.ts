import { type TenantLabels, METRIC_TYPE, type NamedPair } from '@tandem/remote-write';

import type { OtlpConfig } from '../config.ts';
import type { PartialRefusal } from '../plan/records.ts';
import { type RefusalReason, refuse } from '../refusal.ts';
import { Labeler } from './labels.ts';
import {
  type Data,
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

export interface TranslateOptions {
  readonly config: OtlpConfig;
  readonly labels: TenantLabels;
  /** The names in the URL. */
  readonly named: NamedPair;
  /** Later points are rejected. Unix ms. */
  readonly latestMs: number;
  /** These bound the result, and so the work. */
  readonly maxPoints: number;
  readonly maxLabels: number;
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

const CUMULATIVE = 2;
const NO_RECORDED_VALUE = 1;

const USE_CUMULATIVE =
  'its temporality is not cumulative: set OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE=cumulative in the SDK, ' +
  'or add the processor deltatocumulative to the Collector';

/** A resource's labels are sent once but compared for each point. That may cost as much as so many full requests. */
const MAX_REPEATS = 8;

function lengthOf(labels: readonly Label[]): number {
  return labels.reduce((sum, { name, value }) => sum + name.length + value.length, 0);
}

class Translation {
  readonly #options: TranslateOptions;
  readonly #out: SeriesWriter;
  readonly #labeler: Labeler;
  readonly #rejected = new Map<RefusalReason, { points: number; readonly first: string }>();
  readonly #families = new Map<string, Family>();
  readonly #targets: TargetInfo;
  #points = 0;
  /** The `target_info` among the rejected, which the sender does not count. */
  #lostInfos = 0;
  /** The length of the labels that each point of the current scope inherits, and the sum over all points so far. */
  #inheritedLength = 0;
  #repeatedLength = 0;

  constructor(options: TranslateOptions) {
    this.#options = options;
    this.#out = new SeriesWriter(options.maxSamples, options.maxBytes);
    this.#labeler = new Labeler(options.config, options.labels, options.named.cluster);
    this.#targets = new TargetInfo(this.#out, options.labels, options.named);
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
    const isTooWide = attributes.length > maxLabels;
    if (isTooWide) this.#reject('target_info', 'too-many-labels', `it has more than ${maxLabels} attributes`);
    if (isTooWide) this.#lostInfos++;
    this.#targets.endResource(isTooWide ? undefined : this.#labeler.ofTarget(attributes));
  }

  finish(): Translated {
    this.#targets.write();
    const dropped = [...this.#rejected].map(([reason, { points }]) => ({
      reason,
      samples: points,
      points: reason === 'too-many-labels' ? points - this.#lostInfos : points,
    }));
    const message = [...this.#rejected.values()].map(({ points, first }) => `${points} rejected, such as ${first}`);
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
      this.#reject(metric.name, 'delta-temporality', USE_CUMULATIVE, length);
      return;
    }
    const family = this.#familyOf(metric, type);
    if (family.name.value === '') {
      this.#reject(metric.name, 'no-metric-name', 'it has no usable name', length);
      return;
    }
    this.#out.describe(type, metric.description, family.unit);
    for (const point of dataPoints) {
      const timeMs = toMs(point.timeUnixNano);
      if (timeMs === 0) this.#reject(metric.name, 'invalid-point', 'it has no time');
      else if (timeMs > latestMs)
        this.#reject(metric.name, 'too-far-in-future', 'it is later than ingest.max_future allows');
      else if (point.attributes.length + inherited.length > maxLabels) {
        this.#reject(metric.name, 'too-many-labels', `it has more than ${maxLabels} attributes`);
      } else this.#addPoint(metric, point, this.#labeler.ofPoint(point.attributes, inherited), timeMs, family, write);
    }
  }

  /** The resources of a batch mostly have the same metrics. */
  #familyOf(metric: Metric, type: number): Family {
    const { name, unit } = metric;
    const key = `${type} ${String(metric.gauge === null)} ${unit.length} ${unit}${name}`;
    let family = this.#families.get(key);
    if (family === undefined) {
      family = new Family(this.#out, metricName(metric, this.#options.config.translation_strategy), unitName(unit));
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
    if (labels[0]?.name === '') {
      this.#reject(metric.name, 'empty-label-name', 'an attribute has no usable name');
      return;
    }
    const moment = { timeMs, startMs: toMs(point.startTimeUnixNano), isStale: (point.flags & NO_RECORDED_VALUE) !== 0 };
    write(point, labels, moment, family);
    this.#targets.addPoint(labels, timeMs);
  }

  #reject(metric: string, reason: RefusalReason, problem: string, points = 1): void {
    const known = this.#rejected.get(reason);
    if (known !== undefined) known.points += points;
    else
      this.#rejected.set(reason, {
        points,
        first: `a point of ${JSON.stringify(metric.slice(0, 200))}, as ${problem}`,
      });
  }
}
