import { type SeamFindings } from './election/seam-table.ts';
import { clusterId, type SamplesHeaders } from '@tandem/records';
import { PlaceTracker } from '@tandem/remote-write';
import { type LogRecord, type OutgoingRecord } from '@tandem/log';

import { BodyReworker, type Rework, type Reworked, type Unreadable } from './body.ts';
import { keyText } from './bytes.ts';
import { writeDeduped } from './deduped-output.ts';
import { placeOf } from './ledger/place-of.ts';
import { type SampleDrop, type TallyCount } from './ledger/tally.ts';
import {
  OrderTracker,
  type OutOfOrderRule,
  OutOfOrderRules,
  type OutOfOrderSettings,
  type SampleJudge,
} from './out-of-order.ts';
import { type ProcessorOptions } from './processor-options.ts';
import { writeReject } from './reject.ts';
import { type Transaction } from './transaction.ts';

/** Describes why and how a record reaches the filter. */
export interface Passage {
  readonly headers: SamplesHeaders;
  /** This is absent for non-HA records. */
  readonly epoch?: number;
  /** The judge of the open seam or fill, if any. */
  readonly seam?: SampleJudge | undefined;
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
  readonly #options: ProcessorOptions;
  readonly #bodies: BodyReworker;
  #rules: OutOfOrderRules | undefined;

  constructor(options: ProcessorOptions) {
    this.#options = options;
    this.#bodies = new BodyReworker(options.settings);
  }

  /**
   * Filters and emits a record, first extending the series index if the record reaches back beyond it. Returns a
   * promise only if it has to read the log.
   */
  pass(record: LogRecord, transaction: Transaction, passage: Passage): Promise<void> | undefined {
    const { index } = this.#options.state;
    const key = keyText(record.key);
    const { span } = passage.headers;
    index.heard(key, record.timestampMs);
    if (span !== undefined && span.minTimestampMs <= index.floorMs(key)) {
      return this.#lookBack(key, span.minTimestampMs).then(() => this.#rework(record, transaction, passage));
    }
    return this.#rework(record, transaction, passage);
  }

  async #lookBack(key: string, sinceMs: number): Promise<void> {
    const { state, onLookBack } = this.#options;
    await state.history.lookBack({ key, sinceMs, unwritten: this.#unwritten() }, state.index);
    onLookBack();
  }

  #unwritten(): readonly OutgoingRecord[] {
    return this.#options.unwritten().flatMap((transaction) => transaction.outputs);
  }

