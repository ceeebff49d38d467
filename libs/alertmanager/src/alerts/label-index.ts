import type { LabelSet } from '../labels/label-set.ts';

/** Finds the fingerprints of alerts by the value of one label. */
export class LabelIndex {
  readonly #name: string;
  readonly #byValue = new Map<string, Set<string>>();

  constructor(name: string) {
    this.#name = name;
  }

  get(value: string): Iterable<string> {
    return this.#byValue.get(value) ?? [];
  }

  add(fingerprint: string, labels: LabelSet): void {
    const value = this.#valueIn(labels);
    const fingerprints = this.#byValue.get(value) ?? new Set<string>();
    this.#byValue.set(value, fingerprints.add(fingerprint));
  }

  delete(fingerprint: string, labels: LabelSet): void {
    const value = this.#valueIn(labels);
    const fingerprints = this.#byValue.get(value);
    fingerprints?.delete(fingerprint);
    if (fingerprints?.size === 0) this.#byValue.delete(value);
  }

  /** A matcher takes a missing label for "". */
  #valueIn(labels: LabelSet): string {
    return labels.get(this.#name) ?? '';
  }
}
