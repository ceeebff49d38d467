import type { Gauge } from '@prometheus-io/client';

/** One series of an internal gauge, whose labels hold text that changes. A new text replaces the old one. */
export class Note<Label extends string> {
  readonly #gauge: Gauge<string>;
  #labels: Record<Label, string> | undefined;

  constructor(gauge: Gauge<Label>) {
    this.#gauge = gauge as Gauge<string>;
  }

  set(labels: Record<Label, string>, value = 1): void {
    this.clear();
    this.#labels = labels;
    this.#gauge.set(labels, value);
  }

  clear(): void {
    if (this.#labels !== undefined) this.#gauge.remove(this.#labels);
    this.#labels = undefined;
  }
}
