import type { OutgoingRecord, RecordBatch, RecordReader } from '@tandem/log';
import { PartitionCursor } from '@tandem/log/follow';
import { type RuleSet, ruleSetRecord } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';

import { EARLIER_KEY_PREFIX, EarlierSets } from './earlier-sets.ts';
import { inOrder } from './rule-set.ts';
import type { Superseded } from './superseded.ts';

/** The keys of the versions of rule files begin with this. No set has such a name. */
export const FILES_KEY_PREFIX = 'rule_files//';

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
  readonly #earlier = new EarlierSets();
  #onChange = (): void => undefined;

  constructor(access: SetsAccess) {
    this.#access = access;
    // If the topic is made anew, the sets stay until the keeper has written them again.
    this.#cursor = new PartitionCursor({ ...access, partition: 0, take: (batch) => this.#take(batch) });
  }

  get all(): readonly RuleSet[] {
    return inOrder(this.#byName.values());
  }

  /** All sets as they were before each of the last changes, oldest first. */
  get earlier(): readonly Superseded<readonly RuleSet[]>[] {
    return this.#earlier.before(this.#byName);
  }

  /** Returns the records of a transaction that changes some sets, or removes those that are `undefined`. */
  recordsOf(changed: ReadonlyMap<string, RuleSet | undefined>): readonly OutgoingRecord[] {
    const { topic } = this.#access;
    const replaced = new Map(Array.from(changed.keys(), (name) => [name, this.#byName.get(name)]));
    const sets = Array.from(changed, ([name, set]) => setRecordOf(topic, name, set));
    return [...this.#earlier.recordsOf(topic, replaced), ...sets];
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
      if (name.startsWith(EARLIER_KEY_PREFIX)) this.#earlier.take(name, record);
      if (name.startsWith(FILES_KEY_PREFIX) || name.startsWith(EARLIER_KEY_PREFIX)) continue;
      const decoded = record.value === null ? undefined : ruleSetRecord.decode(record);
      // The keeper compares sets strictly, so they become plain objects instead of instances of Avro's classes.
      if (decoded === undefined) this.#byName.delete(name);
      else if (decoded.ok) this.#byName.set(name, structuredClone(decoded.value));
      else logger.warn({ topic, name, problem: decoded.problem }, 'cannot decode a rule set, so it stays as it was');
    }
    if (records.length > 0) this.#onChange();
  }
}

/** Returns the record of a set, or its tombstone. */
function setRecordOf(topic: string, name: string, set: RuleSet | undefined): OutgoingRecord {
  const key = new TextEncoder().encode(name);
  if (set === undefined) return { topic, partition: 0, key, value: null };
  return { topic, partition: 0, key, ...ruleSetRecord.encode(set) };
}
