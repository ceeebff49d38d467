import { type DecisionOutline } from '@tandem/records';

import { areAlertsWanted, isSubjectWanted, type DecisionFilter } from './decision-filter.ts';
import { IndexColumns, ROW_BYTES } from './index-columns.ts';
import {
  comparePlaces,
  RowTable,
  type DecisionPlace,
  type IndexRow,
  type RecordPlace,
  type WholeDecision,
} from './index-row.ts';

export interface DecisionIndexLimits {
  readonly maxAgeMs: number;
  /** Estimated memory. */
  readonly maxBytes: number;
}

export interface FoundPlaces {
  readonly places: readonly DecisionPlace[];
  /** True if there are more matches after this page. */
  readonly more: boolean;
}

/** Maximum number of unsorted rows buffered before a merge. */
const MAX_INCOMING = 4096;
/** Maximum number of writer and partition pairs whose last sequence number is remembered. */
const MAX_WRITERS = 10_000;

/**
 * An in-memory index of decisions. Rows are sorted lazily, because they arrive partition by partition during the
 * initial load and nearly in order after it.
 */
export class DecisionIndex {
  readonly #limits: DecisionIndexLimits;
  readonly #table = new RowTable();
  readonly #rows = new IndexColumns();
  #incoming: IndexRow[] = [];
  /** The last sequence number per writer and partition. It exposes duplicates from retried appends. */
  readonly #sequences = new Map<string, number>();
  #wholeFromMs = -Infinity;

  constructor(limits: DecisionIndexLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#rows.size + this.#incoming.length;
  }

  /** Estimated memory. */
  get bytes(): number {
    return this.size * ROW_BYTES + this.#table.bytes;
  }

  /** Time of the oldest decision, Unix ms. */
  get oldestMs(): number | undefined {
    this.#settle();
    return this.#rows.size === 0 ? undefined : this.#rows.timeMs(this.#rows.begin);
  }

  /** The time since which no decision was evicted for lack of memory, or `-Infinity` if none ever was. */
  get wholeFromMs(): number {
    this.#settle();
    return this.#wholeFromMs;
  }

  /**
   * Indexes a decision unless it is a duplicate.
   *
   * @param whole decodes the full record, and is called only if its labels are new to the index
   */
  add(decision: DecisionOutline, whole: () => WholeDecision, place: RecordPlace): void {
    if (this.#isDouble(decision, place.partition)) return;
    this.#incoming.push(this.#table.rowOf(decision, whole, place));
    if (this.#incoming.length >= MAX_INCOMING) this.#settle();
  }

  /** Evicts decisions older than the maximum age. */
  forget(nowMs: number): void {
    this.#settle();
    const end = this.#rows.firstFrom({ timeMs: nowMs - this.#limits.maxAgeMs, partition: 0, offset: 0 });
    while (this.#rows.begin < end) this.#dropOldest();
  }

  /** Finds matching decisions, newest first. `after` is the last position of the previous page. */
  search(filter: DecisionFilter, limit: number, after?: DecisionPlace): FoundPlaces {
    this.#settle();
    const { sinceMs = -Infinity, untilMs = Infinity } = filter;
    const rows = this.#rows;
    const isWanted = rowFilter(filter, rows, this.#table);
    const places: DecisionPlace[] = [];
    const begin = rows.firstFrom({ timeMs: sinceMs, partition: 0, offset: 0 });
    const end = rows.firstFrom({ timeMs: untilMs, partition: 0, offset: 0 });
    for (let at = Math.min(end, after ? rows.firstFrom(after) : end) - 1; at >= begin; at--) {
      if (!isWanted(at)) continue;
      if (places.length === limit) return { places, more: true };
      places.push(rows.place(at));
    }
    return { places, more: false };
  }

  #isDouble({ writer, sequence }: DecisionOutline, partition: number): boolean {
    const key = `${partition}/${writer}`;
    const last = this.#sequences.get(key);
    if (last !== undefined && sequence <= last) return true;
    this.#sequences.delete(key);
    this.#sequences.set(key, sequence);
    if (this.#sequences.size > MAX_WRITERS) this.#sequences.delete([...this.#sequences.keys()][0] ?? '');
    return false;
  }

  /** Merges the buffered rows, then evicts the oldest ones until the index fits its memory limit. */
  #settle(): void {
    if (this.#incoming.length === 0) return;
    this.#rows.merge(this.#incoming.toSorted(comparePlaces));
    this.#incoming = [];
    while (this.bytes > this.#limits.maxBytes && this.#rows.size > 0) {
      this.#wholeFromMs = Math.max(this.#wholeFromMs, this.#rows.timeMs(this.#rows.begin) + 1);
      this.#dropOldest();
    }
  }

  #dropOldest(): void {
    this.#table.release(this.#rows.row(this.#rows.begin++));
  }
}

type RowFilter = (at: number) => boolean;

/** Compiles a filter. It tests only the conditions that are set, and each interned value only once. */
function rowFilter(filter: DecisionFilter, rows: IndexColumns, table: RowTable): RowFilter {
  const { instances, outcomes, receiver, group, alert } = filter;
  const limits = table.idLimits;
  const asked: RowFilter[] = [];
  if (outcomes !== undefined) {
    const ofOutcome = once(limits.names, (id) => outcomes.has(table.name(id)));
    asked.push((at) => ofOutcome(rows.outcome(at)));
  }
  if (instances !== undefined) {
    const ofInstance = once(limits.names, (id) => instances.has(table.name(id)));
    asked.push((at) => ofInstance(rows.instance(at)));
  }
  if (receiver !== undefined || group !== undefined) {
    const ofSubject = once(limits.subjects, (id) => {
      const subject = table.subject(id);
      return subject !== undefined && isSubjectWanted(filter, subject);
    });
    asked.push((at) => ofSubject(rows.subject(at)));
  }
  if (alert !== undefined && alert.length > 0) {
    const ofAlerts = alertsFilter(filter, table);
    asked.push((at) => ofAlerts(rows.alerts(at)));
  }
  return asked.reduce((all, one) => (all === EVERY ? one : (at) => all(at) && one(at)), EVERY);
}

const EVERY: RowFilter = () => true;

/** Caches per alert as well, because most lists share most of their alerts. */
function alertsFilter(filter: DecisionFilter, table: RowTable): (id: number) => boolean {
  const { labels: labelsLimit, alerts: alertsLimit } = table.idLimits;
  const ofLabels = once(labelsLimit, (id) => {
    const labels = table.labels(id);
    return labels !== undefined && areAlertsWanted(filter, [labels]);
  });
  return once(alertsLimit, (id) => table.alerts(id).some(ofLabels));
}

const [YES, NO] = [1, 2];

/** Memoizes a predicate over IDs. A byte array is several times faster than a map here. */
function once(idLimit: number, ask: (id: number) => boolean): (id: number) => boolean {
  const answers = new Uint8Array(idLimit);
  return (id) => {
    const known = answers[id];
    if (known === YES || known === NO) return known === YES;
    const isWanted = ask(id);
    answers[id] = isWanted ? YES : NO;
    return isWanted;
  };
}
