import { isWatermark, watermarkOf } from '@tandem/records';

import { SETTINGS, T0, TOPICS } from '../../support/pipeline.ts';
import type { SimulatedStorage } from '../../support/simulated-log.ts';
import { SKEW_MS } from '../model/term-view.ts';
import { type EmittedSample, keyTextOf, samplesOf } from '../output.ts';
import { type Entry, keyOf } from '../world/records.ts';
import type { World } from '../world/world.ts';
import type { Findings } from './findings.ts';

/** A watermark may trail by this much beyond its delay, for the slowest steady scrape, its delivery and one second. */
const SLACK_MS = 25_000;
const DELAY_MS = SETTINGS.watermark.delayMs;

/** The progress of one key's output. */
interface KeyProgress {
  /** The newest sample of each series, in world time. */
  readonly series: Map<string, number>;
  highMs: number;
}

/** Reports whether an election reached a key only after the watermark had stopped waiting for it (W2). */
export type CameLate = (key: string, epoch: number) => boolean;

/** Checks W1, W2 and W4. Pass `cameLate` only if some elections were late, because it turns off the check of W4. */
export function checkWatermarks(
  storage: SimulatedStorage,
  world: World,
  history: readonly Entry[],
  findings: Findings,
  cameLate?: CameLate,
): void {
  for (let partition = 0; partition < storage.partitions; partition++) {
    const ofPartition = history.filter((entry) => entry.partition === partition);
    const check = new PartitionCheck(ofPartition, cameLate ?? (() => false), findings);
    for (const record of storage.records(TOPICS.deduped, partition)) {
      if (isWatermark(record.headers)) check.watermark((watermarkOf(record.headers) ?? NaN) - T0);
      else check.samples(keyTextOf(record.key), samplesOf(record), watermarkOf(record.headers));
    }
    // A seam holds the watermark back until its orphans are known.
    const hasSeams = storage.records(TOPICS.deduped, partition).some(({ headers }) => Number(headers['epoch']) > 1);
    if (world.scenario === 'calm' && !hasSeams && cameLate === undefined) check.progress();
  }
}

/** Checks one partition's watermarks and samples in log order. */
class PartitionCheck {
  readonly #history: readonly Entry[];
  readonly #findings: Findings;
  readonly #cameLate: CameLate;
  readonly #entries: ReadonlyMap<number, Entry>;
  readonly #passed = new Map<string, KeyProgress>();
  #watermarkMs = -Infinity;

  constructor(history: readonly Entry[], cameLate: CameLate, findings: Findings) {
    this.#cameLate = cameLate;
    this.#history = history;
    this.#findings = findings;
    this.#entries = new Map(history.map((entry) => [entry.offset, entry]));
  }

  /** W1: Watermarks ascend. */
  watermark(watermarkMs: number): void {
    this.#findings.count('watermarks');
    if (!(watermarkMs > this.#watermarkMs)) {
      this.#findings.violate('W1', '', `watermark ${watermarkMs} comes after ${this.#watermarkMs}`);
    }
    this.#watermarkMs = watermarkMs;
  }

  samples(key: string, emitted: readonly EmittedSample[], headerMs: number | undefined): void {
    const beforeMs = headerMs === undefined ? -Infinity : headerMs - T0;
    if (beforeMs !== this.#watermarkMs) {
      this.#findings.violate('W1', key, `a record names the watermark ${beforeMs}, behind ${this.#watermarkMs}`);
    }
    const passed = this.#passed.get(key) ?? { series: new Map<string, number>(), highMs: -Infinity };
    this.#passed.set(key, passed);
    const inOrder = emitted.filter(({ outOfOrder }) => !outOfOrder);
    for (const out of inOrder) if (out.timestampMs <= this.#watermarkMs) this.#late(key, out, passed);
    for (const { series, timestampMs } of inOrder) {
      passed.series.set(series, timestampMs);
      passed.highMs = Math.max(passed.highMs, timestampMs);
    }
  }

  /** W2: A late sample must have one of the permitted causes. */
  #late(key: string, out: EmittedSample, { series, highMs }: KeyProgress): void {
    const entry = this.#entries.get(out.sourceOffset);
    const sample = entry?.samples.find((each) => each.series === out.series && each.timestampMs === out.timestampMs);
    if (entry !== undefined && sample !== undefined && entry.atMs - sample.realMs > SKEW_MS) {
      this.#findings.count('late samples, that reached the log late');
    } else if (out.epoch > 1 && (series.get(out.series) ?? -Infinity) < highMs - DELAY_MS) {
      this.#findings.count('late samples, of series that the replica before had missed');
    } else if (out.fill !== undefined) {
      this.#findings.count('late samples, of fills');
    } else if (this.#cameLate(key, out.epoch)) {
      this.#findings.count('late samples, of shards that learned of an election late');
    } else {
      const where = `record ${out.sourceOffset}, epoch ${out.epoch}`;
      const detail = `${out.series}@${out.timestampMs / 1000} of ${where} comes after the watermark ${this.#watermarkMs / 1000}`;
      this.#findings.violate('W2', key, detail);
    }
  }

  /** W4: Without faults, the watermark keeps up. */
  progress(): void {
    const endMs = this.#history.at(-1)?.atMs ?? 0;
    const keys = new Set(this.#history.map(({ cluster }) => keyTextOf(keyOf(cluster))));
    if (endMs > 2 * DELAY_MS && this.#watermarkMs < endMs - DELAY_MS - SLACK_MS) {
      const detail = `the last watermark is ${this.#watermarkMs / 1000}, the log ends at ${endMs / 1000}`;
      this.#findings.violate('W4', [...keys].join(' '), detail);
    }
  }
}
