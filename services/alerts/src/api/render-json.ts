import { Buffer } from 'node:buffer';

import { type LabelSet, sortedNames } from '@tandem/alertmanager';
import { jsonString } from '@tandem/go/json';

const COMMA = 0x2c;

export function jsonStrings(texts: readonly string[]): string {
  return `[${texts.map(jsonString).join(',')}]`;
}

/** Encodes a label set as an object sorted by name. */
export function jsonLabels(labels: LabelSet): string {
  let json = '';
  for (const name of sortedNames(labels)) {
    json += `${json === '' ? '' : ','}${jsonString(name)}:${jsonString(labels.get(name) ?? '')}`;
  }
  return `{${json}}`;
}

/** Encodes Unix ms as `"2026-01-01T00:00:00.000Z"`. */
export function jsonTime(timeMs: number): string {
  return `"${new Date(timeMs).toISOString()}"`;
}

/** Builds a JSON array item by item. It allocates its bytes once, because large buffers set off full collections. */
export class JsonList {
  readonly #items: string[] = [];
  #itemBytes = 0;

  add(json: string): void {
    this.#items.push(json);
    this.#itemBytes += Buffer.byteLength(json);
  }

  /** Returns the document, with the trailing newline that Go's encoder adds. */
  end(): Buffer {
    const commas = Math.max(0, this.#items.length - 1);
    const bytes = Buffer.alloc(this.#itemBytes + commas + '[]\n'.length);
    let at = bytes.write('[');
    for (const json of this.#items) {
      if (at > 1) bytes[at++] = COMMA;
      at += bytes.write(json, at);
    }
    bytes.write(']\n', at);
    return bytes;
  }
}
