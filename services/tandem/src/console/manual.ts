// Renders the Markdown files in `docs/` as HTML. The console serves each at its path in the package, so relative links
// between pages work, and so do the alerts' runbook links.
import { readdir, readFile } from 'node:fs/promises';
import { posix } from 'node:path';

import MarkdownIt from 'markdown-it';

const FOLDER = new URL('../../../../docs/', import.meta.url);
/** The pages are Tandem's own, and the console's policy lets no script in them run. */
const MARKDOWN = new MarkdownIt({ html: true });
// The package has no pictures.
MARKDOWN.renderer.rules['image'] = (): string => '';

type Token = ReturnType<typeof MARKDOWN.parse>[number];

/** Each page is rendered once, so that requests for it take no time from the samples. */
const rendered = new Map<string, string>();
let listed: ReadonlySet<string> | undefined;

/** Returns a page such as `run/kafka.md` as HTML, or `undefined` if the manual has none of that name. */
export async function manualPage(path: string): Promise<string | undefined> {
  listed ??= new Set((await readdir(FOLDER, { recursive: true })).filter((name) => name.endsWith('.md')));
  if (!listed.has(path)) return undefined;
  const html = rendered.get(path) ?? renderPage(path, await readFile(new URL(path, FOLDER), 'utf8'), listed);
  rendered.set(path, html);
  return html;
}

/** @param pages the paths of all pages. A link to any other file becomes plain text. */
export function renderPage(path: string, markdown: string, pages: ReadonlySet<string>): string {
  const tokens = MARKDOWN.parse(markdown, {});
  const [title = path] = anchorHeadings(tokens);
  const isServed = (target: string): boolean =>
    /^(?:#|https?:)/u.test(target) || pages.has(posix.join(posix.dirname(path), target.replace(/#.*/u, '')));
  for (const token of tokens) {
    // The policy forbids the inline styles that align a table's cells.
    if (token.tag === 'th' || token.tag === 'td') token.attrs = null;
    unlinkOthers(token.children ?? [], isServed);
  }
  const root = '../'.repeat(path.split('/').length);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${MARKDOWN.utils.escapeHtml(title)}</title>
<link rel="icon" href="${root}console/icon.svg">
<link rel="stylesheet" href="${root}console/app.css">
</head>
<body>
<header class="top"><a class="brand" href="${root}">Tandem</a></header>
<main class="manual">
${MARKDOWN.renderer.render(tokens, MARKDOWN.options, {})}</main>
</body>
</html>
`;
}

/** Sets each heading's `id` as GitHub does, so that the manual's `#links` work. Returns the headings' texts. */
function anchorHeadings(tokens: readonly Token[]): readonly string[] {
  const uses = new Map<string, number>();
  return tokens.flatMap((token, index) => {
    if (token.type !== 'heading_open') return [];
    const text = (tokens[index + 1]?.children ?? []).map(({ content }) => content).join('');
    const anchor = text
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    const earlier = uses.get(anchor) ?? 0;
    uses.set(anchor, earlier + 1);
    token.attrSet('id', earlier === 0 ? anchor : `${anchor}-${earlier}`);
    return text;
  });
}

function unlinkOthers(inline: readonly Token[], isServed: (target: string) => boolean): void {
  let isUnlinked = false;
  for (const token of inline) {
    if (token.type === 'link_open') isUnlinked = !isServed(String(token.attrGet('href')));
    if (token.tag !== 'a' || !isUnlinked) continue;
    token.tag = 'span';
    token.attrs = null;
  }
}
