import { escapeAtSign, escapeChat, escapeJira } from './chat.ts';
import { CHAT_PIECES, JIRA_PIECES, MENTION_PIECES, TELEGRAM_PIECES } from './label-pieces.ts';
import { type Dialect, replaceMarked, unmark } from './marks.ts';
import { escapeMarkdown, escapeMarkdownV2, isMarkdown, isMarkdownV2 } from './telegram.ts';

interface ChatDialect extends Dialect {
  /** Turns marked text into the message. */
  readonly escape: (marked: string) => string;
}

/** Control characters other than tabs and line breaks, and the overrides of the writing direction. */
const UNPRINTABLE = /(?![\t\n\r])[\p{Cc}\u202d\u202e]/gu;
const CHAT_SPECIAL = /[<>|@!#&\](:]/g;

function dialect(
  special: RegExp,
  pieces: readonly RegExp[],
  escape: ChatDialect['escape'],
  trustsAnnotation: Dialect['trustsAnnotation'] = () => true,
): ChatDialect {
  return { special, pieces, escape, trustsAnnotation, unprintable: UNPRINTABLE };
}

function escapeMentions(marked: string): string {
  const text = unmark(marked);
  return replaceMarked(marked, (character, at) => (character === '@' ? escapeAtSign(text, at) : '\ufffd'));
}

export const DIALECTS = {
  slack: dialect(CHAT_SPECIAL, CHAT_PIECES, (marked) => escapeChat(marked, '&lt;', '&gt;')),
  // Not every chat decodes `&lt;`, and none does in code.
  markdown: dialect(CHAT_SPECIAL, CHAT_PIECES, (marked) => escapeChat(marked, '＜', '＞')),
  jira: dialect(/[|~!]/g, JIRA_PIECES, escapeJira),
  /** Plain text or HTML in which `@name` is a mention. */
  mentions: dialect(/@/g, MENTION_PIECES, escapeMentions),
  'telegram-markdown': dialect(/[_*`[\]()\\@]/g, TELEGRAM_PIECES, escapeMarkdown, isMarkdown),
  'telegram-markdown-v2': dialect(/[_*[\]()~`>#+=|{}.!\\@-]/g, TELEGRAM_PIECES, escapeMarkdownV2, isMarkdownV2),
};

/** The language in which a chat reads a field. */
export type Markup = keyof typeof DIALECTS;

/** Whether the chat can parse a text. Only Telegram refuses any. */
export const isWellFormed = (text: string, markup: Markup): boolean => DIALECTS[markup].trustsAnnotation(text);
