import { createHash } from 'node:crypto';

import { type LabelSet } from '@tandem/alertmanager';
import { type DecisionOutline, type NotificationDecision } from '@tandem/records';

import { labelsOf, type DecisionSubject } from './decision-filter.ts';
import { InternTable } from './interned.ts';

/** Where a decision stands in the log, and when it was made: by these, in this order, decisions are sorted. */
export interface DecisionPlace {
  /** Time of the decision, Unix ms. */
  readonly timeMs: number;
  readonly partition: number;
  readonly offset: number;
}

/** Where a record stands. */
export type RecordPlace = Pick<DecisionPlace, 'partition' | 'offset'>;

/** What is looked up in the whole of a decision. */
export type WholeDecision = Pick<NotificationDecision, 'groupLabels' | 'alerts'>;

/** What the index has of a decision: numbers in the tables of {@link RowTable}. */
export interface IndexRow extends DecisionPlace {
  readonly outcome: number;
  readonly instance: number;
  readonly subject: number;
  readonly alerts: number;
}

/** Memory of anything in a table; of a label beside its texts; of a reference: estimated, bytes. */
const ENTRY_BYTES = 160;
const LABEL_BYTES = 72;
const REFERENCE_BYTES = 8;

/** Makes rows, in which what many decisions have in common is there once. */
export class RowTable {
  readonly #subjects = new InternTable<DecisionSubject>();
  /** Lists of numbers of label sets. */
  readonly #alerts = new InternTable<readonly number[]>();
  readonly #labels = new InternTable<LabelSet>();
  /** Outcomes, and instances. */
  readonly #names = new InternTable<string>();

  /** Memory of what rows have in common, estimated. */
  get bytes(): number {
    return this.#names.bytes + this.#subjects.bytes + this.#alerts.bytes + this.#labels.bytes;
  }

  /** What its numbers of each kind are below. */
  get idLimits(): Readonly<Record<'names' | 'subjects' | 'alerts' | 'labels', number>> {
    return {
      names: this.#names.idLimit,
      subjects: this.#subjects.idLimit,
      alerts: this.#alerts.idLimit,
      labels: this.#labels.idLimit,
    };
  }

  /** An outcome, or an instance. */
  name(id: number): string {
    return this.#names.valueOf(id) ?? '';
  }

  subject(id: number): DecisionSubject | undefined {
    return this.#subjects.valueOf(id);
  }

  /** Numbers of the labels of each alert of a list. */
  alerts(id: number): readonly number[] {
    return this.#alerts.valueOf(id) ?? [];
  }

  labels(id: number): LabelSet | undefined {
    return this.#labels.valueOf(id);
  }

  /** @param whole reads the whole decision: asked only where it has anything new */
  rowOf(decision: DecisionOutline, whole: () => WholeDecision, { partition, offset }: RecordPlace): IndexRow {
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

  /** The index does without a row from now on. */
  release({ outcome, instance, subject, alerts }: IndexRow): void {
    this.#names.release(outcome);
    this.#names.release(instance);
    this.#subjects.release(subject);
    for (const labels of this.#alerts.release(alerts) ?? []) this.#labels.release(labels);
  }

  #name(name: string): number {
    return this.#names.use(name, () => ({ value: name, bytes: ENTRY_BYTES + name.length }));
  }

  #subject({ receiver, groupKey }: DecisionOutline, whole: () => WholeDecision): number {
    return this.#subjects.use(`${groupKey}\0${receiver}`, () => {
      const { groupLabels } = whole();
      const bytes = ENTRY_BYTES + 2 * groupKey.length + 2 * receiver.length + bytesOf(groupLabels);
      return { value: { receiver, groupKey, groupLabels: labelsOf(groupLabels) }, bytes };
    });
  }

  #alertList({ alerts }: DecisionOutline, whole: () => WholeDecision): number {
    const fingerprints = alerts.map(({ fingerprint }) => fingerprint);
    return this.#alerts.use(shortOf(fingerprints.join()), () => ({
      value: fingerprints.map((fingerprint, at) =>
        this.#labels.use(fingerprint, () => {
          const labels = whole().alerts[at]?.labels ?? {};
          return { value: labelsOf(labels), bytes: ENTRY_BYTES + bytesOf(labels) };
        }),
      ),
      bytes: ENTRY_BYTES + REFERENCE_BYTES * alerts.length,
    }));
  }
}

/** A text in bounded room. */
function shortOf(text: string): string {
  return text.length <= 64 ? text : createHash('sha1').update(text).digest('base64');
}

function bytesOf(labels: Readonly<Record<string, string>>): number {
  return Object.entries(labels).reduce((sum, [name, value]) => sum + LABEL_BYTES + name.length + value.length, 0);
}

/** The order of decisions: by time, then partition, then offset. */
export function comparePlaces(a: DecisionPlace, b: DecisionPlace): number {
  return a.timeMs - b.timeMs || a.partition - b.partition || a.offset - b.offset;
}
