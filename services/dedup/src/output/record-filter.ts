import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { SeriesTable } from '@tandem/prometheus/series';
import { clusterIdOf, encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { encodingOf, SampleIndexFilter, type TargetRuns } from '@tandem/remote-write';

import type { SettingsOf } from '../election/overrides.ts';
import { keyText } from '../replica-record.ts';
import { type OutOfOrderRule, outOfOrderResolver, type OutOfOrderSettings } from '../settings/output-settings.ts';
import { type BodyRewrite, BodyRewriter, type Part, type RewrittenBody, type Unreadable } from './body-rewriter.ts';
import { BodySamples } from './body-samples.ts';
import { runsOf } from './body-targets.ts';
import { type OutputOptions, writeDeduped } from './deduped-output.ts';
import type { Origin } from './emitted-targets.ts';
import { writeReject } from './rejects.ts';
import { RepeatTracker, type SampleGate } from './repeat-tracker.ts';
import { tallyKeyOf } from './tally.ts';
import type { Transaction } from './transaction.ts';

interface FilterOptions extends OutputOptions {
  /** Receives the evidence for sender verdicts, by cluster id. */
  readonly watches: ReadonlyMap<string, { filtered(replica: string, repeats: number, table: SeriesTable): void }>;
}

/** Describes why and how a record reaches the filter. */
interface FilterContext {
  readonly headers: SamplesHeaders;
  /** This is absent for non-HA records. */
  readonly epoch?: number;
  /** The newest timestamp that the replica has sent, Unix ms. */
  readonly seenMs?: number;
  /** The targets of the samples, if the caller has looked them up. */
  readonly runs?: TargetRuns;
  /** Lets the merge hold samples back. Without it, every sample that is newer than its series' last one passes. */
  readonly gate?: SampleGate | undefined;
  /** The record waited in the log for an election, and its samples were counted as dropped on arrival. */
  readonly readAgain?: boolean;
}

/** A body whose samples have been judged. */
interface JudgedBody {
  readonly body: Omit<BodyRewrite, 'series'>;
  /** The body with all its samples. */
  readonly whole: RewrittenBody;
  readonly order: RepeatTracker;
}

/** Why samples that are no repeats go to `rejects`. */
const LATE = {
  'too-late':
    'its samples are over an hour behind their series, or from a time that the output has from another replica',
  'out-of-order':
    'its samples came after newer ones; "dedup.out_of_order: pass" forwards those to a store that takes them',
};

/** Removes repeated samples from records and writes the rest to `deduped`. */
export class RecordFilter {
  readonly #options: FilterOptions;
  readonly #bodies: BodyRewriter;
  readonly #samples = new BodySamples();
  #rules: { readonly settings: OutOfOrderSettings; readonly of: SettingsOf<OutOfOrderRule> } | undefined;

  constructor(options: FilterOptions) {
    this.#options = options;
    this.#bodies = new BodyRewriter(options.settings);
  }

  /**
   * Filters and emits a record, first extending the series index if the record reaches back beyond it. Returns a
   * promise only if it has to read the log.
   */
  pass(record: LogRecord, transaction: Transaction, context: FilterContext): Promise<void> | undefined {
    const reading = this.prepare(record, context.headers);
    if (reading === undefined) return this.#judge(record, transaction, context);
    return reading.then(() => this.#judge(record, transaction, context));
  }

  /** Makes the series index cover a record, and some time before it. This may replace the table of its key. */
  prepare(record: LogRecord, { span }: SamplesHeaders, historyMs = 0): Promise<void> | undefined {
    const { index } = this.#options.state;
    const key = keyText(record.key);
    index.touch(key, record.timestampMs);
    index.prune(key);
    if (span === undefined || span.minTimestampMs - historyMs > index.floorMs(key)) return undefined;
    return this.lookBack(key, span.minTimestampMs - historyMs);
  }

  /** Replaces a key's table with one that covers its samples from a time on, Unix ms, and all that it covered before. */
  async lookBack(key: string, sinceMs: number): Promise<void> {
    const { state, metrics } = this.#options;
    await state.history.lookBack({ key, sinceMs, unwritten: this.#unwritten() }, state.index);
    metrics.lookBacks.inc();
  }

  #unwritten(): readonly OutgoingRecord[] {
    return this.#options.unwritten().flatMap((transaction) => transaction.outputs);
  }

  #judge(record: LogRecord, transaction: Transaction, context: FilterContext): Promise<void> | undefined {
    const { index, activeSettings } = this.#options.state;
    const { headers, epoch, gate } = context;
    if (record.value === null) {
      this.#reject(record, transaction, context, 'no-value', 'the record has no value');
      return undefined;
    }
    const { replicaLabel, outOfOrder } = activeSettings.at(record.offset);
    const body = {
      protocol: headers.protocol,
      value: record.value,
      replicaLabel: epoch === undefined ? null : (headers.replicaLabel ?? replicaLabel),
    };
    const samples = this.#samples.clear();
    // Nearly all bodies keep every sample, so the walk that lists the samples also writes the result.
    const whole = this.#bodies.rewrite({ series: samples, ...body });
    if (!whole.ok) {
      this.#reject(record, transaction, context, whole.problem.code, whole.problem.message);
      return undefined;
    }
    const key = keyText(record.key);
    const table = index.table(key);
    table.setSource(index.sources(key).idOf(epoch, headers.pair?.replica), context.seenMs);
    const rule = this.#resolveRule(outOfOrder, context);
    const { receivedAtMs } = headers;
    const origin = originOf(context);
    const runs = context.runs ?? (origin && runsOf({ headers, ...body }, this.#options.settings.maxDecodedBytes));
    const order = new RepeatTracker({ table, samples, gate, runs, rule, ahead: index.ahead(key), headers });
    order.judge();
    if (origin && runs) index.targets(key).noteBody(samples, runs, origin, receivedAtMs, order.dropped);
    return this.#emit(record, transaction, context, { body, whole, order });
  }

  #emit(
    record: LogRecord,
    transaction: Transaction,
    context: FilterContext,
    judged: JudgedBody,
  ): Promise<void> | undefined {
    const { body, whole, order } = judged;
    const { headers, epoch, seenMs } = context;
    const series = order.dropped.length === 0 ? undefined : new SampleIndexFilter(false, order.dropped);
    const inOrder = series === undefined ? whole : this.#bodies.rewrite({ ...body, series });
    if (!inOrder.ok) return this.#undo(record, transaction, context, inOrder);
    for (const part of inOrder.parts)
      writeDeduped(this.#options, transaction, record, { headers, epoch, seenMs, part });
    if (order.passed.length + order.possibleRepeats.length + order.tooLate.length + order.refused.length > 0) {
      return this.#passOutOfOrder(record, transaction, context, judged);
    }
    this.#count(record, transaction, context, judged, 0);
    return undefined;
  }

  /** Writes some samples to `rejects`, as a record of `samples` with only them. */
  #rejectLate(
    record: LogRecord,
    transaction: Transaction,
    context: FilterContext,
    judged: JudgedBody & { reason: keyof typeof LATE },
  ): void {
    const { tenant, pair, protocol, receivedAtMs } = context.headers;
    const { order, reason } = judged;
    const positions = (reason === 'too-late' ? order.tooLate : order.refused).toSorted((a, b) => a - b);
    if (positions.length === 0) return;
    const series = new SampleIndexFilter(true, positions);
    const late = this.#bodies.rewrite({ ...judged.body, replicaLabel: null, series, onlyKept: true });
    const recordOf = ({ value, samples, minTimestampMs = 0, maxTimestampMs = 0 }: Part): LogRecord => {
      const own = { tenant, protocol, samples, receivedAtMs, span: { minTimestampMs, maxTimestampMs } };
      const encoding = encodingOf(value) === 'compact' && ({ encoding: 'compact' } as const);
      const headers = encodeSamplesHeaders({ ...own, ...(pair && { pair }), ...encoding, downTargets: [] });
      return { ...record, value, headers };
    };
    for (const one of late.ok ? late.parts.map(recordOf) : [record]) {
      writeReject(this.#options, one, transaction, reason, LATE[reason]);
    }
  }

  /** Rewrites a body once more to emit its out-of-order samples in a separate record. */
  async #passOutOfOrder(
    record: LogRecord,
    transaction: Transaction,
    context: FilterContext,
    judged: JudgedBody,
  ): Promise<void> {
    const { headers, epoch } = context;
    const { order, body } = judged;
    const source = { epoch: epoch ?? 0, replica: epoch === undefined ? '' : (headers.pair?.replica ?? '') };
    const range = { ...source, key: keyText(record.key), unwritten: this.#unwritten() };
    const { taken, ofOthers } = await this.#options.state.emitted.takeNew(order.undecided(), range, (sample) =>
      order.mayPass(sample),
    );
    for (const sample of taken) order.settle(sample);
    // A replica that keeps its order has had its chance to fill that time.
    if (headers.unordered === true) for (const sample of ofOthers) order.reject(sample);
    for (const reason of ['too-late', 'out-of-order'] as const)
      this.#rejectLate(record, transaction, context, { ...judged, reason });
    const positions = order.passed.map(({ position }) => position).sort((a, b) => a - b);
    const series = new SampleIndexFilter(true, positions);
    const late = positions.length === 0 ? undefined : this.#bodies.rewrite({ ...body, series, onlyKept: true });
    this.#count(record, transaction, context, judged, late?.ok === true ? late.keptSamples : 0);
    // Its samples have just been counted.
    if (late?.ok === false) return this.#undo(record, transaction, { ...context, readAgain: true }, late);
    for (const part of late?.parts ?? []) {
      writeDeduped(this.#options, transaction, record, { headers, epoch, part, outOfOrder: true });
    }
  }

  /** Rejects a record whose samples the table has already recorded, and rebuilds the table from `deduped`. */
  #undo(record: LogRecord, transaction: Transaction, context: FilterContext, { problem }: Unreadable): Promise<void> {
    this.#reject(record, transaction, context, problem.code, problem.message);
    const { index, emitted } = this.#options.state;
    const key = keyText(record.key);
    emitted.invalidate(key);
    return this.lookBack(key, index.floorMs(key) + 1);
  }

  #reject(
    record: LogRecord,
    transaction: Transaction,
    { headers, readAgain = false }: FilterContext,
    reason: string,
    detail: string,
  ): void {
    writeReject(this.#options, record, transaction, reason, detail, readAgain ? 0 : headers.samples);
  }

  #resolveRule(settings: OutOfOrderSettings, { headers, epoch }: FilterContext): OutOfOrderRule {
    const { tenant, pair } = headers;
    if (this.#rules?.settings !== settings) this.#rules = { settings, of: outOfOrderResolver(settings) };
    if (pair === undefined || epoch === undefined) return this.#rules.of(tenant);
    return this.#rules.of(tenant, clusterIdOf(tenant, pair.cluster));
  }

  /** @param passed the number of samples that are emitted out of order */
  #count(
    record: LogRecord,
    transaction: Transaction,
    { headers, epoch, readAgain = false }: FilterContext,
    { whole, order }: JudgedBody,
    passed: number,
  ): void {
    const { tally } = transaction;
    const { dropped, held, outOfOrder, tooLate } = order;
    const emitted = whole.keptSamples - dropped.length + passed;
    if (passed > 0) transaction.afterCommit(() => this.#options.metrics.outOfOrder.inc(passed));
    if (readAgain) {
      tally.count(tallyKeyOf(record, headers, epoch), { emitted, caughtUp: emitted });
      return;
    }
    const tallyKey = tallyKeyOf(record, headers);
    const notNewer = dropped.length - held.seam - held.fill;
    tally.count(tallyKey, { emitted });
    tally.dropped(tallyKey, 'seam', held.seam);
    tally.dropped(tallyKey, 'fill', held.fill);
    tally.dropped(tallyKey, 'out-of-order', outOfOrder - passed);
    tally.dropped(tallyKey, 'reject', tooLate.length);
    tally.dropped(tallyKey, 'repeat', notNewer - outOfOrder - tooLate.length);
    const { tenant, pair } = headers;
    if (pair === undefined) return;
    const table = this.#options.state.index.table(keyText(record.key));
    this.#options.watches.get(clusterIdOf(tenant, pair.cluster))?.filtered(pair.replica, notNewer - passed, table);
  }
}

/** Returns `undefined` for a non-HA record, and for one without samples. */
function originOf({ headers: { pair, span, receivedAtMs }, epoch, seenMs }: FilterContext): Origin | undefined {
  if (pair === undefined || epoch === undefined || span === undefined) return undefined;
  return { replica: pair.replica, epoch, seenMs: seenMs ?? Math.min(span.maxTimestampMs, receivedAtMs) };
}
