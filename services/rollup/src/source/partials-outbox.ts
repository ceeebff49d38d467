import type { OutgoingRecord } from '@tandem/log';
import { distribute } from '@tandem/rules/source';
import { primaryPartitionOf } from '@tandem/rules/groups';
import { type Position, slowestOf } from '@tandem/rules/lanes';

import type { Loss } from '../records/losses.ts';
import { encodePartials } from '../records/partials.ts';
import type { SourceEvaluation } from '../schedule/source-evaluator.ts';
import type { Wait } from '../schedule/waits.ts';

/** A transaction is committed once it has this many records or bytes. A write to the embedded log waits for it. */
const MAX_RECORDS = 500;
const MAX_BYTES = 2 * 1_048_576;

interface Destination {
  readonly source: number;
  readonly topic: string;
  readonly partitions: number;
  readonly dueAtMs?: number | undefined;
  readonly position?: Position;
  readonly waits?: readonly Wait[];
  readonly since?: Position | undefined;
  readonly isContinuation?: boolean;
  readonly lost?: readonly Loss[];
  /** Whether the group, or one that it advances with, runs in several versions. */
  readonly isChanging?: boolean;
}

/** Holds a source's partials until they are committed, and keeps its transactions small. */
export class PartialsOutbox {
  readonly #records: OutgoingRecord[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#records.length >= MAX_RECORDS || this.#bytes >= MAX_BYTES;
  }

  /** Removes all records. */
  take(): readonly OutgoingRecord[] {
    this.#bytes = 0;
    return this.#records.splice(0);
  }

  /**
   * Adds records for every merge partition, because each waits to hear from every source. A step between the first
   * and the last of a tick goes only to those that have a part in it, unless the source has just resumed. While
   * a group changes, all get every step, so that they switch at the same one.
   *
   * @param commit takes and commits the records so far, if the evaluation is too large for one transaction
   */
  async add(evaluation: SourceEvaluation, destination: Destination, commit: () => Promise<void>): Promise<void> {
    const { group, timeMs, missing } = evaluation;
    const { topic, partitions, isChanging = false, ...step } = destination;
    const { position, since, isContinuation = false } = step;
    const isBetween = isContinuation && since === undefined && position !== undefined && slowestOf(position) < timeMs;
    const shares = distribute(group, evaluation.tenants, partitions);
    const encode = (tenants: SourceEvaluation['tenants'], partition: number): Iterable<OutgoingRecord> =>
      encodePartials(group.id, { timeMs, tenants, missing, ...step }, topic, partition);
    // Most merge partitions only learn where the source stands, and that record is the same for all of them.
    let withoutPartials: readonly OutgoingRecord[] | undefined;
    for (const [partition, tenants] of shares.entries()) {
      const isEmpty = tenants.size === 0 && (step.lost?.length ?? 0) === 0;
      if (isBetween && isEmpty && !isChanging && partition !== primaryPartitionOf(group, partitions)) continue;
      const records =
        tenants.size > 0 ? encode(tenants, partition) : (withoutPartials ??= [...encode(tenants, partition)]);
      for (const record of records) {
        if (this.#bytes >= MAX_BYTES) await commit();
        this.#push({ ...record, partition });
      }
    }
  }

  #push(record: OutgoingRecord): void {
    this.#records.push(record);
    this.#bytes += record.value?.length ?? 0;
  }
}
