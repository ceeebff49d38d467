import {
  type Alias,
  type Document,
  isAlias,
  isMap,
  isScalar,
  isSeq,
  type LineCounter,
  Scalar,
  type YAMLMap,
} from 'yaml';

import { DecodingAborted, TOO_DEEP } from './decoding.ts';
import type { MapEntry, Position, Problem, YamlNode } from './node.ts';
import { parseDocuments } from './parse-documents.ts';

const LONG_TAG = 'tag:yaml.org,2002:';
/** Aliases of aliases grow exponentially. This bounds every walk over the tree, including merge keys and copies. */
const MAX_ALIASED_NODES = 4_000_000;

/** The first document (`undefined` if there is none), or the syntax error. */
export type DocumentOutcome =
  | { readonly ok: true; readonly root: YamlNode | undefined; readonly warnings?: readonly Problem[] }
  | { readonly ok: false; readonly problem: Problem };

/**
 * Parses the first YAML document. Like yaml.v2 it ignores later documents, but it warns about them. Scalars stay as
 * written until `resolveScalar` interprets them.
 */
export function readDocument(text: string): DocumentOutcome {
  try {
    return readFirst(text);
  } catch (error) {
    // Very deep nesting overflows the stack.
    if (!(error instanceof RangeError)) throw error;
    return { ok: false, problem: { line: 1, column: 1, message: TOO_DEEP } };
  }
}

function readFirst(text: string): DocumentOutcome {
  const { documents, lines } = parseDocuments(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' });
  const [document] = documents;
  if (document === undefined) return { ok: true, root: undefined };
  const outcome = new DocumentReader(document, lines).read();
  const second = documents.slice(1).find(({ contents }) => !isScalar(contents) || contents.source !== '');
  if (!outcome.ok || second === undefined) return outcome;
  const message = 'the file has multiple YAML documents, and only the first document is read';
  return { ...outcome, warnings: [{ line: lines.linePos(second.range[0]).line, column: 1, message }] };
}

class DocumentReader {
  readonly #document: Document.Parsed;
  readonly #lines: LineCounter;
  readonly #converted = new Map<unknown, YamlNode>();
  readonly #open = new Set<unknown>();
  #aliasedNodes = 0;

  constructor(document: Document.Parsed, lines: LineCounter) {
    this.#document = document;
    this.#lines = lines;
  }

  read(): DocumentOutcome {
    const [error] = this.#document.errors;
    if (error?.code === 'RESOURCE_EXHAUSTION')
      return { ok: false, problem: { ...this.#at(error.pos[0]), message: TOO_DEEP } };
    if (error !== undefined) {
      const message = error.message.split('\n', 1)[0] ?? 'not YAML';
      return { ok: false, problem: { ...this.#at(error.pos[0]), message: `yaml: ${message}` } };
    }
    if (this.#document.contents === null) return { ok: true, root: undefined };
    try {
      return { ok: true, root: this.#node(this.#document.contents, { line: 1, column: 1 }) };
    } catch (stopped) {
      if (!(stopped instanceof DecodingAborted)) throw stopped;
      return { ok: false, problem: { ...stopped.at, message: `yaml: ${stopped.message}` } };
    }
  }

  #node(node: unknown, near: Position): YamlNode {
    const cached = this.#converted.get(node);
    if (cached !== undefined) return cached;
    const converted = this.#convert(node, near);
    if (node !== null) this.#converted.set(node, converted);
    return converted;
  }

  #convert(node: unknown, near: Position): YamlNode {
    if (isAlias(node)) return this.#alias(node, near);
    if (isScalar(node)) return this.#scalar(node, near);
    if (!isMap(node) && !isSeq(node)) return { kind: 'scalar', text: '', plain: true, tag: undefined, at: near };
    const at = this.#positionOf(node, near);
    this.#open.add(node);
    const converted: YamlNode = isMap(node)
      ? { kind: 'map', entries: this.#entries(node, at), at }
      : { kind: 'list', items: node.items.map((item) => this.#node(item, at)), at };
    this.#open.delete(node);
    return converted;
  }

  #entries(map: YAMLMap, near: Position): readonly MapEntry[] {
    return map.items.map(({ key, value }) => {
      const keyNode = this.#node(key, near);
      return { key: keyNode, value: this.#node(value, keyNode.at) };
    });
  }

  #scalar(node: Scalar, near: Position): YamlNode {
    const text = typeof node.value === 'string' ? node.value : (node.source ?? '');
    const plain = node.type === undefined || node.type === Scalar.PLAIN;
    return { kind: 'scalar', text, plain, tag: shortTag(node.tag), at: this.#positionOf(node, near) };
  }

  #alias(alias: Alias, near: Position): YamlNode {
    const at = this.#positionOf(alias, near);
    const target = alias.resolve(this.#document);
    if (target === undefined) throw new DecodingAborted(at, `unknown anchor '${alias.source}' referenced`);
    if (this.#open.has(target)) throw new DecodingAborted(at, `anchor '${alias.source}' value contains itself`);
    const converted = this.#node(target, at);
    this.#aliasedNodes += expandedSize(converted);
    if (this.#aliasedNodes > MAX_ALIASED_NODES) throw new DecodingAborted(at, 'document contains excessive aliasing');
    return { kind: 'alias', target: converted, at };
  }

  #positionOf(node: { readonly range?: readonly number[] | null | undefined }, near: Position): Position {
    const start = node.range?.[0];
    return start === undefined ? near : this.#at(start);
  }

  #at(offset: number): Position {
    const { line, col } = this.#lines.linePos(offset);
    return { line: Math.max(1, line), column: Math.max(1, col) };
  }
}

function expandedSize(node: YamlNode): number {
  if (node.kind === 'scalar') return 1;
  if (node.kind === 'alias') return expandedSize(node.target);
  if (node.kind === 'list') return node.items.reduce((sum, item) => sum + expandedSize(item), 1);
  return node.entries.reduce((sum, { key, value }) => sum + expandedSize(key) + expandedSize(value), 1);
}

function shortTag(tag: string | undefined): string | undefined {
  if (tag === undefined || tag === '!') return undefined;
  return tag.startsWith(LONG_TAG) ? `!!${tag.slice(LONG_TAG.length)}` : tag;
}
