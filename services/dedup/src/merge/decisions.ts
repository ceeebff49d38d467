import { SampleIndexFilter } from '@tandem/remote-write';

import { BodyRewriter } from '../output/body-rewriter.ts';
import { writeDeduped } from '../output/deduped-output.ts';
import { tallyKeyOf } from '../output/tally.ts';
import { NOTHING_HELD } from '../output/watermark.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { wasSentBefore } from './copy.ts';
import { type Moment, noteChoice } from './moment.ts';
import { type Candidate, nextSample } from './next-sample.ts';
import { markOrphans } from './orphan-marker.ts';
import { type Copy, GRACE_MS, isOrphan, mayBeOrphan, type Series, type Spare, type SpareRecord } from './series.ts';

/** The spare samples of one record that are emitted together. */
interface Selection {
  readonly record: SpareRecord;
  readonly positions: number[];
  /** Whether they continue series from before the election. Otherwise they fill holes. */
  readonly isCaughtUp: boolean;
}

/** The watermark waits for series up to this interval and delay. Slower ones would stall it for minutes. */
const WAITED_FOR_MS = 66_000;

/** Decides on the open series of a stream at one moment, and emits the chosen samples. */
export class Decisions {
  readonly #moment: Moment;
  /** A series' samples may have to leave in another order than their records came, so each round is in log order. */
  readonly #rounds: Map<number, Selection>[] = [];
  readonly #orphans: number[] = [];
  /** Whether a series waits for time to pass. */
  isWaiting = false;
  /** The oldest last sample among the waiting series that the watermark waits for, Unix ms. */
  waitingFromMs = Infinity;
  /** What waits although the pace of its series does not announce it. */
  readonly held = { ...NOTHING_HELD };
  /** The earliest time that a replica had reached with an emitted sample, Unix ms. */
  seenFromMs = Infinity;
  /** Whether a series has changed its source or has ended. */
  hasSwitched = false;

  constructor(moment: Moment) {
    this.#moment = moment;
  }

  /** @param marksOrphans whether series without a replica get their stale markers now */
  async run(marksOrphans: boolean): Promise<void> {
    const { view, situation, options, stream } = this.#moment;
    for (const row of view.open) {
      this.#decide(row, marksOrphans);
      if (!view.isOpen(row, situation)) view.open.delete(row);
    }
    options.state.watermark.noteHeld(keyText(stream.key), this.held.sampleMs, this.held.markerMs);
    for (const round of this.#rounds) await this.#emit(round);
    if (this.#orphans.length > 0) await markOrphans(this.#moment, this.#orphans);
  }

  #decide(row: number, marksOrphans: boolean): void {
    const { view, situation, elected } = this.#moment;
    let series = view.seriesOf(row, situation);
    const wasCurrent = series.isCurrent;
    let copies = view.copiesOf(row, series, situation);
    let next = nextSample(series, copies, situation);
    let round = 0;
    for (let previous: Candidate['sample'] | undefined; typeof next === 'object';) {
      const { sample } = next;
      const { record, position, timestampMs, value, isStale } = sample;
      if (previous !== undefined && wasSentBefore(sample, previous)) round++;
      this.#select(round, record, position, !wasCurrent && record.replica === elected.replica);
      if (noteChoice(this.#moment, series, copies, next)) this.hasSwitched = true;
      if (isStale) this.#countReleased();
      view.table.setSource(view.sources.idOf(elected.epoch, record.replica), this.#seenMs(record));
      view.table.record(row, timestampMs, value, isStale);
      for (const copy of copies)
        while ((copy.samples[copy.newerFrom]?.timestampMs ?? Infinity) <= timestampMs) copy.newerFrom++;
      series = view.seriesOf(row, situation);
      // A sample that a wrong clock stamped after the marker must not bring the series back.
      if (isStale) copies = view.copiesOf(row, series, situation);
      next = nextSample(series, copies, situation);
      previous = sample;
    }
    this.#hold(series, copies, next === 'wait');
    view.spares.trim(row, -Infinity);
    if (marksOrphans && isOrphan(series, copies, situation)) {
      this.#orphans.push(row);
      this.hasSwitched = true;
    } else if (next === 'wait' || (copies.length === 0 && mayBeOrphan(series, situation)))
      this.#wait(series, next === 'wait');
  }

  #wait({ isLive, hasEnded, lastMs, seenMs, intervalMs }: Series, isTimed: boolean): void {
    this.isWaiting ||= isTimed;
    if (!isLive || hasEnded || !(intervalMs <= WAITED_FOR_MS) || seenMs - lastMs > WAITED_FOR_MS) return;
    this.waitingFromMs = Math.min(this.waitingFromMs, lastMs);
  }

  #hold(series: Series, copies: readonly Copy[], isTimed: boolean): void {
    const { isLive, hasEnded, lastMs, intervalMs } = series;
    const isRunning = isLive && !hasEnded;
    for (const { samples, newerFrom } of copies) {
      // Another replica's marker may follow a sample at any distance.
      const first = samples.find(({ isStale }, at) => at >= newerFrom && isStale === isRunning);
      if (first === undefined || (isRunning && first.timestampMs >= lastMs + intervalMs / 2)) continue;
      if (!isRunning && !isTimed && !this.#mayStart(series, first, samples)) continue;
      const kind = isRunning ? 'markerMs' : 'sampleMs';
      this.held[kind] = Math.min(this.held[kind], first.timestampMs);
    }
  }

  /** Checks whether dedup may still start a series with this spare before the watermark passes it. */
  #mayStart({ isLive }: Series, first: Spare, samples: readonly Spare[]): boolean {
    const ageMs = this.#moment.situation.nowMs - first.record.arrivedMs;
    // A standby's new series needs a second sample, and then the grace period.
    return isLive ? ageMs <= WAITED_FOR_MS : ageMs + GRACE_MS <= WAITED_FOR_MS && samples.at(-1)?.isStale === false;
  }

  #countReleased(): void {
    const { transaction, options } = this.#moment;
    transaction.afterCommit(() => options.metrics.fillMarkers.inc({ verdict: 'released' }));
  }

  #select(round: number, record: SpareRecord, position: number, isCaughtUp: boolean): void {
    const selections = (this.#rounds[round] ??= new Map());
    const key = 2 * record.offset + Number(!isCaughtUp);
    const selection = selections.get(key);
    if (selection === undefined) selections.set(key, { record, positions: [position], isCaughtUp });
    else selection.positions.push(position);
  }

  #seenMs({ replica, arrivedMs }: SpareRecord): number {
    const progress = this.#moment.situation.replicas.find((other) => other.replica === replica);
    return Math.min(progress?.reachedMs ?? arrivedMs, arrivedMs);
  }

