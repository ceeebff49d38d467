import { type PartitionSource, readToBarrier, type RecordReader } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { HEADER, isFederated, isSubquerySteps } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';

import { seriesKey } from '../engine/grouping.ts';
import { dependsOnOutput, lastEvaluation, type PlannedGroup } from '../engine/plan/planned-group.ts';
import type { Element, Value } from '../engine/value.ts';
import { CLOCK_SKEW_MS, readBody, sortedLabels } from '../records/read-body.ts';

const decoder = new TextDecoder();

type Reader = Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>;

/** A result, or a stale marker if it has no value. */
interface Sample {
  readonly group: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly value: Value | undefined;
}

/** Output that was read back from `rollups`. */
export class RecordedOutput {
  readonly #maxDecodedBytes: number;
  /** The samples by time, Unix ms. */
  readonly #byTime = new Map<number, Sample[]>();

  constructor(maxDecodedBytes: number) {
    this.#maxDecodedBytes = maxDecodedBytes;
  }

  /** Adds the wanted records of a partition. None of them may be for a time before `fromMs`. */
  async read(
    log: Reader,
    source: PartitionSource,
    fromMs: number,
    isWanted: (group: string, timeMs: number) => boolean,
  ): Promise<void> {
    const from = await log.offsetAt(source.topic, source.partition, fromMs - CLOCK_SKEW_MS);
    await readToBarrier(log, source, from, (record) => {
      const { key, headers } = record;
      if (key === null || !(isFederated(headers) || isSubquerySteps(headers))) return;
      const group = decoder.decode(key);
      // Each record belongs to one tick, so most can be skipped without decompressing them.
      const timeMs = Number(headers[HEADER.maxTimestamp]);
      if (!isWanted(group, timeMs)) return;
      const samples = this.#byTime.get(timeMs) ?? [];
      this.#byTime.set(timeMs, samples);
      readBody(record, this.#maxDecodedBytes, ({ tenant }) =>
        readerOf((labels, value) => samples.push({ group, tenant, labels, value })),
      );
    });
  }

  /** The newest time that has output (Unix ms), or −∞. */
  get newestMs(): number {
    return Math.max(...this.#byTime.keys());
  }

  /** Returns the series that had not ended before a time with their last values, by tenant. */
  before(timeMs: number, group?: string): ReadonlyMap<string, readonly Element[]> {
    const tenants = new Map<string, Map<string, Element>>();
    for (const atMs of [...this.#byTime.keys()].filter((each) => each < timeMs).sort((a, b) => a - b)) {
      for (const { tenant, labels, value, ...sample } of this.#byTime.get(atMs) ?? []) {
        if (group !== undefined && sample.group !== group) continue;
        const series = tenants.get(tenant) ?? new Map<string, Element>();
        tenants.set(tenant, series);
        if (value === undefined) series.delete(seriesKey(labels));
        else series.set(seriesKey(labels), { labels, value });
      }
    }
    return new Map(Array.from(tenants, ([tenant, series]) => [tenant, [...series.values()]]));
  }

  /** Returns the label keys of a tenant's series that have a result or a stale marker at a time. */
  keysAt(timeMs: number, tenant: string): ReadonlySet<string> {
    const samples = (this.#byTime.get(timeMs) ?? []).filter((sample) => sample.tenant === tenant);
    return new Set(samples.map(({ labels }) => seriesKey(labels)));
  }
}

/** Reads the last output of groups that depend on it from a partition of `rollups`. */
export async function readLastRecorded(
  log: Reader,
  source: PartitionSource,
  recorded: ReadonlyMap<string, number>,
  groups: readonly PlannedGroup[],
  maxDecodedBytes: number,
): Promise<RecordedOutput> {
  const evaluations = new Map<string, number>();
  for (const { id, group } of groups.filter(dependsOnOutput)) {
    const tickMs = recorded.get(id);
    if (tickMs !== undefined) evaluations.set(id, lastEvaluation(group, tickMs));
  }
  const output = new RecordedOutput(maxDecodedBytes);
  if (evaluations.size === 0) return output;
  await output.read(log, source, Math.min(...evaluations.values()), (id, timeMs) => evaluations.get(id) === timeMs);
  return output;
}

function readerOf(onSample: (labels: readonly Label[], value: Value | undefined) => void): SampleReader {
  let labels: readonly Label[] = [];
  return {
    series: (_high, _low, readLabels) => {
      labels = sortedLabels(readLabels());
      return 0;
    },
    sample: (_series, _timeMs, value) => onSample(labels, value),
    stale: () => onSample(labels, undefined),
    histogram: (_series, _timeMs, message) => {
      const histogram = fromMessage(message);
      if (histogram.ok) onSample(labels, histogram.value);
    },
  };
}
