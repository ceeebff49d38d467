import {
  type Claim,
  type LogRecord,
  lostBefore,
  type LostRange,
  type OutgoingRecord,
  type RecordBatch,
  type RecordReader,
} from '@tandem/log';
import { HEADER, isBody, rejectRecord } from '@tandem/records';
import { every, inTurn } from '@tandem/runtime/time';

import { Backlog } from './queue/backlog.ts';
import { InterruptedError } from './queue/concurrently.ts';
import type { Pace } from './queue/pace.ts';
import { Progress } from './queue/progress.ts';
import type { RoundGate } from './queue/round-gate.ts';
import { RoundSender, type RoundSenderOptions } from './queue/round-sender.ts';
import { Wakeup } from './queue/wakeup.ts';
import { headersToKeep, type PartsOf } from './routing/parts.ts';
import { MAYBE_REPEAT } from './stores/repeats.ts';
import type { Rejected } from './verdict.ts';

/** Limits forwarding to a part of a partition. */
export interface Selection {
  /** The first offset, unless the claim's position is later. */
  readonly from?: number;
  /** The exclusive end offset. Without it, forwarding follows the partition. */
  readonly until?: number;
  /** Records and parts for which this returns false are skipped. */
  readonly filter?: (record: LogRecord) => boolean;
  /** See `ReadRequest.withMoved`. Default true. */
  readonly withMoved?: boolean;
  /** Holds the partition back while it is ahead of others. */
  readonly pace?: Pace | undefined;
}

export interface PartitionForwarderOptions extends RoundSenderOptions {
  /** The ID by which the log knows the target. */
  readonly id: string;
  readonly selection: Selection;
  readonly reader: Pick<RecordReader, 'read' | 'bounds'>;
  /** It is set if labels name the tenants. */
  readonly partsOf?: PartsOf | undefined;
  readonly claim: Claim;
  readonly gate: Pick<RoundGate, 'pass'>;
  readonly settings: {
    readonly topics: { readonly rejects: string };
    readonly commitIntervalMs: number;
    readonly maxRecordBytes: number;
  };
  readonly busyMs: () => number;
  /** Called when retention has removed unread records. */
  readonly onLost: (lost: LostRange) => void;
}

/**
 * Forwards one partition in rounds, while it reads ahead. Each round is committed, atomically with its records for
 * `rejects`, before the next one starts, so series stay in order however each round is sharded. A round of several
 * requests also commits its progress, which the partition's next owner does not repeat.
 */
export class PartitionForwarder {
  readonly #options: PartitionForwarderOptions;
  readonly #backlog = new Backlog();
  readonly #rounds: RoundSender;
  readonly #inherited: Progress;
  readonly #done = new AbortController();
  readonly #stopping: AbortSignal;
  readonly #work = new Wakeup();
  readonly #room = new Wakeup();
  /** All records before this offset have been put into the backlog or skipped. */
  #readUpTo: number;
  #committed: number;
  #committedProgress: string | undefined;
  #end = 0;
  #firstEnd: number | undefined;
  #isReading = true;
  #isCommitDue = false;

  constructor(options: PartitionForwarderOptions) {
    const { claim, target, limits } = options;
    this.#options = options;
    this.#stopping = AbortSignal.any([claim.signal, options.stopping, this.#done.signal]);
    const abandon = AbortSignal.any([claim.signal, options.abandon]);
    this.#rounds = new RoundSender(this.#backlog, { ...options, stopping: this.#stopping, abandon });
    this.#readUpTo = claim.position;
    this.#committed = claim.position;
    this.#committedProgress = claim.progress;
    const sendsHistograms = limits.protocol !== 'v1' || target.sendNativeHistograms;
    this.#inherited = Progress.decode(claim.progress, claim.position, target.relabelingDigest, sendsHistograms);
  }

