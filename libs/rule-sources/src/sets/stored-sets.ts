import type { OutgoingRecord, RecordBatch, RecordReader } from '@tandem/log';
import { PartitionCursor } from '@tandem/log/follow';
import { compareText } from '@tandem/prometheus/series';
import { type RuleSet, ruleSetRecord } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';

/** Where the rule sets are. */
export interface SetsAccess {
  readonly log: Pick<RecordReader, 'read' | 'bounds'>;
  /** The full name of the topic `rule-sets`. */
  readonly topic: string;
  readonly logger: Pick<Logger, 'warn'>;
}

/** A copy of the topic `rule-sets`. */
export class StoredSets {
  readonly #access: SetsAccess;
  readonly #cursor: PartitionCursor;
  readonly #byName = new Map<string, RuleSet>();
  #onChange = (): void => undefined;

  constructor(access: SetsAccess) {
    this.#access = access;
    // If the topic is made anew, the sets stay until the keeper has written them again.
    this.#cursor = new PartitionCursor({ ...access, partition: 0, take: (batch) => this.#take(batch) });
  }

  /** They are in the order of their names, in which their groups run on every instance. */
  get all(): readonly RuleSet[] {
    return [...this.#byName.values()].sort((a, b) => compareText(a.name, b.name));
  }

  /** Reads all that has been committed, and returns it. */
  async load(signal: AbortSignal): Promise<readonly RuleSet[]> {
    await this.#cursor.catchUp(signal);
    signal.throwIfAborted();
    return this.all;
  }

  /** Reads on until the signal aborts. */
  async follow(signal: AbortSignal, onChange: () => void): Promise<void> {
    this.#onChange = onChange;
    await this.#cursor.catchUp(signal);
    await this.#cursor.tail(signal);
  }

  #take({ records }: RecordBatch): void {
    const { topic, logger } = this.#access;
    for (const record of records) {
      const name = new TextDecoder().decode(record.key ?? undefined);
      const decoded = record.value === null ? undefined : ruleSetRecord.decode(record);
      if (decoded === undefined) this.#byName.delete(name);
      else if (decoded.ok) this.#byName.set(name, { ...decoded.value });
      else logger.warn({ topic, name, problem: decoded.problem }, 'cannot decode a rule set, so it stays as it was');
    }
    if (records.length > 0) this.#onChange();
  }
}

/** Returns the record of a set, or its tombstone. */
export function setRecordOf(topic: string, name: string, set: RuleSet | undefined): OutgoingRecord {
  const key = new TextEncoder().encode(name);
  return { topic, partition: 0, key, ...(set === undefined ? { value: null } : ruleSetRecord.encode(set)) };
}
