import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { SeriesTable } from '@tandem/prometheus/series';
import { clusterIdOf, encodeSamplesHeaders } from '@tandem/records';
import { encodingOf, type Failure, SampleIndexFilter, type TargetRuns } from '@tandem/remote-write';

import { type ReplicaRecord, tableKeyOf } from '../replica-record.ts';
import { type Body, type Part, rewriteBody, runsOf, selectSamples } from './bodies.ts';
import { BodySamples } from './body-samples.ts';
import { bodyOf, type OutputOptions, writeDeduped } from './deduped-output.ts';
import { writeReject } from './rejects.ts';
import { RepeatTracker, type SampleGate } from './repeat-tracker.ts';
import { tallyKeyOf } from './tally.ts';
import type { Transaction } from './transaction.ts';

interface FilterWatch {
  filtered(replica: string, repeats: number, table: SeriesTable): void;
  sentByElected(replica: string, keys: readonly number[]): void;
}

interface FilterOptions extends OutputOptions {
  /** Receives the evidence for sender verdicts, by cluster id. */
  readonly watches: ReadonlyMap<string, FilterWatch>;
}

/** A record that reaches the filter, and how it does. */
export interface Passage extends ReplicaRecord {
  readonly transaction: Transaction;
  /** This is absent for non-HA records. */
  readonly epoch?: number | undefined;
  /** The targets of the samples, if the caller has looked them up. */
  readonly runs?: TargetRuns;
  /** The record waited in the log for an election, and its samples were counted as dropped on arrival. */
  readonly readAgain?: boolean;
}

/** What is known of a record's sender. */
interface Sending {
  /** Without any, every sample that is newer than its series' last one passes. */
  readonly gates: readonly SampleGate[];
  /** The newest timestamp of its earlier records, Unix ms, or `-Infinity`. */
  readonly reachedMs: number;
}

const UNKNOWN_SENDER: Sending = { gates: [], reachedMs: -Infinity };

/** Why samples that are no repeats go to `rejects`. */
const LATE = {
  'too-late':
    'its samples are from a time that the output has from another replica, or over an hour late with "dedup.out_of_order: drop"',
  'out-of-order': 'its samples came after newer ones, and "dedup.out_of_order: drop" keeps those from the stores',
};

/** Removes repeated samples from records and writes the rest to `deduped`. */
export class RecordFilter {
  readonly #options: FilterOptions;
  readonly #samples = new BodySamples();

  constructor(options: FilterOptions) {
    this.#options = options;
  }

  /**
   * Filters and emits a record, first extending the series index if the record reaches back beyond it. Returns a
   * promise only if it has to read the log.
   */
  pass(passage: Passage, sending = UNKNOWN_SENDER): Promise<void> | undefined {
    const reading = this.prepare(passage);
    return reading === undefined ? this.#judge(passage, sending) : reading.then(() => this.#judge(passage, sending));
  }

  /** Makes the series index cover a record, and some time before it. This may replace the table of its key. */
  prepare({ record, headers: { span } }: ReplicaRecord, historyMs = 0): Promise<void> | undefined {
    const { index } = this.#options.state;
    const key = tableKeyOf(record.key);
    index.touch(key, record.timestampMs);
    index.prune(key);
    if (span === undefined || index.covers(key, span.minTimestampMs - historyMs)) return undefined;
    return this.lookBack(key, span.minTimestampMs - historyMs);
  }

  /** Replaces a key's table with one that covers its samples from a time on, Unix ms, and all that it covered before. */
  async lookBack(key: string, sinceMs: number): Promise<void> {
    const { state, metrics } = this.#options;
    await state.history.lookBack([key], sinceMs, this.#unwritten(), state.index);
    metrics.lookBacks.inc();
  }

  #unwritten(): readonly OutgoingRecord[] {
    return this.#options.unwritten().flatMap((transaction) => transaction.outputs);
  }

