import { HOLE_INTERVALS } from '@tandem/prometheus/series';

import type { BodySamples } from '../output/body-samples.ts';
import type { HoldReason, SampleGate } from '../output/repeat-tracker.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { type Moment, noteChoice } from './moment.ts';
import { nextSample } from './next-sample.ts';
import { reachMs, type Series, type SpareRecord } from './series.ts';
import { spareRecordOf } from './spare-reader.ts';
import { UP } from './spare-samples.ts';

/** A sample this many intervals after the last one waits for the next second, so that a backlog is not judged sample by sample. */
const FAR_INTERVALS = 32;

/** Lets a sample of the elected replica pass on arrival if the merge would pick it next, and else keeps it as a spare. */
export class ElectedGate implements SampleGate {
  readonly #moment: Moment;
  readonly #entry: ReplicaRecord;
  readonly #record: SpareRecord;
  readonly #cover: (fromMs: number) => Promise<void> | undefined;
  readonly seesAll: boolean;
  hasHeld = false;
  hasSwitched = false;
  heldMarkers = 0;

  /** @param cover makes the spares complete from a log time on */
  constructor(moment: Moment, entry: ReplicaRecord, cover: (fromMs: number) => Promise<void> | undefined) {
    this.#moment = moment;
    this.#entry = entry;
    this.#record = spareRecordOf(entry);
    this.#cover = cover;
    // The table cannot tell an `up` of 0 from any other sample.
    this.seesAll = moment.situation.fillsUp && entry.headers.downTargets.length > 0;
  }

  prepare(row: number, samples: BodySamples, index: number): Promise<void> | undefined {
    const { view, situation } = this.#moment;
    if (samples.timestampMs(index) <= view.table.lastMs(row) || this.#passes(row, samples, index)) return undefined;
    const series = view.seriesOf(row, situation);
    return series.isLive || situation.fills ? this.#cover(reachMs(series, situation)) : undefined;
  }

  hold(row: number, samples: BodySamples, index: number): HoldReason | undefined {
    const { view, situation, reader, options } = this.#moment;
    const isNewer = samples.timestampMs(index) > view.table.lastMs(row);
    if (isNewer ? this.#passes(row, samples, index) : view.table.source(row) === view.electedId) return undefined;
    const before = view.seriesOf(row, situation);
    if (!isNewer && before.source === situation.elected) return undefined;
    if (isNewer && (view.spares.isFull || (!before.isLive && !view.spares.hasNewer(row)))) return undefined;
    if (isNewer && this.#isPlainSecond(row, before, samples, index)) return undefined;
    if (!view.spares.isFull) view.spares.add(row, samples, index, this.#record);
    if (isNewer) {
      this.#learnKind(row);
      if (this.#isNext(row, view.seriesOf(row, situation), samples, index)) return undefined;
      view.open.add(row);
      reader.keep(this.#entry);
      this.hasHeld = true;
      if (samples.isStale(index)) this.heldMarkers++;
      else if (!before.isLive || before.hasEnded)
        options.state.watermark.noteHeld(keyText(this.#entry.record.key), samples.timestampMs(index));
    }
    return before.isCurrent ? 'fill' : 'seam';
  }

  /** Checks whether a newer sample passes whatever the other replicas have. */
  #passes(row: number, samples: BodySamples, index: number): boolean {
    const { view, situation } = this.#moment;
    const { table } = view;
    if (table.source(row) !== view.electedId) return false;
    if (!situation.fills) return true;
    if (!this.seesAll || samples.isStale(index) || table.hasEnded(row)) return false;
    if (!(samples.timestampMs(index) - table.lastMs(row) <= HOLE_INTERVALS * table.intervalMs(row))) return false;
    if (samples.value(index) !== 0) return true;
    this.#learnKind(row);
    return view.spares.kind(row) !== UP;
  }

  /** Every series has a second sample, so the usual case does not go through the rule: no replica shows an interval. */
  #isPlainSecond(row: number, series: Series, samples: BodySamples, index: number): boolean {
    const { view, situation } = this.#moment;
    const isSecond = series.isLive && !series.hasEnded && !series.hasJustSwitched && Number.isNaN(series.intervalMs);
    if (!isSecond || view.table.source(row) !== view.electedId || this.seesAll || samples.isStale(index)) return false;
    return !view.spares.hasSeveral(row) && !view.spares.hasNewer(row, situation.elected);
  }

  #isNext(row: number, series: Series, samples: BodySamples, index: number): boolean {
    const { view, situation } = this.#moment;
    const isContinued = series.isLive && !series.hasEnded;
    if (isContinued && samples.timestampMs(index) - series.lastMs > FAR_INTERVALS * series.intervalMs) return false;
    const copies = view.copiesOf(row, series, situation);
    const next = nextSample(series, copies, situation);
    if (typeof next !== 'object' || next.sample.record !== this.#record || next.sample.position !== index) return false;
    if (noteChoice(this.#moment, series, copies, next)) this.hasSwitched = true;
    return true;
  }

  #learnKind(row: number): void {
    const { view, reader } = this.#moment;
    if (view.spares.kind(row) === 0) reader.learnKinds(this.#entry, view);
  }
}