  async #emit(round: ReadonlyMap<number, Selection>): Promise<void> {
    const { reader, stream } = this.#moment;
    const selections = [...round].sort(([a], [b]) => a - b).map(([, selection]) => selection);
    const offsets = selections.map(({ record }) => record.offset);
    let at = 0;
    for await (const entry of reader.fetch(stream, offsets)) {
      const selection = selections[at++];
      if (selection === undefined || entry === undefined || !this.#write(entry, selection)) this.#countLost();
    }
  }

  #write(entry: ReplicaRecord, { record: spare, positions, isCaughtUp }: Selection): boolean {
    const { options, reader, transaction, elected, offset } = this.#moment;
    const { record, headers } = entry;
    const body = new BodyRewriter(options.settings).rewrite({
      protocol: headers.protocol,
      value: record.value ?? new Uint8Array(),
      replicaLabel: reader.replicaLabelOf(entry),
      series: new SampleIndexFilter(
        true,
        positions.toSorted((a, b) => a - b),
      ),
      onlyKept: true,
    });
    if (!body.ok) return false;
    const { epoch } = elected;
    const emitted = { headers, epoch, seenMs: this.#seenMs(spare), fill: isCaughtUp ? undefined : offset };
    this.seenFromMs = Math.min(this.seenFromMs, emitted.seenMs);
    for (const part of body.parts) writeDeduped(options, transaction, record, { ...emitted, part });
    const samples = body.keptSamples;
    if (isCaughtUp)
      transaction.tally.count(tallyKeyOf(record, headers, epoch), { emitted: samples, caughtUp: samples });
    else transaction.tally.count(tallyKeyOf(record, headers), { emitted: samples, filled: samples });
    return true;
  }

  #countLost(): void {
    const { transaction, options, stream } = this.#moment;
    transaction.afterCommit(() => {
      options.metrics.fillForgotten.inc();
      options.logger.warn({ ...stream.name }, 'cannot fill a hole: the record with its samples can no longer be read');
    });
  }
}
