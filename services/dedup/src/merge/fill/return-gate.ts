import type { TargetRuns } from '@tandem/remote-write';

import { type Body, counterFlags, type Limits } from '../../output/bodies.ts';
import type { BodySamples } from '../../output/body-samples.ts';
import type { HoldReason, SampleGate } from '../../output/repeat-tracker.ts';
import { clashes } from './gate.ts';
import type { OutputView } from './output-view.ts';

/** Drops those samples of the elected replica whose place another replica's have taken. Nothing waits here. */
export class ReturnGate implements SampleGate {
  readonly sees = 'changes';
  readonly #viewOf: () => OutputView;
  readonly #elected: string;
  readonly #runs: TargetRuns;
  readonly #isCounterAt: (position: number) => boolean;
  #view: OutputView | undefined;
  /** The run of the last sample that it was asked about, and the position after that run. */
  #run = -1;
  #runEnd = 0;

  /** @param viewOf is called once the filter has prepared the table */
  constructor(viewOf: () => OutputView, elected: string, body: Body, runs: TargetRuns, limits: Limits) {
    this.#viewOf = viewOf;
    this.#elected = elected;
    this.#runs = runs;
    this.#isCounterAt = counterFlags(body, limits);
  }

  hold(row: number, samples: BodySamples, position: number): HoldReason | undefined {
    const view = (this.#view ??= this.#viewOf());
    const last = (view.replicaOf(row) ?? this.#elected) === this.#elected ? undefined : view.lastOf(row, this.#elected);
    if (last === undefined) return undefined;
    const timestampMs = samples.timestampMs(position);
    if (timestampMs <= last.timestampMs) return 'seam';
    if (samples.isStale(position) || last.isStale) return undefined;
    const intervalMs = view.intervalMs(row, this.#keyAt(position));
    const series = { intervalMs, isCounter: (): boolean => this.#isCounterAt(position) };
    return clashes({ timestampMs, value: samples.value(position) }, last, series) ? 'seam' : undefined;
  }

  /** Positions ascend from call to call. */
  #keyAt(position: number): number {
    const { keys, counts } = this.#runs;
    while (this.#runEnd <= position && this.#run < keys.length) this.#runEnd += counts[++this.#run] ?? 0;
    return keys[this.#run] ?? 0;
  }
}
