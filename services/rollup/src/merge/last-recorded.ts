import { readToBarrier } from '@tandem/log';
import { fromMessage } from '@tandem/prometheus/histogram';
import { clusterOfSeries, type Label } from '@tandem/prometheus/series';
import { type Element, seriesKey, sortedLabels, type Value } from '@tandem/promql';
import { HEADER, isFederated, isSubquerySteps } from '@tandem/records';
import type { SampleReader } from '@tandem/remote-write';
import {
  clusterLabelOf,
  dependsOnOutput,
  groupNameOf,
  hasLanePerCluster,
  lastEvaluation,
  type PlannedGroup,
} from '@tandem/rules/groups';
import { type Lane, laneOf, levelAt, type Position, recordedTimeOf } from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';

import { CLOCK_SKEW_MS, readBody } from '../records/read-body.ts';
import type { LogAccess } from '../settings.ts';

const decoder = new TextDecoder();

/** A series in `rollups`. */
export interface WrittenSeries {
  /** The id of the version that has written it. */
  readonly group: string;
  readonly tenant: string;
  readonly labels: readonly Label[];
}

/** A result, or a stale marker if it has no value. */
interface Sample extends WrittenSeries {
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

  /** Returns by tenant the series that the wanted samples leave running, with their last values. */
  running(isWanted: (sample: Sample, timeMs: number) => boolean): ReadonlyMap<string, readonly Element[]> {
    const tenants = new Map<string, Map<string, Element>>();
    for (const atMs of [...this.#byTime.keys()].sort((a, b) => a - b)) {
      for (const sample of this.#byTime.get(atMs) ?? []) {
        if (!isWanted(sample, atMs)) continue;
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
  return laneOf(tenant, names && clusterOfSeries(labels, clusterLabelOf(names, tenant)));
}

/** The series that a rule group last recorded, by tenant. Each cluster can have its last results at another time. */
export interface LastOutput {
  readonly own: ReadonlyMap<string, readonly Element[]>;
  /** A cluster that has been cut off since before the group changed has only the results of an earlier version. */
  readonly ofEarlierVersions: ReadonlyMap<string, readonly Element[]>;
}

/**
 * Reads the last output that no replay shows from a partition of `rollups`: that of lanes which are behind, and of
 * groups which depend on it. The returned function takes a group and gives the series that it last recorded.
 */
export async function readLastRecorded(
  access: LogAccess,
  partition: number,
  recorded: ReadonlyMap<string, Position>,
  groups: readonly PlannedGroup[],
): Promise<(planned: PlannedGroup) => LastOutput> {
  const evaluationsByName = new Map<string, number[]>();
  for (const planned of groups) {
    const { atMs, behind } = recorded.get(planned.id) ?? levelAt(Infinity);
    const ticks = new Set([...behind.values(), ...(dependsOnOutput(planned) && atMs < Infinity ? [atMs] : [])]);
    const evaluations = entryOf(evaluationsByName, groupNameOf(planned.id), () => []);
    for (const tickMs of ticks) evaluations.push(lastEvaluation(planned.group, tickMs));
  }
  const output = new RecordedOutput(access);
  const fromMs = [...evaluationsByName.values()].flat().reduce((a, b) => Math.min(a, b), Infinity);
  const isWanted = (id: string, timeMs: number): boolean =>
    evaluationsByName.get(groupNameOf(id))?.includes(timeMs) === true;
  if (fromMs < Infinity) await output.read(partition, fromMs, isWanted);
  return (planned) => {
    const position = recorded.get(planned.id);
    const lastOf = (isVersion: (id: string) => boolean): LastOutput['own'] =>
      output.running(({ group, tenant, labels }, timeMs) => {
        if (position === undefined || !isVersion(group)) return false;
        return (
          timeMs === lastEvaluation(planned.group, recordedTimeOf(position, laneOfResult(planned, tenant, labels)))
        );
      });
    const name = groupNameOf(planned.id);
    return {
      own: lastOf((id) => id === planned.id),
      ofEarlierVersions: lastOf((id) => id !== planned.id && groupNameOf(id) === name),
    };
  };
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
