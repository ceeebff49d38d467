import type { RecordHeaders } from './record.ts';
import { TextCache } from './text-cache.ts';

/** Writers use only a handful of shapes. */
const MAX_SHAPES = 16;

/** An ordered list of header names, and a template object with those properties. */
interface Shape {
  readonly names: readonly string[];
  readonly template: Readonly<Record<string, string>>;
}

/**
 * Builds record headers from alternating names and values. Nearly all records of a topic have the same names in the
 * same order, so their headers are cloned from one template and share a V8 hidden class.
 */
export class HeaderAssembler {
  readonly #cache = new TextCache();
  readonly #shapes: Shape[] = [];
  #names: string[] = [];
  #values: string[] = [];

  /** Adds the next name or value, encoded as UTF-8. */
  add(bytes: Buffer, from: number, to: number): void {
    const text = this.#cache.ascii(bytes, from, to) ?? bytes.toString('utf8', from, to);
    if (this.#names.length === this.#values.length) this.#names.push(text);
    else this.#values.push(text);
  }

  /** Returns the headers added since the last call. If a name repeats, its last value wins. */
  finish(): RecordHeaders {
    const names = this.#names;
    const values = this.#values;
    const headers = { ...this.#shapeOf(names).template };
    // Every name is already an own property, so even `__proto__` is safe to assign.
    for (let i = 0; i < values.length; i++) headers[names[i] ?? ''] = values[i] ?? '';
    names.length = 0;
    values.length = 0;
    return headers;
  }

  /** Discards the partial headers of an unreadable record. */
  reset(): void {
    this.#names.length = 0;
    this.#values.length = 0;
  }

  #shapeOf(names: readonly string[]): Shape {
    for (const shape of this.#shapes) if (isSame(shape.names, names)) return shape;
    const shape = { names: [...names], template: Object.fromEntries(names.map((name) => [name, ''])) };
    if (this.#shapes.length === MAX_SHAPES) this.#shapes.shift();
    this.#shapes.push(shape);
    return shape;
  }
}

function isSame(a: readonly string[], b: readonly string[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
