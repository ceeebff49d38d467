import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { SeriesTable } from '@tandem/prometheus/series';
import { clusterId, type SamplesHeaders } from '@tandem/records';
import { SampleIndexFilter } from '@tandem/remote-write';

import { writeReject } from '../core/partition-context.ts';
import { keyText } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import { type SampleDrop, type TallyCount, tallyKeyOf } from '../ledger/tally.ts';
import { type OutOfOrderRule, OutOfOrderRules, type OutOfOrderSettings } from '../settings/output-settings.ts';
import { type BodyRewrite, BodyRewriter, type RewrittenBody, type Unreadable } from './body-rewriter.ts';
import { type OutputOptions, writeDeduped } from './deduped-output.ts';
import { RepeatTracker, type SampleJudge } from './repeat-tracker.ts';

interface FilterOptions extends OutputOptions {
  /** Receives the evidence for sender verdicts. */
  readonly watches: {
    repeated(cluster: string, replica: string, samples: number): void;
    checkSpacing(cluster: string, replica: string, timestampMs: number, table: SeriesTable): void;
  };
}

/** Describes why and how a record reaches the filter. */
interface FilterContext {
  readonly headers: SamplesHeaders;
  /** This is absent for non-HA records. */
  readonly epoch?: number;
  /** The judge of the open seam or fill, if any. */
  readonly judge?: SampleJudge | undefined;
  /** The record was first dropped as a standby's and is now being re-read. */
  readonly readAgain?: boolean;
  /** The offset at which the fill's term began, if the record supplies a fill or waited for one. */
  readonly fill?: number;
  /** The record is from the elected replica and waited for the fill. */
  readonly hasWaited?: boolean;
  /** The drop reason for samples that the judge rejects. Default: `seam`. */
  readonly drop?: 'seam' | 'fill';
  /** A previous owner has already counted the record's drops. */
  readonly counted?: boolean;
}

/** Removes repeated samples from records and writes the rest to `deduped`. */
export class RecordFilter {
  readonly #options: FilterOptions;
  readonly #bodies: BodyRewriter;
  #rules: OutOfOrderRules | undefined;

  constructor(options: FilterOptions) {
    this.#options = options;
    this.#bodies = new BodyRewriter(options.settings);
  }

  /**
   * Filters and emits a record, first extending the series index if the record reaches back beyond it. Returns a
   * promise only if it has to read the log.
   */
  pass(record: LogRecord, transaction: Transaction, context: FilterContext): Promise<void> | undefined {
    const { index } = this.#options.state;
    const key = keyText(record.key);
    const { span } = context.headers;
    index.touch(key, record.timestampMs);
    if (span !== undefined && span.minTimestampMs <= index.floorMs(key)) {
      return this.#lookBack(key, span.minTimestampMs).then(() => this.#rewrite(record, transaction, context));
    }
    return this.#rewrite(record, transaction, context);
  }

  async #lookBack(key: string, sinceMs: number): Promise<void> {
    const { state, metrics } = this.#options;
    await state.history.lookBack({ key, sinceMs, unwritten: this.#unwritten() }, state.index);
    metrics.lookBacks.inc();
  }

  #unwritten(): readonly OutgoingRecord[] {
    return this.#options.unwritten().flatMap((transaction) => transaction.outputs);
  }

  #rewrite(record: LogRecord, transaction: Transaction, context: FilterContext): Promise<void> | undefined {
    const { state } = this.#options;
    const { headers, epoch, fill } = context;
    const { protocol } = headers;
    if (record.value === null) {
      this.#reject(record, transaction, context, 'no-value', 'the record has no value');
      return undefined;
    }
    const key = keyText(record.key);
    const table = state.index.table(key);
    table.setEpoch(epoch ?? 0);
    const { replicaLabel, outOfOrder } = state.activeSettings.at(record.offset);
    const order = new RepeatTracker({
      table,
      judge: context.judge,
      rule: this.#resolveRule(outOfOrder, context),
      ahead: state.index.ahead(key),
      receivedAtMs: headers.receivedAtMs,
    });
    const body = {
      protocol,
      value: record.value,
      replicaLabel: epoch === undefined ? null : (headers.replicaLabel ?? replicaLabel),
      // Everything else in a standby's body is left for the elected replica to send.
      onlyKept: fill !== undefined,
    };
    const inOrder = this.#bodies.rewrite({ series: order, ...body });
    if (!inOrder.ok) return this.#unreadable(record, transaction, context, inOrder);
    if (inOrder.maxTimestampMs !== undefined) state.index.advanced(key, inOrder.maxTimestampMs);
    for (const part of inOrder.parts) writeDeduped(this.#options, transaction, record, { headers, epoch, fill, part });
    if (order.passed.length + order.possibleRepeats.length > 0)
      return this.#passOutOfOrder(record, transaction, context, { order, inOrder, body });
    this.#count(record, { order, inOrder }, transaction, context);
    return undefined;
  }

