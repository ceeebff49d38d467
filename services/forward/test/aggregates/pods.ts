// Targets, and a sender that scrapes them and writes what dedup would have in `deduped`.
import type { OutgoingRecord } from '@tandem/log';
import { type FloatHistogram, toMessage } from '@tandem/prometheus/histogram';
import { encodeDedupedHeaders, headersOf, readHeader } from '@tandem/records';
import { compress, encode, encodeFamilies, METRIC_TYPE, type SeriesInput } from '@tandem/remote-write';

import type { Labels } from './store.ts';

/** The metrics of a target at a second. It is down if there are none. */
export type Page = (second: number) => Readonly<Record<string, number | FloatHistogram>>;

export interface PodOptions {
  readonly labels?: Labels;
  /** Seconds between scrapes. The default is 15. */
  readonly every?: number;
  readonly from?: number;
  readonly to?: number;
  /** How many seconds old the timestamp of a scrape is. Such series get no stale markers. */
  readonly ageAt?: (second: number) => number;
}

export interface Pod extends Required<Omit<PodOptions, 'ageAt'>>, Pick<PodOptions, 'ageAt'> {
  readonly page: Page;
  /** The second of its next scrape. */
  next: number;
  every: number;
  /** The seconds for which its scrapes are held up. */
  delay: number;
  names: readonly string[];
}

export const PARTITIONS = 2;
const METADATA_SECONDS = 60;

/** It sends every five seconds, as Prometheus does when it has few samples. Each partition is one of its queues. */
export class Sender {
  readonly pods: Pod[] = [];
  types: Readonly<Record<string, keyof typeof METRIC_TYPE>> = {};
  /** The queues that cannot send, and keep their samples. */
  readonly cut = new Set<number>();
  /** Whether the scrapes that are held up are a standby's, with which dedup fills a hole. */
  isFilling = false;
  readonly #waiting: SeriesInput[][] = Array.from({ length: PARTITIONS }, () => []);
  readonly #startMs: number;
  /** The first and the last second of the last time in which no queue could send. */
  #outage = { from: -Infinity, until: -Infinity };

  constructor(startMs: number) {
    this.#startMs = startMs;
  }

  add(page: Page, options: PodOptions = {}): Pod {
    const { every = 15, from = 0, to = Infinity } = options;
    const labels = { cluster: 'c', job: 'web', pod: `p${this.pods.length}`, ...options.labels };
    const next = from + ((0.37 * every * this.pods.length + 1) % every);
    const pod = { ...options, page, labels, every, from, to, next, delay: 0, names: [] };
    this.pods.push(pod);
    return pod;
  }

  /** Returns the records of a whole second. */
  recordsOf(second: number): OutgoingRecord[] {
    for (const [index, pod] of this.pods.entries())
      this.#waiting[index % PARTITIONS]?.push(...this.#scrape(pod, second));
    if (this.cut.size === PARTITIONS)
      this.#outage = { from: this.#outage.until === second - 1 ? this.#outage.from : second, until: second };
    const records = this.#waiting.flatMap((queue, partition) => {
      const isDue = (second + 2 * partition) % 5 === 0 && !this.cut.has(partition) && queue.length > 0;
      return isDue ? this.#withVerdict(recordOf(partition, queue.splice(0)), second) : [];
    });
    const families = Object.entries(this.types).map(([name, type]) => ({
      name,
      type: METRIC_TYPE[type],
      help: '',
      unit: '',
    }));
    if (second % METADATA_SECONDS === 30 && families.length > 0)
      records.push(recordOf(1, [], encodeFamilies(families)));
    return records;
  }

  /** Dedup calls a sender behind with the backlog of each queue that resumes within 30 s of an outage's end. */
  #withVerdict(record: OutgoingRecord, second: number): OutgoingRecord {
    if (this.isFilling) return { ...record, headers: { ...record.headers, ...headersOf({ fill: 0 }) } };
    const { from, until } = this.#outage;
    const oldestMs = readHeader(record.headers, 'minTimestampMs') ?? Infinity;
    if (second > until + 30 || oldestMs > this.#startMs + (until - 10) * 1000) return record;
    return {
      ...record,
      headers: { ...record.headers, ...headersOf({ behindMs: this.#startMs + (from - 10) * 1000 }) },
    };
  }

  #scrape(pod: Pod, second: number): SeriesInput[] {
    const series: SeriesInput[] = [];
    // The stale markers of a target that has gone come over a scrape late.
    for (; pod.next + (pod.next >= pod.to ? 1.1 * pod.every : pod.delay) <= second; pod.next += pod.every) {
      const atSecond = pod.next - (pod.ageAt?.(pod.next) ?? 0);
      const timestampMs = this.#startMs + Math.round(atSecond * 1000);
      const values = pod.next >= pod.to ? {} : pod.page(atSecond);
      const labelsOf = (metric: string): SeriesInput['labels'] =>
        Object.entries({ __name__: metric, ...pod.labels }).flatMap(([name, value]) =>
          value === '' ? [] : { name, value },
        );
      for (const [name, value] of Object.entries(values)) {
        if (typeof value === 'number') series.push({ labels: labelsOf(name), samples: [{ timestampMs, value }] });
        else
          series.push({
            labels: labelsOf(name),
            samples: [],
            histograms: [{ timestampMs, message: toMessage(value) }],
          });
      }
      for (const name of pod.ageAt === undefined ? pod.names.filter((each) => !(each in values)) : [])
        series.push({ labels: labelsOf(name), samples: [{ timestampMs, value: 0, stale: true }] });
      pod.names = Object.keys(values);
    }
    return series;
  }
}

function recordOf(partition: number, series: readonly SeriesInput[], data = encode('v1', series)): OutgoingRecord {
  const times = series.map(({ samples, histograms }) => (samples[0] ?? histograms?.[0])?.timestampMs ?? 0);
  const span = { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) };
  const headers = encodeDedupedHeaders({
    tenant: 't',
    protocol: '1.0',
    samples: series.length,
    ...(series.length > 0 && { span }),
    receivedAtMs: Date.now(),
    sourcePartition: partition,
    sourceOffset: 0,
  });
  return { topic: 'deduped', partition, key: null, value: compress(data), headers };
}
