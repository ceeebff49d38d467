import { isFarAhead, type Matcher } from '@tandem/prometheus/series';

import { type Alert, isEndedBySender, isResolved, mergeOrReplace } from './alert.ts';
import { LabelIndex } from './label-index.ts';

/** Clients choose the labels by which they filter, and each index has an entry for every alert. */
const MAX_INDEXES = 4;
/** Posts that reach the log within this time count in the log's order, because their instances' clocks may differ. */
const PROMPT_MS = 3000;

/** The result of applying one log record to the table. */
export interface AppliedAlert {
  /** The alert's state after the record. */
  readonly alert: Alert;
  /**
   * Whether the record alone describes that state. If not, another record came in between, and the merged alert must
   * be appended because compaction keeps only the last record.
   */
  readonly isComplete: boolean;
}

/** An alert that this instance has received and not yet read back. */
interface PendingAlert {
  /** As the post has left it. Records that are read later never change it. */
  readonly posted: Alert;
  /** The same, merged with the state in the log. */
  readonly merged: Alert;
}

/**
 * Holds the alerts of a cluster. Log records are merged in log order, and alerts that this instance has received but
 * not yet read back are overlaid on the result.
 */
export class AlertTable {
  /** The state in the log, by fingerprint. */
  readonly #logged = new Map<string, Alert>();
  /** When an instance received the post in each alert's last record, by fingerprint. */
  readonly #postedAtMs = new Map<string, number>();
  /** By fingerprint. */
  readonly #pending = new Map<string, PendingAlert>();
  /** Indexes of the first labels by which clients have filtered, by label name. */
  readonly #indexes = new Map<string, LabelIndex>();

