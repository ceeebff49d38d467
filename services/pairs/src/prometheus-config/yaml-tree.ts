import { emitLiteral, type Emitted, type EmittedMap, emitText } from '@tandem/go/yaml';

export type Plain = string | number | boolean | readonly Plain[] | { readonly [key: string]: Plain };

export function treeOf(value: Plain): Emitted {
  if (typeof value === 'string') return emitText(value);
  if (typeof value !== 'object') return emitLiteral(value);
  if (isList(value)) return { kind: 'list', items: value.map(treeOf) };
  return {
    kind: 'map',
    entries: Object.entries(value).map(([key, child]) => ({ key: emitText(key), value: treeOf(child) })),
  };
}

function isList(value: Plain): value is readonly Plain[] {
  return Array.isArray(value);
}

/** Returns the value of a key in a mapping. */
export function at(tree: Emitted | undefined, key: string): Emitted | undefined {
  if (tree?.kind !== 'map') return undefined;
  return tree.entries.find((entry) => isKey(entry.key, key))?.value;
}

/** Returns the text of a scalar, and an empty one for anything else. */
export function textOf(tree: Emitted | undefined): string {
  return tree?.kind === 'scalar' ? tree.text : '';
}

/** Returns a copy of a mapping with only some of its keys. */
export function withKeys(tree: Emitted | undefined, isKept: (key: string) => boolean): EmittedMap {
  return { kind: 'map', entries: tree?.kind === 'map' ? tree.entries.filter(({ key }) => isKept(textOf(key))) : [] };
}

export function itemsOf(tree: Emitted | undefined): readonly Emitted[] {
  return tree?.kind === 'list' ? tree.items : [];
}

/** Returns a copy of a mapping with a key set. A new key is added at the end. */
export function withValue(tree: Emitted | undefined, key: string, value: Emitted): EmittedMap {
  const entries = tree?.kind === 'map' ? tree.entries : [];
  const hasKey = entries.some((entry) => isKey(entry.key, key));
  const changed = entries.map((entry) => (isKey(entry.key, key) ? { ...entry, value } : entry));
  return { kind: 'map', entries: hasKey ? changed : [...changed, { key: emitText(key), value }] };
}

/** Returns a copy of a mapping with items appended to the list at a key. */
export function withItems(tree: Emitted | undefined, key: string, items: readonly Plain[]): EmittedMap {
  return withValue(tree, key, { kind: 'list', items: [...itemsOf(at(tree, key)), ...items.map(treeOf)] });
}

function isKey(key: Emitted, text: string): boolean {
  return key.kind === 'scalar' && key.text === text;
}