  #rework(record: LogRecord, transaction: Transaction, passage: Passage): Promise<void> | undefined {
    const { state } = this.#options;
    const { headers, epoch, fill } = passage;
    const { protocol } = headers;
    if (record.value === null) {
      this.#reject(record, transaction, passage, { reason: 'no-value', detail: 'the record has no value' });
      return undefined;
    }
    const key = keyText(record.key);
    const table = state.index.table(key);
    table.begin(epoch ?? 0);
    const { replicaLabel, outOfOrder } = state.inForce.at(record.offset);
    const order = new OrderTracker({
      table,
      judge: passage.seam,
      rule: this.#ruleOf(outOfOrder, passage),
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
    const inOrder = this.#bodies.rework({ series: order, ...body });
    if (!inOrder.ok) return this.#unreadable(record, transaction, passage, inOrder);
    if (inOrder.maxTimestampMs !== undefined) state.index.advanced(key, inOrder.maxTimestampMs);
    for (const part of inOrder.parts) writeDeduped(this.#options, transaction, record, { headers, epoch, fill, part });
    if (order.passed.length + order.doubtful.length > 0)
      return this.#passOutOfOrder(record, transaction, passage, { order, inOrder, body });
    this.#count(record, { order, inOrder }, transaction, passage);
    return undefined;
  }

  /** Rewrites a body a second time to emit its out-of-order samples in a separate record. */
  async #passOutOfOrder(
    record: LogRecord,
    transaction: Transaction,
    passage: Passage,
    { order, inOrder, body }: Counted & { readonly body: Omit<Rework, 'series'> },
  ): Promise<void> {
    const { headers, epoch, fill } = passage;
    const stretch = { key: keyText(record.key), epoch: epoch ?? 0, unwritten: this.#unwritten() };
    for (const sample of await this.#options.state.emitted.takeNew(order.undecided(), stretch)) order.pass(sample);
    if (order.passed.length === 0) {
      this.#count(record, { order, inOrder }, transaction, passage);
      return;
    }
    const places = order.passed.map(({ place }) => place).sort((a, b) => a - b);
    const outOfOrder = this.#bodies.rework({ ...body, series: new PlaceTracker(true, places), onlyKept: true });
    this.#count(record, { order, inOrder, ...(outOfOrder.ok && { outOfOrder }) }, transaction, passage);
    // Its samples have just been counted.
    if (!outOfOrder.ok) return this.#unreadable(record, transaction, { ...passage, readAgain: true }, outOfOrder);
    for (const part of outOfOrder.parts)
      writeDeduped(this.#options, transaction, record, { headers, epoch, fill, part, outOfOrder: true });
  }

  #unreadable(
    record: LogRecord,
    transaction: Transaction,
    passage: Passage,
    { problem, tainted }: Unreadable,
  ): Promise<void> | undefined {
    this.#reject(record, transaction, passage, { reason: problem.code, detail: problem.message });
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
    { headers, readAgain = false, counted = false, fill }: Passage,
    cause: { readonly reason: string; readonly detail: string },
  ): void {
    if (counted) return;
    const samples = readAgain || fill !== undefined ? 0 : headers.samples;
    writeReject(this.#options, { record, transaction, cause: { ...cause, samples } });
  }

  /** Returns the out-of-order rule for a record. A standby's samples are never emitted out of order. */
  #ruleOf(settings: OutOfOrderSettings, passage: Passage): OutOfOrderRule {
    const { headers, epoch, fill, hasWaited = false } = passage;
    const { tenant, pair } = headers;
    if (fill !== undefined && !hasWaited) return 'drop';
    if (this.#rules?.settings !== settings) this.#rules = new OutOfOrderRules(settings);
    if (pair === undefined || epoch === undefined) return this.#rules.of(tenant);
    return this.#rules.of(tenant, clusterId(tenant, pair.cluster));
  }

  #count(record: LogRecord, sifted: Counted, transaction: Transaction, passage: Passage): void {
    const { headers, epoch, seam, readAgain = false } = passage;
    const { inOrder, outOfOrder } = sifted;
    const passed = outOfOrder?.keptSamples ?? 0;
    if (seam === undefined) this.#watch(record, headers, inOrder.droppedSamples - passed);
    const { tally } = transaction;
    const place = placeOf(record, headers, readAgain ? epoch : undefined);
    tally.count(place, emittedOf(inOrder.keptSamples + passed, passage));
    for (const { reason, samples } of dropsOf(sifted, passage)) tally.dropped(place, reason, samples);
    if (seam !== undefined) tally.count(placeOf(record, headers, epoch), findingsOf(passage));
    if (passed > 0) transaction.afterwards(() => this.#options.observer.passedOutOfOrder(passed));
  }

  /** Reports repeats and sample spacing for the sender verdicts. */
  #watch({ key, timestampMs }: LogRecord, { tenant, pair }: SamplesHeaders, repeated: number): void {
    if (pair === undefined) return;
    const { watches, state } = this.#options;
    const cluster = clusterId(tenant, pair.cluster);
    if (repeated > 0) watches.repeated(cluster, pair.replica, repeated);
    watches.passed(cluster, pair.replica, timestampMs, state.index.table(keyText(key)));
  }
}

/** The result of filtering one body. */
interface Counted {
  readonly inOrder: Reworked;
  /** This is absent if no samples are emitted out of order. */
  readonly outOfOrder?: Reworked;
  readonly order: OrderTracker;
}

function emittedOf(emitted: number, { readAgain = false, fill }: Passage): TallyCount {
  return { emitted, filled: fill === undefined ? 0 : emitted, caughtUp: readAgain ? emitted : 0 };
}

/** Returns a record's drops, unless they were counted on arrival or by a previous owner. */
function dropsOf(
  { inOrder, outOfOrder, order }: Counted,
  { readAgain = false, counted = false, fill, drop = 'seam' }: Passage,
): readonly { readonly reason: SampleDrop; readonly samples: number }[] {
  if (readAgain || counted || fill !== undefined) return [];
  return [
    { reason: drop, samples: order.refused },
    { reason: 'out-of-order', samples: order.outOfOrder - (outOfOrder?.keptSamples ?? 0) },
    { reason: 'repeat', samples: inOrder.droppedSamples - order.refused - order.outOfOrder },
  ];
}

/** Takes the seam's findings, and discards them if a previous owner counted them. */
function findingsOf({ seam, counted = false }: Passage): Partial<SeamFindings> {
  const findings = seam?.takeFindings?.();
  return counted || findings === undefined ? {} : findings;
}
