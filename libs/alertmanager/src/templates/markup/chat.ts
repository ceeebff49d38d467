import { mark, replaceMarked, unmark } from './marks.ts';

export const ZERO_WIDTH_SPACE = '\u200b';
const PIPE_OR_AUTHORS_OPEN = new RegExp(`[<|${mark('|', /./g)}]|$`);
/** How far the rules look around a character, which keeps the work linear. */
const REACH = 1024;

/** What stands for an `@` from an alert at this index. An e-mail address stays as it is. */
export function escapeAtSign(text: string, at: number): string {
  const before = text.slice(Math.max(0, at - REACH), at);
  const after = text.slice(at + 1, at + 16);
  // Discord finds its two group mentions even inside a word.
  const inWord = /[a-z\d]/i.test(before.slice(-1)) && !/^(everyone|here)/i.test(after);
  if (inWord || !/^\S/.test(after)) return '@';
  const url = before.lastIndexOf('://');
  return url >= 0 && !/[\s<>|)]/.test(before.slice(url)) ? '%40' : `@${ZERO_WIDTH_SPACE}`;
}

/**
 * Defuses the mentions and links that marked characters would be part of. The chats accept each other's syntax, and
 * Slack receivers often point at other chats, so all get the same rules. `open` and `close` stand for `<` and `>`.
 */
export function escapeChat(marked: string, open: string, close: string): string {
  // Within the author's <target|text>, a value must not end a part.
  const guarded = marked.replace(/<(?![\s=\d])[^<>]*>/g, (span) => {
    const targetEnd = span.search(/[|>]/);
    return span.replace(/[^ -~]/g, (standIn, at: number) => {
      const character = unmark(standIn);
      if (character === '<' || character === '>') return character === '<' ? open : close;
      if (character === '|' && at < targetEnd) return '%7C';
      return standIn;
    });
  });
  const text = unmark(guarded);
  const lastPipe = text.lastIndexOf('|', text.lastIndexOf('>'));
  let next = -1;

  /** A comparison such as `a < b` stays, unless a later `|` and `>` could make a link of it. */
  const opensMarkup = (at: number): boolean => {
    if (/^([^\s=\d]|[^\s<>]*@)/.test(text.slice(at + 1, at + REACH))) return true;
    if (next < at) next = at + guarded.slice(at).search(PIPE_OR_AUTHORS_OPEN);
    return at < lastPipe && text[next] === '|';
  };
  const isAuthors = (at: number, character: string): boolean => guarded[at] === character;

  return replaceMarked(guarded, (character, at) => {
    switch (character) {
      case '<':
        return opensMarkup(at) ? open : character;
      case '@':
        return escapeAtSign(text, at);
      case '!':
      case '#':
        return isAuthors(at - 1, '<') ? ZERO_WIDTH_SPACE + character : character;
      case '&':
        return /^&(#x?0*(64|40)|commat);/i.test(text.slice(at, at + 16)) ? character + ZERO_WIDTH_SPACE : character;
      case ']':
        return startsTarget(text, at) ? character + ZERO_WIDTH_SPACE : character;
      case '(':
      case ':':
        return isAuthors(at - 1, ']') && startsTarget(text, at - 1) ? ZERO_WIDTH_SPACE + character : character;
      default:
        return character;
    }
  });
}

/** Whether a link's target follows the `]` at this index: `[text](url)`, or `[name]: url` at the start of a line. */
function startsTarget(text: string, at: number): boolean {
  if (text[at + 1] !== ':') return text[at + 1] === '(';
  // The port of an IPv6 address is no target.
  if (/^\d{1,5}[*_"'),.:;]{0,4}(\s|$)/.test(text.slice(at + 2, at + 13))) return false;
  const before = text.slice(Math.max(0, at - REACH), at).replaceAll('\\[', '');
  const lead = before.slice(0, Math.max(0, before.lastIndexOf('[')));
  return !/[\p{L}`]/u.test(lead.slice(Math.max(lead.lastIndexOf('\n'), lead.lastIndexOf('\r')) + 1));
}

/** Defuses `[~user]`, `[text|url]` and `!image!` without backslashes, because the field may also hold JSON. */
export function escapeJira(marked: string): string {
  const text = unmark(marked);
  let read = 0;
  let inBrackets = false;
  return replaceMarked(marked, (character, at) => {
    for (; read < at; read++) if ('[]\n'.includes(text.charAt(read))) inBrackets = text[read] === '[';
    if (character === '|' && inBrackets) return '｜';
    if (character === '~' && text[at - 1] === '[') return ZERO_WIDTH_SPACE + character;
    return character === '!' && /^https?:/i.test(text.slice(at + 1, at + 7)) ? '！' : character;
  });
}