  get size(): number {
    let onlyPending = 0;
    for (const fingerprint of this.#pending.keys()) if (!this.#logged.has(fingerprint)) onlyPending += 1;
    return this.#logged.size + onlyPending;
  }

  get(fingerprint: string): Alert | undefined {
    return this.#pending.get(fingerprint)?.merged ?? this.#logged.get(fingerprint);
  }

  /** Yields every alert with its fingerprint. */
  *entries(): IterableIterator<readonly [string, Alert]> {
    for (const [fingerprint, alert] of this.#logged)
      yield [fingerprint, this.#pending.get(fingerprint)?.merged ?? alert];
    for (const [fingerprint, { merged }] of this.#pending)
      if (!this.#logged.has(fingerprint)) yield [fingerprint, merged];
  }

  /** Yields at least the alerts that satisfy all matchers. The caller must still test each of them. */
  *candidates(matchers: readonly Matcher[]): IterableIterator<Alert> {
    for (const { type, name, value } of matchers) {
      const index = type === '=' ? this.#indexOf(name) : undefined;
      if (index === undefined) continue;
      for (const fingerprint of index.get(value)) {
        const alert = this.get(fingerprint);
        if (alert !== undefined) yield alert;
      }
      return;
    }
    for (const [, alert] of this.entries()) yield alert;
  }

  /**
   * Records an alert that this instance received. `nowMs` is log time.
   *
   * @param mayBeBehind whether the log may have an end that this table lacks. A post that fires is then always news.
   * @returns the merged alert to append, or `undefined` if nothing changed, as when the second replica of a pair posts
   * it
   */
  received(fingerprint: string, alert: Alert, nowMs: number, mayBeBehind = false): Alert | undefined {
    const existing = this.get(fingerprint);
    const merged = mergeReusingStrings(existing, alert, nowMs);
    // A sender's word on an alert that had only expired is news too, because it ends any doubt.
    const isKnown =
      existing !== undefined && isSameState(existing, merged) && isEndedBySender(existing) === isEndedBySender(merged);
    if (isKnown && (!mayBeBehind || isEndedBySender(merged))) return undefined;
    this.#pending.set(fingerprint, { posted: merged, merged });
    this.#reindex(fingerprint, existing, merged);
    return merged;
  }

  /** Returns the state that has yet to be read back from the log, if any. */
  pending(fingerprint: string): Alert | undefined {
    return this.#pending.get(fingerprint)?.posted;
  }

  /** Applies a log record. Its append time counts as the time the alert was received. */
  apply(fingerprint: string, record: Alert, appendedAtMs: number): AppliedAlert {
    const before = this.get(fingerprint);
    const logged = this.#logged.get(fingerprint);
    const hasWaited = appendedAtMs - record.updatedAtMs > PROMPT_MS;
    const isOvertaken = logged !== undefined && hasWaited && this.#isOvertaken(fingerprint, record, appendedAtMs);
    const alert = isOvertaken
      ? mergeOvertaken(logged, record, appendedAtMs)
      : mergeAppended(logged, record, appendedAtMs);
    this.#logged.set(fingerprint, alert);
    if (!isOvertaken) this.#postedAtMs.set(fingerprint, record.updatedAtMs);
    this.#updatePending(fingerprint, alert, record, appendedAtMs);
    const after = this.get(fingerprint) ?? alert;
    this.#reindex(fingerprint, before, after);
    return { alert: after, isComplete: isSameState(alert, record) };
  }

  /**
   * Applies a tombstone. An alert that is firing at the append time stays, because it must have been received after
   * the tombstone's writer checked it.
   *
   * @returns whether the alert was removed
   */
  forget(fingerprint: string, appendedAtMs: number): boolean {
    const alert = this.get(fingerprint);
    if (alert !== undefined && !isResolved(alert, appendedAtMs)) return false;
    this.#reindex(fingerprint, alert, undefined);
    this.#pending.delete(fingerprint);
    this.#postedAtMs.delete(fingerprint);
    return this.#logged.delete(fingerprint) || alert !== undefined;
  }

  /** Builds the index on first use. Returns `undefined` if there is no room for another one. */
  #indexOf(name: string): LabelIndex | undefined {
    if (this.#indexes.has(name) || this.#indexes.size >= MAX_INDEXES) return this.#indexes.get(name);
    const index = new LabelIndex(name);
    for (const [fingerprint, { labels }] of this.entries()) index.add(fingerprint, labels);
    this.#indexes.set(name, index);
    return index;
  }

  /** A resent alert keeps its label set, so it leaves the indexes alone. */
  #reindex(fingerprint: string, before: Alert | undefined, after: Alert | undefined): void {
    if (before?.labels === after?.labels) return;
    for (const index of this.#indexes.values()) {
      if (before !== undefined) index.delete(fingerprint, before.labels);
      if (after !== undefined) index.add(fingerprint, after.labels);
    }
  }

  /**
   * Merges a pending alert with the log in the order of their posts. It counts as read back once the log holds the same
   * state, whichever instance wrote it. A record that was posted long before the pending alert does not count,
   * because a later record may resolve the alert.
   */
  #updatePending(fingerprint: string, logged: Alert, record: Alert, appendedAtMs: number): void {
    const posted = this.pending(fingerprint);
    if (posted === undefined) return;
    const merged = this.#isOvertaken(fingerprint, posted, appendedAtMs)
      ? mergeOvertaken(logged, posted, appendedAtMs)
      : mergeAppended(logged, posted, Math.max(appendedAtMs, posted.updatedAtMs));
    const isOld = record.updatedAtMs < posted.updatedAtMs - PROMPT_MS;
    if (isSameState(logged, merged) && !isOld) this.#pending.delete(fingerprint);
    else this.#pending.set(fingerprint, { posted, merged });
  }

  /**
   * Checks whether the log got a later post while this one waited for it. If an instance without the log is told of an
   * end at 10:00, and a peer of a new start at 10:01, the alert goes on firing when the first one returns at 10:02.
   */
  #isOvertaken(fingerprint: string, { updatedAtMs }: Alert, appendedAtMs: number): boolean {
    const postedAtMs = this.#postedAtMs.get(fingerprint) ?? -Infinity;
    return postedAtMs > updatedAtMs && !isFarAhead(postedAtMs, appendedAtMs);
  }
}

/**
 * Merges an alert as of the time at which it reached the log. One that has expired on its way there, during an outage,
 * would then look like a resolution. So it keeps its own time, and gives way to a post that still fires, unless that is
 * an earlier one without an end.
 */
function mergeAppended(existing: Alert | undefined, alert: Alert, appendedAtMs: number): Alert {
  const hasLapsed = !isResolved(alert, alert.updatedAtMs) && isResolved(alert, appendedAtMs);
  if (!hasLapsed) return mergeReusingStrings(existing, { ...alert, updatedAtMs: appendedAtMs }, appendedAtMs);
  const isOutdated =
    existing !== undefined &&
    !isResolved(existing, appendedAtMs) &&
    (existing.updatedAtMs > alert.updatedAtMs || !existing.timeout);
  return isOutdated ? existing : mergeReusingStrings(existing, alert, appendedAtMs);
}

/** Merges a post that is earlier than the one in the log, in the order in which the two were posted. */
function mergeOvertaken(logged: Alert, earlier: Alert, appendedAtMs: number): Alert {
  const merged = mergeAppended(earlier, logged, appendedAtMs);
  return isSameState(merged, logged) ? logged : merged;
}

/** Merges a repeated alert and reuses its unchanged strings, since usually only the timestamps differ. */
function mergeReusingStrings(existing: Alert | undefined, alert: Alert, nowMs: number): Alert {
  const received = mergeOrReplace(existing, alert, nowMs);
  if (existing === undefined) return received;
  const { labels, annotations, generatorUrl } = existing;
  return {
    ...received,
    labels,
    annotations: isSameAnnotations(annotations, received.annotations) ? annotations : received.annotations,
    generatorUrl: generatorUrl === received.generatorUrl ? generatorUrl : received.generatorUrl,
  };
}

function isSameState(a: Alert, b: Alert): boolean {
  return (
    a.startsAtMs === b.startsAtMs &&
    a.endsAtMs === b.endsAtMs &&
    a.timeout === b.timeout &&
    a.generatorUrl === b.generatorUrl &&
    isSameAnnotations(a.annotations, b.annotations)
  );
}

function isSameAnnotations(a: Alert['annotations'], b: Alert['annotations']): boolean {
  if (a === b) return true;
  if (a.size !== b.size) return false;
  for (const [name, value] of a) if (b.get(name) !== value) return false;
  return true;
}
