import type { Row } from '../files/commit.ts';
import { type EncodedRecord, FrameBody } from '../files/frame-body.ts';
import type { Contents } from './contents.ts';
import type { RowReader, TableName, Tables } from './tables.ts';

/** Collects the changes of one commit. Reads see them, and nothing else does until the journal has the commit. */
export class Transaction implements RowReader {
  readonly body = new FrameBody();
  /** Called when the commit is on disk, before anybody is woken. */
  readonly whenDurable: (() => void)[] = [];
  readonly #contents: Contents;
  readonly #nowMs: number;
  readonly #changed = new Map<string, Row>();
  readonly #ends = new Map<string, number>();

  constructor(contents: Contents, nowMs: number) {
    this.#contents = contents;
    this.#nowMs = nowMs;
  }

  get rows(): Row[] {
    return [...this.#changed.values()];
  }

  get isEmpty(): boolean {
    return this.#changed.size === 0 && this.#ends.size === 0;
  }

  get<N extends TableName>(table: N, key: string): Tables[N] | undefined {
    const changed = this.#changed.get(`${table} ${key}`);
    if (changed === undefined) return this.#contents.rows.get(table, key);
    return changed[2] === null ? undefined : (changed[2] as Tables[N]);
  }

  all<N extends TableName>(table: N): ReadonlyMap<string, Tables[N]> {
    const rows = new Map(this.#contents.rows.all(table));
    for (const [name, key, value] of this.#changed.values()) {
      if (name === table && value === null) rows.delete(key);
      else if (name === table) rows.set(key, value as Tables[N]);
    }
    return rows;
  }

  /** The value must not be modified afterwards. */
  set<N extends TableName>(table: N, key: string, value: Tables[N]): void {
    this.#changed.set(`${table} ${key}`, [table, key, value]);
  }

  delete(table: TableName, key: string): void {
    this.#changed.set(`${table} ${key}`, [table, key, null]);
  }

  /** Adds a record at the end of its partition. */
  append(record: EncodedRecord): { readonly offset: number; readonly timeMs: number } {
    const { writtenEnd } = this.#contents.partition(record.partition);
    const offset = this.#ends.get(record.partition) ?? writtenEnd;
    const timeMs = Math.floor(this.#nowMs);
    this.#ends.set(record.partition, offset + 1);
    this.body.add(record, offset, timeMs);
    return { offset, timeMs };
  }
}
