import { DecodingAborted } from './decoding.ts';
import { type Emitted, type EmittedEntry, type EmittedMap, emitText } from './emit.ts';
import { isMergeKey, type MapNode, resolveAlias, type YamlNode } from './node.ts';

/**
 * Copies a node so that it can be written again, with aliases and merge keys resolved.
 *
 * @throws {DecodingAborted} if a mapping has a duplicate key
 */
export function copyNode(node: YamlNode): Emitted {
  const read = resolveAlias(node);
  if (read.kind === 'list') return { kind: 'list', items: read.items.map(copyNode) };
  if (read.kind === 'map') return copyMap(read);
  const isLiteral = read.plain && read.tag === undefined;
  return isLiteral ? { kind: 'scalar', text: read.text, as: 'literal' } : emitText(read.text);
}

/** Explicit keys win over merged keys, and earlier merged keys win over later ones. */
function copyMap({ entries }: MapNode): EmittedMap {
  const copied = new Map<string, EmittedEntry>();
  const merged: EmittedEntry[] = [];
  for (const { key, value } of entries) {
    if (isMergeKey(key)) merged.push(...mergedEntries(value));
    else if (copied.has(textOf(key)))
      throw new DecodingAborted(key.at, `key ${JSON.stringify(textOf(key))} already set in map`);
    else copied.set(textOf(key), { key: copyNode(key), value: copyNode(value) });
  }
  for (const entry of merged) {
    const text = entry.key.kind === 'scalar' ? entry.key.text : '';
    if (!copied.has(text)) copied.set(text, entry);
  }
  return { kind: 'map', entries: [...copied.values()] };
}

function mergedEntries(node: YamlNode): readonly EmittedEntry[] {
  const read = resolveAlias(node);
  if (read.kind === 'list') return read.items.flatMap(mergedEntries);
  return read.kind === 'map' ? copyMap(read).entries : [];
}

function textOf(node: YamlNode): string {
  const read = resolveAlias(node);
  return read.kind === 'scalar' ? read.text : '';
}
