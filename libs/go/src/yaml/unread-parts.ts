import { CST } from 'yaml';

import { lexemesOf } from './parse-documents.ts';

/** Finds comments, directives, unknown tags and unused anchors, as in `#ops`, `!important` and `&more`. */
export function hasUnreadParts(text: string): boolean {
  if (!/[#%!&]/.test(text)) return false;
  const unused = new Set<string>();
  let previous = '';
  for (const token of lexemesOf(text)) {
    const type = previous === CST.SCALAR ? 'scalar' : CST.tokenType(token);
    if (type === 'comment' || type === 'directive-line') return true;
    if (type === 'tag' && !/^!!(str|int|float|bool|null|binary|map|seq)$/.test(token)) return true;
    if (type === 'anchor') unused.add(token.slice(1));
    if (type === 'alias') unused.delete(token.slice(1));
    previous = token;
  }
  return unused.size > 0;
}
