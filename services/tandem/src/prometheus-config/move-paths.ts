import path from 'node:path';

import { type Emitted } from '@tandem/alertmanager/go-yaml';

/** Keys whose values are somebody else's names, not Prometheus' keys. */
const FREE: ReadonlySet<string> = new Set(['labels', 'external_labels', 'params']);
/** `rule_files`, `files` of discovery, `ca_file` … */
const NAMES_FILES = /(?:^|_)files?$/u;

/** A configuration whose files are named from another folder: relative paths in it are relative to the folder it is in. */
export function movePaths(tree: Emitted, from: string, to: string): Emitted {
  const move = (text: string): string =>
    text === '' || path.isAbsolute(text) ? text : path.relative(to, path.resolve(from, text));
  const inside = (value: Emitted, names: boolean): Emitted => {
    if (value.kind === 'scalar') return names ? { ...value, text: move(value.text) } : value;
    if (value.kind === 'list') return { ...value, items: value.items.map((item) => inside(item, names)) };
    return {
      ...value,
      entries: value.entries.map((entry) => {
        const key = entry.key.kind === 'scalar' ? entry.key.text : '';
        return FREE.has(key) ? entry : { ...entry, value: inside(entry.value, NAMES_FILES.test(key)) };
      }),
    };
  };
  return inside(tree, false);
}
