import { readToBarrier } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import type { Label } from '@tandem/prometheus/series';
import { type Element, labelValue, seriesKey, sortedLabels, type Value } from '@tandem/promql';
import { HEADER, isFederated, isSubquerySteps } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';
import {
  clusterLabelOf,
  dependsOnOutput,
  hasLanePerCluster,
  lastEvaluation,
  type PlannedGroup,
} from '@tandem/rules/groups';
import { type Lane, laneOf, levelAt, type Position, recordedTimeOf } from '@tandem/rules/lanes';

import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import type { LogAccess } from '../settings.ts';

const decoder = new TextDecoder();

/** A result, or a stale marker if it has no value. */
interface Sample {
  readonly group: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
  readonly value: Value | undefined;
}

/** Output that was read back from `rollups`. */
export class RecordedOutput {
  readonly #access: LogAccess;
  /** The samples by time, Unix ms. */
  readonly #byTime = new Map<number, Sample[]>();

  constructor(access: LogAccess) {
    this.#access = access;
  }

  /** Adds the wanted records of a partition. None of them may be for a time before `fromMs`. */
  async read(partition: number, fromMs: number, isWanted: (group: string, timeMs: number) => boolean): Promise<void> {
    const { log, settings, signal } = this.#access;
    const topic = settings.topics.rollups;
    const from = await log.offsetAt(topic, partition, fromMs - CLOCK_SKEW_MS);
    await readToBarrier(log, { topic, partition, signal }, from, (record) => {
      const { key, headers } = record;
      if (key === null || !(isFederated(headers) || isSubquerySteps(headers))) return;
      const group = decoder.decode(key);
      // Each record belongs to one tick, so most can be skipped without decompressing them.
      const timeMs = Number(headers[HEADER.maxTimestampMs]);
      if (!isWanted(group, timeMs)) return;
      const samples = this.#byTime.get(timeMs) ?? [];
      this.#byTime.set(timeMs, samples);
      readBody(record, settings.maxDecodedBytes, ({ tenant }) =>
        readerOf((labels, value) => samples.push({ group, tenant, labels, value })),
      );
    });
  }

  /** The newest time that has output (Unix ms), or −∞. */
  get newestMs(): number {
    return Math.max(...this.#byTime.keys());
  }

  /** Returns the series that had not ended before a time with their last values, by tenant. */
  before(
    timeMs: number,
    isWanted?: (sample: Sample, timeMs: number) => boolean,
  ): ReadonlyMap<string, readonly Element[]> {
    const tenants = new Map<string, Map<string, Element>>();
    for (const atMs of [...this.#byTime.keys()].filter((each) => each < timeMs).sort((a, b) => a - b)) {
      for (const sample of this.#byTime.get(atMs) ?? []) {
        if (isWanted?.(sample, atMs) === false) continue;
        const { tenant, labels, value } = sample;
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

export function laneOfResult(planned: PlannedGroup, tenant: string, labels: readonly Label[]): Lane {
  const names = hasLanePerCluster(planned) ? planned.group.perCluster : undefined;
  return laneOf(tenant, names && labelValue(labels, clusterLabelOf(names, tenant)));
}

/**
 * Reads the last output that no replay shows from a partition of `rollups`: that of lanes which are behind, and of
 * groups which depend on it. Returns a function that gives a group's, by tenant.
 */
export async function readLastRecorded(
  access: LogAccess,
  partition: number,
  recorded: ReadonlyMap<string, Position>,
  groups: readonly PlannedGroup[],
): Promise<(planned: PlannedGroup) => ReadonlyMap<string, readonly Element[]>> {
  const evaluations = new Map<string, readonly number[]>();
  for (const planned of groups) {
    const { atMs, behind } = recorded.get(planned.id) ?? levelAt(Infinity);
    const ticks = new Set([...behind.values(), ...(dependsOnOutput(planned) && atMs < Infinity ? [atMs] : [])]);
    evaluations.set(
      planned.id,
      Array.from(ticks, (tickMs) => lastEvaluation(planned.group, tickMs)),
    );
  }
  const output = new RecordedOutput(access);
  const fromMs = [...evaluations.values()].flat().reduce((a, b) => Math.min(a, b), Infinity);
  if (fromMs < Infinity)
    await output.read(partition, fromMs, (id, timeMs) => evaluations.get(id)?.includes(timeMs) === true);
  return (planned) =>
    output.before(Infinity, ({ group, tenant, labels }, timeMs) => {
      const position = group === planned.id ? recorded.get(group) : undefined;
      return (
        position !== undefined &&
        timeMs === lastEvaluation(planned.group, recordedTimeOf(position, laneOfResult(planned, tenant, labels)))
      );
    });
}

/** Returns a reader of results, which have no value if they are stale markers. */
export function readerOf(onSample: (labels: readonly Label[], value: Value | undefined) => void): SampleReader {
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
