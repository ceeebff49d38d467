import { createHash } from 'node:crypto';

import type { LabelSet } from '@tandem/alertmanager';
import type { DecisionOutline, NotificationDecision } from '@tandem/records';

import {
  type DecisionFilter,
  type DecisionSubject,
  matchesAlerts,
  matchesSubject,
  toLabelSet,
} from './decision-filter.ts';

/** The sort key of a decision, which also locates it in the log. */
export interface DecisionPosition {
  /** Time of the decision, Unix ms. */
  readonly timeMs: number;
  readonly partition: number;
  readonly offset: number;
}

export type RecordPosition = Pick<DecisionPosition, 'partition' | 'offset'>;

/** The fields that require decoding the full record. */
export type DecisionLabels = Pick<NotificationDecision, 'groupLabels' | 'alerts'>;

/** An indexed decision. These fields are IDs in the {@link RowTable}. */
export interface IndexRow extends DecisionPosition {
  readonly outcome: number;
  readonly instance: number;
  readonly subject: number;
  readonly alerts: number;
}

export type IdColumn = Exclude<keyof IndexRow, keyof DecisionPosition>;
type IdTest = (id: number) => boolean;

/** Estimated overhead of a table entry, a label and a reference. */
const ENTRY_BYTES = 160;
const LABEL_BYTES = 72;
const REFERENCE_BYTES = 8;

/** Builds index rows and interns the values they share. */
export class RowTable {
  readonly #subjects = new InternTable<DecisionSubject>();
  /** Lists of label set IDs. */
  readonly #alerts = new InternTable<readonly number[]>();
  readonly #labels = new InternTable<LabelSet>();
  /** Outcomes and instance names. */
  readonly #names = new InternTable<string>();

  /** Estimated memory of the interned values. */
  get bytes(): number {
    return this.#names.bytes + this.#subjects.bytes + this.#alerts.bytes + this.#labels.bytes;
  }

  /** Compiles a filter. It tests only the conditions that are set, and each interned value only once. */
  testsOf(filter: DecisionFilter): Partial<Record<IdColumn, IdTest>> {
    const { instances, outcomes, receiver, group, alert = [] } = filter;
    // Most lists share most of their alerts.
    const matchesLabels = alert.length > 0 && this.#labels.test((labels) => matchesAlerts(filter, [labels]));
    return {
      ...(outcomes && { outcome: this.#names.test((name) => outcomes.has(name)) }),
      ...(instances && { instance: this.#names.test((name) => instances.has(name)) }),
      ...((receiver ?? group) && { subject: this.#subjects.test((subject) => matchesSubject(filter, subject)) }),
      ...(matchesLabels && { alerts: this.#alerts.test((ids) => ids.some(matchesLabels)) }),
    };
  }

  /** @param whole decodes the full record, and is called only for values that are not interned yet */
  rowOf(decision: DecisionOutline, whole: () => DecisionLabels, { partition, offset }: RecordPosition): IndexRow {
    return {
      timeMs: decision.decidedAtMs,
      partition,
      offset,
      outcome: this.#name(decision.outcome),
      instance: this.#name(decision.instance),
      subject: this.#subject(decision, whole),
      alerts: this.#alertList(decision, whole),
    };
  }

  /** Releases the interned values of an evicted row. */
  release({ outcome, instance, subject, alerts }: IndexRow): void {
    this.#names.release(outcome);
    this.#names.release(instance);
    this.#subjects.release(subject);
    for (const labels of this.#alerts.release(alerts) ?? []) this.#labels.release(labels);
  }

  #name(name: string): number {
    return this.#names.use(name, () => ({ value: name, bytes: ENTRY_BYTES + name.length }));
  }

  #subject({ receiver, groupKey }: DecisionOutline, whole: () => DecisionLabels): number {
    return this.#subjects.use(`${groupKey}\0${receiver}`, () => {
      const { groupLabels } = whole();
      const bytes = ENTRY_BYTES + 2 * groupKey.length + 2 * receiver.length + labelBytes(groupLabels);
      return { value: { receiver, groupKey, groupLabels: toLabelSet(groupLabels) }, bytes };
    });
  }

  #alertList({ alerts }: DecisionOutline, whole: () => DecisionLabels): number {
    const fingerprints = alerts.map(({ fingerprint }) => fingerprint);
    return this.#alerts.use(shortKey(fingerprints.join()), () => ({
      value: fingerprints.map((fingerprint, at) =>
        this.#labels.use(fingerprint, () => {
          const labels = whole().alerts[at]?.labels ?? {};
          return { value: toLabelSet(labels), bytes: ENTRY_BYTES + labelBytes(labels) };
        }),
      ),
      bytes: ENTRY_BYTES + REFERENCE_BYTES * alerts.length,
    }));
  }
}

/** Hashes long keys to bound their size. */
function shortKey(text: string): string {
  return text.length <= 64 ? text : createHash('sha1').update(text).digest('base64');
}

function labelBytes(labels: Readonly<Record<string, string>>): number {
  return Object.entries(labels).reduce((sum, [name, value]) => sum + LABEL_BYTES + name.length + value.length, 0);
}

export function comparePositions(a: DecisionPosition, b: DecisionPosition): number {
  return a.timeMs - b.timeMs || a.partition - b.partition || a.offset - b.offset;
}

const UNTESTED = 0;
const YES = 1;
const NO = 2;

interface Shared<T> {
  readonly key: string;
  readonly value: T;
  readonly bytes: number;
  uses: number;
}

/** Interns values under numeric IDs, with reference counting. */
class InternTable<T> {
  readonly #ids = new Map<string, number>();
  readonly #byId: (Shared<T> | undefined)[] = [];
  /** Released IDs. Reusing them keeps the ID range dense. */
  readonly #freeIds: number[] = [];
  /** Estimated memory of all values. */
  bytes = 0;

  /**
   * Returns the ID for a key and adds a reference.
   *
   * @param make creates the value and estimates its size if the key is new
   */
  use(key: string, make: () => { readonly value: T; readonly bytes: number }): number {
    const existing = this.#ids.get(key);
    const id = existing ?? this.#add({ key, ...make(), uses: 0 });
    const shared = this.#byId[id];
    if (shared !== undefined) shared.uses += 1;
    return id;
  }

  /** Memoizes a predicate over the present IDs. A byte array is several times faster than a map here. */
  test(matches: (value: T) => boolean): IdTest {
    const answers = new Uint8Array(this.#byId.length);
    return (id) => {
      if (answers[id] === UNTESTED) {
        const shared = this.#byId[id];
        answers[id] = shared !== undefined && matches(shared.value) ? YES : NO;
      }
      return answers[id] === YES;
    };
  }

  /** Drops a reference. Returns the value if that was the last one. */
  release(id: number): T | undefined {
    const existing = this.#byId[id];
    if (existing === undefined) return undefined;
    existing.uses -= 1;
    if (existing.uses > 0) return undefined;
    this.#ids.delete(existing.key);
    this.#byId[id] = undefined;
    this.#freeIds.push(id);
    this.bytes -= existing.bytes;
    return existing.value;
  }

  #add(shared: Shared<T>): number {
    const id = this.#freeIds.pop() ?? this.#byId.length;
    this.#byId[id] = shared;
    this.#ids.set(shared.key, id);
    this.bytes += shared.bytes;
    return id;
  }
}
