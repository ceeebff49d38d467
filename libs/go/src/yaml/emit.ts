import { Buffer } from 'node:buffer';

import { INDENT, LineWriter, styleOf, writeScalar } from './write-scalar.ts';

/** Longer keys are written with an explicit `?`. */
const SIMPLE_KEY_BYTES = 128;

/**
 * Writes a value exactly like yaml.v2. The bytes matter because `amtool` parses the configuration in `/api/v2/status`,
 * and operators compare it to detect drift.
 */
export function emitYaml(value: Emitted): string {
  const emitter = new Emitter();
  return emitter.document(value);
}

/** The part that a node plays in its parent. A key that is not simple is written like a value. */
type Role = 'item' | 'simple key' | 'value';

class Emitter {
  readonly #writer = new LineWriter();
  /** The current indentation in columns, or -1 at the root. */
  #indent = -1;
  #flowLevel = 0;
  /**
   * Whether the next collection uses flow style. Like in yaml.v2, a scalar does not reset it, so the time interval
   * that follows one with a location is written in braces.
   */
  #flow = false;

  document(value: Emitted): string {
    this.#node(value, 'item');
    this.#writer.indent(0);
    return this.#writer.text;
  }

  #node(value: Emitted, role: Role): void {
    if (value.kind === 'scalar') this.#scalar(value, role);
    else if (value.kind === 'list') this.#list(value, role);
    else this.#map(value);
  }

  #scalar({ text, as }: EmittedScalar, role: Role): void {
    const place = { indent: this.#nextIndent(true), inFlow: this.#flowLevel > 0, isSimpleKey: role === 'simple key' };
    writeScalar(this.#writer, text, as === 'literal' ? 'plain' : styleOf(text, place), place);
  }

  #list({ items }: EmittedList, role: Role): void {
    if (this.#consumeFlowFlag() || items.length === 0) {
      this.#flowList(items);
      return;
    }
    // A list under a key is not indented, but a list inside a list is.
    const indentless = role !== 'item' && !this.#writer.indention;
    this.#withIndent(this.#nextIndent(false, indentless), () => {
      for (const item of items) {
        this.#writer.indent(this.#indent);
        this.#writer.indicator('-', { needsSpace: true, indention: true });
        this.#node(item, 'item');
      }
    });
  }

  #map({ entries }: EmittedMap): void {
    if (this.#consumeFlowFlag() || entries.length === 0) {
      this.#flowMap(entries);
      return;
    }
    this.#withIndent(this.#nextIndent(false), () => {
      for (const entry of entries) this.#entry(entry);
    });
  }

  #entry({ key, value, flow }: EmittedEntry): void {
    this.#writer.indent(this.#indent);
    if (isSimpleKey(key)) {
      this.#node(key, 'simple key');
      this.#writer.indicator(':');
    } else {
      this.#writer.indicator('?', { needsSpace: true, indention: true });
      this.#node(key, 'value');
      this.#writer.indent(this.#indent);
      this.#writer.indicator(':', { needsSpace: true, indention: true });
    }
    if (flow !== undefined) this.#flow = flow;
    this.#node(value, 'value');
  }

  #flowList(items: readonly Emitted[]): void {
    this.#writer.indicator('[', { needsSpace: true, blank: true });
    this.#inFlow(() => {
      for (const [index, item] of items.entries()) {
        this.#flowItem(index);
        this.#node(item, 'item');
      }
    });
    this.#writer.indicator(']');
  }

  #flowMap(entries: readonly EmittedEntry[]): void {
    this.#writer.indicator('{', { needsSpace: true, blank: true });
    this.#inFlow(() => {
      for (const [index, { key, value, flow }] of entries.entries()) {
        this.#flowItem(index);
        if (!isSimpleKey(key)) this.#writer.indicator('?', { needsSpace: true });
        this.#node(key, isSimpleKey(key) ? 'simple key' : 'value');
        this.#writer.indicator(':', { needsSpace: !isSimpleKey(key) });
        if (flow !== undefined) this.#flow = flow;
        this.#node(value, 'value');
      }
    });
    this.#writer.indicator('}');
  }

  #flowItem(index: number): void {
    if (index > 0) this.#writer.indicator(',');
    if (this.#writer.tooWide) this.#writer.indent(Math.max(0, this.#indent));
  }

  #inFlow(write: () => void): void {
    this.#withIndent(this.#nextIndent(true), () => {
      this.#flowLevel++;
      write();
      this.#flowLevel--;
    });
  }

  /** Returns whether a collection uses flow style, and resets the flag. */
  #consumeFlowFlag(): boolean {
    const flow = this.#flow;
    this.#flow = false;
    return flow || this.#flowLevel > 0;
  }

  #nextIndent(flow: boolean, indentless = false): number {
    if (this.#indent < 0) return flow ? INDENT : 0;
    return indentless ? this.#indent : this.#indent + INDENT;
  }

  #withIndent(indent: number, write: () => void): void {
    const before = this.#indent;
    this.#indent = indent;
    write();
    this.#indent = before;
  }
}

function isSimpleKey(key: Emitted): boolean {
  if (key.kind === 'list') return key.items.length === 0;
  if (key.kind === 'map') return key.entries.length === 0;
  return !/[\r\n\u0085\u2028\u2029]/u.test(key.text) && Buffer.byteLength(key.text) <= SIMPLE_KEY_BYTES;
}

/** A value that is ready to be written as YAML. */
export type Emitted = EmittedScalar | EmittedList | EmittedMap;

export interface EmittedScalar {
  readonly kind: 'scalar';
  readonly text: string;
  /** A `literal` (number, boolean or null) is never quoted. A `text` is quoted if it would be misread otherwise. */
  readonly as: 'literal' | 'text';
}

export interface EmittedList {
  readonly kind: 'list';
  readonly items: readonly Emitted[];
}

export interface EmittedMap {
  readonly kind: 'map';
  readonly entries: readonly EmittedEntry[];
}

export interface EmittedEntry {
  readonly key: Emitted;
  readonly value: Emitted;
  /** Whether the next collection uses flow style. Only struct fields set it. */
  readonly flow?: boolean;
}

export function emitText(text: string): EmittedScalar {
  return { kind: 'scalar', text, as: 'text' };
}

export function emitLiteral(value: boolean | number | bigint | null): EmittedScalar {
  return { kind: 'scalar', text: String(value), as: 'literal' };
}
