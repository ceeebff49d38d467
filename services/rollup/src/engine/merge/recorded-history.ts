import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import type { GroupPartial } from '../aggregate/aggregator.ts';
import { labelsKey } from '../labels/grouping.ts';
import type { Inputs, Leaf, RecordedWindow } from '../plan/program.ts';
import { SourceStage, UNSELECTED } from '../source/source-stage.ts';
import { type Element, EvaluationError, type Value } from '../value.ts';

/** A recorded value or a stale marker. */
export interface RecordedSample {
  /** Unix ms. */
  readonly timeMs: number;
  readonly value: Value | 'stale';
}

/** The series of a window. */
interface WindowState {
  readonly window: RecordedWindow;
  readonly leaves: ReadonlySet<Leaf>;
  readonly stage: SourceStage;
  /** The ids of the series in the last evaluation, by label key. */
  present: Map<string, number>;
}

/** Keeps one tenant's recent rule output in one merge partition, as far back as the group's rules read it. */
export class RecordedHistory {
  readonly #windows: readonly WindowState[];

  constructor(windows: readonly RecordedWindow[]) {
    this.#windows = windows.map((window) => {
      const leaves = new Set(window.leaves.values());
      return { window, leaves, stage: new SourceStage([...leaves]), present: new Map() };
    });
  }

  get isEmpty(): boolean {
    return this.#windows.every(({ stage }) => stage.series === 0);
  }

  /** Loads samples that were recorded before the first evaluation. They must be in time order. */
  restore(window: RecordedWindow, labels: readonly Label[], samples: readonly RecordedSample[]): void {
    const state = this.#windows.find((candidate) => candidate.window === window);
    if (state === undefined) return;
    const series = seriesIdOf(state.stage, labels);
    for (const sample of samples) appendSample(state.stage, series, sample);
    if (samples.at(-1)?.value !== 'stale') state.present.set(labelsKey(labels), series);
  }

  /** Adds the output of the current evaluation, which that evaluation's own rules also read. */
  add(inputs: Inputs): void {
    for (const state of this.#windows) {
      const elements = tryEvaluate(state.window, inputs);
      // A failed rule records nothing, not even stale markers, so its series stay as they were.
      if (elements === undefined) continue;
      appendAndMarkStale(state, elements, inputs.timeMs);
      state.stage.sweep(inputs.timeMs);
    }
  }

  /** Evaluates a leaf at the time last added. Returns `undefined` if the leaf does not read recorded series. */
  evaluate(leaf: Leaf, timeMs: number): readonly GroupPartial[] | undefined {
    const state = this.#windows.find(({ leaves }) => leaves.has(leaf));
    return state?.stage.evaluate(timeMs, new Set([leaf])).flatMap(({ groups }) => groups);
  }
}

function tryEvaluate({ program }: RecordedWindow, inputs: Inputs): readonly Element[] | undefined {
  try {
    return program(inputs);
  } catch (error) {
    if (error instanceof EvaluationError) return undefined;
    throw error;
  }
}

function appendAndMarkStale(state: WindowState, elements: readonly Element[], timeMs: number): void {
  const { stage, present } = state;
  const currentSeries = new Map<string, number>();
  for (const { labels, value } of elements) {
    const key = labelsKey(labels);
    const series = present.get(key) ?? seriesIdOf(stage, labels);
    currentSeries.set(key, series);
    appendSample(stage, series, { timeMs, value });
  }
  for (const [key, series] of present)
    if (!currentSeries.has(key)) appendSample(stage, series, { timeMs, value: 'stale' });
  state.present = currentSeries;
}

function seriesIdOf(stage: SourceStage, labels: readonly Label[]): number {
  const { high, low } = fingerprintOf(labels);
  return stage.find(high, low) ?? stage.open(high, low, labels);
}

function appendSample(stage: SourceStage, series: number, { timeMs, value }: RecordedSample): void {
  if (series === UNSELECTED) return;
  if (value === 'stale') stage.addStaleMarker(series, timeMs);
  else if (typeof value === 'number') stage.add(series, timeMs, value);
  else stage.addHistogram(series, timeMs, value);
}