  /** Runs until the selection is delivered, forwarding stops or the claim ends. Rejects if a read or commit fails. */
  async run(): Promise<void> {
    for (const { wake } of [this.#work, this.#room]) this.#stopping.addEventListener('abort', wake, { once: true });
    let committedBefore = this.#committed;
    const stopTicks = every(this.#options.settings.commitIntervalMs, () => {
      const isStuck = this.#committed === committedBefore;
      committedBefore = this.#committed;
      if (this.#committed === this.#readUpTo) return;
      if (isStuck) void this.#refreshEndOffset();
      this.#isCommitDue = true;
      this.#work.wake();
    });
    const reading = this.#read().finally(() => {
      this.#isReading = false;
      this.#work.wake();
    });
    const sending = this.#send().finally(() => {
      stopTicks();
      this.#options.observer.dropped(this.#options.preparer.close());
      this.#done.abort();
    });
    for (const result of await Promise.allSettled([sending, reading])) {
      if (result.status === 'rejected' && !(result.reason instanceof InterruptedError)) throw result.reason;
    }
  }

  async #read(): Promise<void> {
    const { claim, selection, reader, partsOf } = this.#options;
    const takes = (record: LogRecord): boolean => selection.filter?.(record) !== false && isBody(record.headers);
    const { topic, partition, position } = claim;
    const { from = 0, until, withMoved = true } = selection;
    const range = { from: Math.max(from, position), ...(until === undefined ? {} : { until }) };
    const signal = this.#stopping;
    for await (const batch of reader.read({ topic, partition, ...range, withMoved, signal })) {
      this.#enqueue(batch, partsOf === undefined ? batch.records.filter(takes) : await partsIn(batch, partsOf, takes));
      this.#work.wake();
      while (!signal.aborted && this.#backlog.fills(this.#rounds.readAhead)) await this.#room.sleep();
      if (signal.aborted) return;
    }
  }

  #enqueue(batch: RecordBatch, taken: readonly LogRecord[]): void {
    const { observer, onLost, now } = this.#options;
    const lost = lostBefore(batch);
    if (lost !== undefined) onLost(lost);
    const nowMs = now();
    for (const record of taken) this.#backlog.push(record, nowMs);
    this.#readUpTo = batch.nextOffset;
    observer.setReadOffset(batch.nextOffset);
    this.#end = Math.max(this.#end, batch.end);
    this.#firstEnd ??= batch.end;
  }

  async #send(): Promise<void> {
    const { observer, gate, pace, claim } = this.#options;
    while (!this.#stopping.aborted) {
      const { first } = this.#backlog;
      if (first === undefined) {
        observer.caughtUp();
        if (!this.#isReading) break;
        await (this.#isCommitDue ? this.#commit(this.#position) : this.#work.sleep());
        continue;
      }
      observer.sending(first.record, this.#end);
      if (pace?.holds(first.record) === true) {
        await this.#commit(this.#position);
        await pace.wait(first.record, claim, this.#stopping);
        continue;
      }
      await this.#linger();
      await gate.pass(() => this.#sendRound());
    }
    await this.#commit(this.#position);
  }

  /** Waits for a request to fill. A stop ends the wait, so that what has been collected is still sent. */
  async #linger(): Promise<void> {
    while (this.#isReading && !this.#stopping.aborted) {
      const lingerMs = this.#rounds.lingerMs();
      if (lingerMs === 0) return;
      await this.#work.sleep(lingerMs);
    }
  }

  async #sendRound(): Promise<void> {
    const { observer, claim, now, busyMs } = this.#options;
    const startMs = now();
    const busyBeforeMs = busyMs();
    const start = this.#position;
    const round = await this.#rounds.send({
      claimedAt: this.#firstEnd ?? 0,
      inherited: this.#inherited,
      onTaken: this.#room.wake,
      commit: (progress) => this.#checkpoint(start, progress),
    });
    if (claim.signal.aborted) return;
    const rejected = round.rejected();
    const outputs = rejected.map((each) => this.#rejectOutput(each, round.mayBeRepeated(each.record)));
    await this.#commit(this.#position, outputs);
    for (const each of rejected) observer.rejected(each);
    for (const dropped of round.dropped) observer.dropped(dropped);
    this.#rounds.adapt(round, now() - startMs, busyMs() - busyBeforeMs);
    this.#room.wake();
  }

  #rejectOutput({ record, reason, detail, isPartial, isTaken }: Rejected, mayBeRepeated: boolean): OutgoingRecord {
    const { claim, id, target, aside, selection, settings } = this.#options;
    const { topic, partition } = claim;
    const source = { sourceTopic: topic, sourcePartition: partition, sourceOffset: record.offset };
    const maxBytes = !isPartial || aside.mayCopy(record.value?.length ?? 0) ? settings.maxRecordBytes : 0;
    const headers = headersToKeep(record.headers, target.tenancy.routing, reason === 'refused');
    const tenant = reason === 'refused' ? record.headers[HEADER.targetTenant] : undefined;
    const whose = tenant === undefined ? '' : ` (tenant ${tenant})`;
    // A replay or a retry has an end, and sends what the target is thought to lack.
    const doubt = isTaken === true && mayBeRepeated && selection.until === undefined ? MAYBE_REPEAT : '';
    const reject = rejectRecord.encode(
      { ...record, ...source, headers, by: `forward/${id}`, reason, detail: doubt + detail + whose },
      maxBytes,
    );
    return { topic: settings.topics.rejects, partition, key: new TextEncoder().encode(topic), ...reject };
  }

  /** Between rounds, all records before this offset are settled. */
  get #position(): number {
    return this.#backlog.first?.record.offset ?? this.#readUpTo;
  }

  /**
   * Commits the offset with a note of the samples that the target has accepted so far. If the note is too long to
   * store, forward skips this commit, and a restart resumes from the previous one.
   */
  async #checkpoint(start: number, progress: Progress): Promise<void> {
    const text = progress.encode(start, this.#options.target.relabelingDigest);
    if (text !== undefined) await this.#commit(start, [], text);
  }

  /** Inherited progress can reach beyond a round, so it is kept until the position has passed it. */
  async #commit(
    next: number,
    rejects: readonly OutgoingRecord[] = [],
    progress = this.#inherited.encode(next, this.#options.target.relabelingDigest),
  ): Promise<void> {
    const { claim } = this.#options;
    this.#isCommitDue = false;
    if ((next === this.#committed && progress === this.#committedProgress) || claim.signal.aborted) return;
    await claim.commit(next, rejects, progress);
    this.#committed = next;
    this.#committedProgress = progress;
    this.#options.pace?.committed(claim);
  }

  /** Polls the end offset, because no new batches are read while the target is down. */
  async #refreshEndOffset(): Promise<void> {
    const { claim, reader, observer } = this.#options;
    try {
      this.#end = (await reader.bounds(claim.topic, claim.partition)).end;
      observer.setEndOffset(this.#end);
    } catch {
      // The log is unavailable, so the last known end offset stays.
    }
  }
}

/** Dividing a large batch must not hold up the process. */
async function partsIn(
  { records }: RecordBatch,
  partsOf: PartsOf,
  takes: Parameters<PartsOf>[1],
): Promise<LogRecord[]> {
  const parts: LogRecord[][] = [];
  for (const record of records) parts.push(await inTurn(() => partsOf(record, takes)));
  return parts.flat();
}