  /** Rewrites a body a second time to emit its out-of-order samples in a separate record. */
  async #passOutOfOrder(
    record: LogRecord,
    transaction: Transaction,
    context: FilterContext,
    { order, inOrder, body }: Counted & { readonly body: Omit<BodyRewrite, 'series'> },
  ): Promise<void> {
    const { headers, epoch, fill } = context;
    const range = { key: keyText(record.key), epoch: epoch ?? 0, unwritten: this.#unwritten() };
    for (const sample of await this.#options.state.emitted.takeNew(order.undecided(), range)) order.pass(sample);
    if (order.passed.length === 0) {
      this.#count(record, { order, inOrder }, transaction, context);
      return;
    }
    const positions = order.passed.map(({ position }) => position).sort((a, b) => a - b);
    const outOfOrder = this.#bodies.rewrite({
      ...body,
      series: new SampleIndexFilter(true, positions),
      onlyKept: true,
    });
    this.#count(record, { order, inOrder, ...(outOfOrder.ok && { outOfOrder }) }, transaction, context);
    // Its samples have just been counted.
    if (!outOfOrder.ok) return this.#unreadable(record, transaction, { ...context, readAgain: true }, outOfOrder);
    for (const part of outOfOrder.parts)
      writeDeduped(this.#options, transaction, record, { headers, epoch, fill, part, outOfOrder: true });
  }

  #unreadable(
    record: LogRecord,
    transaction: Transaction,
    context: FilterContext,
    { problem, tainted }: Unreadable,
  ): Promise<void> | undefined {
    this.#reject(record, transaction, context, problem.code, problem.message);
    if (!tainted) return undefined;
    // The table has seen samples that will never be emitted, so it is rebuilt from `deduped`.
    const { index, emitted } = this.#options.state;
    const key = keyText(record.key);
    emitted.invalidate(key);
    return this.#lookBack(key, index.floorMs(key) + 1);
  }

  /** Rejects a record unless a previous owner did. A re-read record's samples were already counted on arrival. */
  #reject(
    record: LogRecord,
    transaction: Transaction,
    { headers, readAgain = false, counted = false, fill }: FilterContext,
    reason: string,
    detail: string,
  ): void {
    if (counted) return;
    const samples = readAgain || fill !== undefined ? 0 : headers.samples;
    writeReject(this.#options, record, transaction, reason, detail, samples);
  }

  /** Returns the out-of-order rule for a record. A standby's samples are never emitted out of order. */
  #resolveRule(settings: OutOfOrderSettings, context: FilterContext): OutOfOrderRule {
    const { headers, epoch, fill, hasWaited = false } = context;
    const { tenant, pair } = headers;
    if (fill !== undefined && !hasWaited) return 'drop';
    if (this.#rules?.settings !== settings) this.#rules = new OutOfOrderRules(settings);
    if (pair === undefined || epoch === undefined) return this.#rules.of(tenant);
    return this.#rules.of(tenant, clusterId(tenant, pair.cluster));
  }

  #count(record: LogRecord, filtered: Counted, transaction: Transaction, context: FilterContext): void {
    const { headers, epoch, judge, readAgain = false } = context;
    const { inOrder, outOfOrder } = filtered;
    const passed = outOfOrder?.keptSamples ?? 0;
    if (judge === undefined) this.#watch(record, headers, inOrder.droppedSamples - passed);
    const { tally } = transaction;
    const tallyKey = tallyKeyOf(record, headers, readAgain ? epoch : undefined);
    tally.count(tallyKey, emittedCounts(inOrder.keptSamples + passed, context));
    for (const { reason, samples } of dropCounts(filtered, context)) tally.dropped(tallyKey, reason, samples);
    if (judge !== undefined) tally.count(tallyKeyOf(record, headers, epoch), findingCounts(context));
    if (passed > 0) transaction.afterCommit(() => this.#options.metrics.outOfOrder.inc(passed));
  }

  /** Reports repeats and sample spacing for the sender verdicts. */
  #watch({ key, timestampMs }: LogRecord, { tenant, pair }: SamplesHeaders, repeated: number): void {
    if (pair === undefined) return;
    const { watches, state } = this.#options;
    const cluster = clusterId(tenant, pair.cluster);
    if (repeated > 0) watches.repeated(cluster, pair.replica, repeated);
    watches.checkSpacing(cluster, pair.replica, timestampMs, state.index.table(keyText(key)));
  }
}

/** The result of filtering one body. */
interface Counted {
  readonly inOrder: RewrittenBody;
  /** This is absent if no samples are emitted out of order. */
  readonly outOfOrder?: RewrittenBody;
  readonly order: RepeatTracker;
}

function emittedCounts(emitted: number, { readAgain = false, fill }: FilterContext): TallyCount {
  return { emitted, filled: fill === undefined ? 0 : emitted, caughtUp: readAgain ? emitted : 0 };
}

/** Returns a record's drops, unless they were counted on arrival or by a previous owner. */
function dropCounts(
  { inOrder, outOfOrder, order }: Counted,
  { readAgain = false, counted = false, fill, drop = 'seam' }: FilterContext,
): readonly { readonly reason: SampleDrop; readonly samples: number }[] {
  if (readAgain || counted || fill !== undefined) return [];
  return [
    { reason: drop, samples: order.refused },
    { reason: 'out-of-order', samples: order.outOfOrder - (outOfOrder?.keptSamples ?? 0) },
    { reason: 'repeat', samples: inOrder.droppedSamples - order.refused - order.outOfOrder },
  ];
}

/** Takes the seam's findings, and discards them if a previous owner counted them. */
function findingCounts({ judge, counted = false }: FilterContext): TallyCount {
  const findings = judge?.takeFindings?.();
  return counted || findings === undefined ? {} : findings;
}
