import { compareText, type Label } from '../series/index.ts';

/**
 * The labels of a series while it is relabeled. An empty label is the same as a missing one. A series has so few
 * labels that searching a list is much faster than filling a map.
 */
export class LabelBuilder {
  /** The untouched labels, and then the written ones. */
  readonly #labels: Label[];
  #untouched: number;

  /** @param labels with distinct names */
  constructor(labels: readonly Label[]) {
    this.#labels = labels.filter(({ value }) => value !== '');
    this.#untouched = this.#labels.length;
  }

  get(name: string): string {
    return this.#labels.find((label) => label.name === name)?.value ?? '';
  }

  set(name: string, value: string): void {
    const index = this.#labels.findIndex((label) => label.name === name);
    const isEmpty = name === '' || value === '';
    if (index >= this.#untouched && !isEmpty) {
      this.#labels[index] = { name, value };
      return;
    }
    if (index >= 0) this.#labels.splice(index, 1);
    if (index >= 0 && index < this.#untouched) this.#untouched--;
    if (!isEmpty) this.#labels.push({ name, value });
  }

  delete(name: string): void {
    this.set(name, '');
  }

  /** Returns a copy. Written labels come last, so they win a `labelmap` collision as they do in Prometheus. */
  list(): readonly Label[] {
    return this.#labels.slice();
  }

  /** Returns the labels sorted by name. A label that no rule has written is the caller's own object. */
  build(): readonly Label[] {
    return this.#labels.toSorted((a, b) => compareText(a.name, b.name));
  }
}