  #judge(passage: Passage, { gates, reachedMs }: Sending): Promise<void> | undefined {
    const { settings, state } = this.#options;
    const { index } = state;
    const { record, headers, transaction, epoch } = passage;
    const { tenant, pair, receivedAtMs } = headers;
    if (record.value === null) {
      this.#reject(passage, 'no-value', 'the record has no value');
      return undefined;
    }
    const body = bodyOf(this.#options, passage, epoch !== undefined);
    const samples = this.#samples.clear();
    // Nearly all bodies keep every sample, so the walk that lists the samples also writes the result.
    const whole = rewriteBody(body, settings, samples);
    if (!whole.ok) {
      this.#reject(passage, whole.problem.code, whole.problem.message);
      return undefined;
    }
    const key = tableKeyOf(record.key);
    const table = index.table(key);
    table.setSource(index.sources(key).idOf(epoch, pair?.replica), epoch === undefined ? NaN : receivedAtMs);
    const clusterId = pair === undefined || epoch === undefined ? undefined : clusterIdOf(tenant, pair.cluster);
    const rule = state.activeSettings.rules(record.offset).outOfOrder(tenant, clusterId);
    const order = new RepeatTracker({ table, samples, gates, rule, ahead: index.ahead(key), headers });
    order.judge();
    const { dropped } = order;
    if (pair !== undefined && clusterId !== undefined && headers.span !== undefined) {
      const runs = passage.runs ?? runsOf(body, settings);
      index.targets(key).noteBody(samples, runs);
      if (pair.isGuest !== true) this.#options.watches.get(clusterId)?.sentByElected(pair.replica, runs.keys);
    }
    const inOrder = dropped.length === 0 ? whole : rewriteBody(body, settings, new SampleIndexFilter(false, dropped));
    if (!inOrder.ok) return this.#undo(passage, inOrder);
    for (const part of inOrder.parts) writeDeduped(this.#options, transaction, record, { headers, epoch, part });
    if (order.passed.length + order.possibleRepeats.length + order.tooLate.length + order.refused.length > 0) {
      const newestMs = Math.max(reachedMs, Math.min(headers.span?.maxTimestampMs ?? -Infinity, receivedAtMs));
      const isLateReading = rule === 'pass' && epoch !== undefined;
      return this.#passOutOfOrder(passage, body, order, whole.keptSamples, isLateReading ? newestMs : -Infinity);
    }
    this.#count(passage, order, whole.keptSamples, 0);
    return undefined;
  }

  /** Writes some samples to `rejects`, as a record of `samples` with only them. */
  #rejectLate(
    { record, headers, transaction }: Passage,
    positions: readonly number[],
    reason: keyof typeof LATE,
  ): void {
    const { tenant, pair, protocol, receivedAtMs } = headers;
    if (positions.length === 0) return;
    // A retry removes this label, and the settings may name another by then.
    const { replicaLabel } = bodyOf(this.#options, { record, headers }, pair !== undefined);
    const origin = pair !== undefined && replicaLabel !== null && { pair, replicaLabel };
    const late = selectSamples({ headers, value: record.value, replicaLabel: null }, this.#options.settings, positions);
    const recordOf = ({ value, samples, minTimestampMs = 0, maxTimestampMs = 0 }: Part): LogRecord => {
      const own = { tenant, protocol, samples, receivedAtMs, span: { minTimestampMs, maxTimestampMs } };
      const encoding = encodingOf(value) === 'compact' && ({ encoding: 'compact' } as const);
      const ofPart = encodeSamplesHeaders({ ...own, ...origin, ...encoding, downTargets: [] });
      return { ...record, value, headers: ofPart };
    };
    for (const one of late.ok ? late.parts.map(recordOf) : [record]) {
      writeReject(this.#options, one, transaction, reason, LATE[reason]);
    }
  }

  /** Rewrites a body once more to emit its out-of-order samples in a separate record. */
  async #passOutOfOrder(
    passage: Passage,
    body: Body,
    order: RepeatTracker,
    samples: number,
    reachedMs: number,
  ): Promise<void> {
    const { record, headers, transaction, epoch } = passage;
    const source = { epoch: epoch ?? 0, replica: epoch === undefined ? '' : (headers.pair?.replica ?? '') };
    const range = { ...source, reachedMs, key: tableKeyOf(record.key), unwritten: this.#unwritten() };
    const { taken, ofOthers } = await this.#options.state.emitted.takeNew(order.undecided(), range, (sample) =>
      order.mayPass(sample),
    );
    for (const sample of taken) order.settle(sample);
    for (const sample of ofOthers) order.reject(sample);
    this.#rejectLate(passage, order.tooLate, 'too-late');
    this.#rejectLate(passage, order.refused, 'out-of-order');
    const positions = order.passed.map(({ position }) => position);
    const late = positions.length === 0 ? undefined : selectSamples(body, this.#options.settings, positions);
    this.#count(passage, order, samples, late?.ok === true ? late.keptSamples : 0);
    // Its samples have just been counted.
    if (late?.ok === false) return this.#undo({ ...passage, readAgain: true }, late);
    for (const part of late?.parts ?? []) {
      writeDeduped(this.#options, transaction, record, { headers, epoch, part, outOfOrder: true });
    }
  }

  /** Rejects a record whose samples the table has already recorded, and rebuilds the table from `deduped`. */
  #undo(passage: Passage, { problem }: Failure): Promise<void> {
    this.#reject(passage, problem.code, problem.message);
    const { index, emitted } = this.#options.state;
    const key = tableKeyOf(passage.record.key);
    emitted.invalidate(key);
    return this.lookBack(key, index.floorMs(key) + 1);
  }

  #reject({ record, headers, transaction, readAgain = false }: Passage, reason: string, detail: string): void {
    writeReject(this.#options, record, transaction, reason, detail);
    if (!readAgain) transaction.tally.dropped(tallyKeyOf(record, headers), 'reject', headers.samples);
  }

  /** Counts a body's samples, of which `passed` are emitted out of order. */
  #count(passage: Passage, order: RepeatTracker, samples: number, passed: number): void {
    const { record, headers, transaction, epoch, readAgain = false } = passage;
    const { tally } = transaction;
    const { dropped, held, outOfOrder, lateMarkers, tooLate } = order;
    const emitted = samples - dropped.length + passed;
    if (passed > 0) transaction.afterCommit(() => this.#options.metrics.outOfOrder.inc(passed));
    if (readAgain) {
      tally.count(tallyKeyOf(record, headers, epoch), { emitted, caughtUp: emitted });
      return;
    }
    const tallyKey = tallyKeyOf(record, headers);
    const notNewer = dropped.length - held.seam - held.fill - held.standby - lateMarkers;
    tally.count(tallyKey, { emitted });
    tally.dropped(tallyKey, 'seam', held.seam);
    tally.dropped(tallyKey, 'fill', held.fill);
    tally.dropped(tallyKey, 'standby', held.standby);
    tally.dropped(tallyKey, 'late-marker', lateMarkers);
    tally.dropped(tallyKey, 'out-of-order', outOfOrder - passed);
    tally.dropped(tallyKey, 'reject', tooLate.length);
    tally.dropped(tallyKey, 'repeat', notNewer - outOfOrder - tooLate.length);
    const { tenant, pair } = headers;
    if (pair === undefined || pair.isGuest === true) return;
    const table = this.#options.state.index.table(tableKeyOf(record.key));
    this.#options.watches.get(clusterIdOf(tenant, pair.cluster))?.filtered(pair.replica, notNewer - passed, table);
  }
}
