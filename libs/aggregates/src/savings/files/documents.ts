// Reads files, and the documents that manifests hold as text, into plain values.
import { gunzipSync } from 'node:zlib';

import { failure, type Outcome, success } from '@tandem/go/outcome';
import { readDocument, type YamlNode } from '@tandem/go/yaml';

export type Fields = ReadonlyMap<string, unknown>;

const GZIP_IN_BASE64 = 'H4sI';
const MAX_UNPACKED_BYTES = 64 * 1_048_576;

/** Returns the documents of a text in JSON or YAML. A part that cannot be parsed is a failure beside the others. */
export function documentsIn(text: string): readonly { readonly text: string; readonly read: Outcome<unknown> }[] {
  const json = parseJson(text);
  if (json !== undefined) return [{ text, read: success(json) }];
  let linesBefore = 0;
  return text.split(/^(?=---(?:\s|$))/mu).map((part) => {
    const read = parseYaml(part, linesBefore);
    linesBefore += part.split('\n').length - 1;
    return { text: part, read };
  });
}

export function parseJson(text: string): unknown {
  try {
    return /^\s*[[{]/u.test(text) ? JSON.parse(text.trimStart()) : undefined;
  } catch {
    return undefined;
  }
}

function parseYaml(text: string, linesBefore: number): Outcome<unknown> {
  const document = readDocument(text);
  if (!document.ok) {
    const { line, column, message } = document.problem;
    return failure(`${linesBefore + line}:${column}: ${message}`);
  }
  const plain = document.root && plainOf(document.root);
  return typeof plain === 'string' && !/^(?:|null|~)$/u.test(plain)
    ? failure('it is neither JSON nor YAML with keys')
    : success(plain);
}

/** What an alias stands for has been found at its anchor, unless it is a query by itself. */
function plainOf(node: YamlNode): unknown {
  if (node.kind === 'alias') return node.target.kind === 'scalar' ? node.target.text : undefined;
  if (node.kind === 'scalar') return node.text;
  if (node.kind === 'list') return node.items.map(plainOf);
  return Object.fromEntries(
    node.entries.map(({ key, value }) => [key.kind === 'scalar' ? key.text : '', plainOf(value)]),
  );
}

export function isPacked(text: string): boolean {
  return text.startsWith(GZIP_IN_BASE64);
}

/** Decodes base64, and unpacks the result if that is gzip. */
export function unpacked(base64: string): Outcome<string> {
  const bytes = Buffer.from(base64, 'base64');
  try {
    return success((isPacked(base64) ? gunzipSync(bytes, { maxOutputLength: MAX_UNPACKED_BYTES }) : bytes).toString());
  } catch {
    return failure('it cannot be unpacked');
  }
}

/** Returns the keys of an object or the items of a list. Any other value has none. */
export function fieldsOf(value: unknown): Fields {
  return new Map(typeof value === 'object' && value !== null ? Object.entries(value) : []);
}

/** Returns the text under a key, or an empty one. */
export function textAt(fields: Fields, key: string): string {
  const value = fields.get(key);
  return typeof value === 'string' ? value.trim() : '';
}
