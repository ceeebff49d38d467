import { type Context, ContextError, findUnescaped, type Transition } from './context.ts';

const ENDS_IN_KEYWORD =
  /(?<![\w$])(break|case|continue|delete|do|else|finally|in|instanceof|return|throw|try|typeof|void)$/;

/** A slash divides after an operand, and starts a regular expression everywhere else. */
function slashAfter(code: string, before: Context['slash']): Context['slash'] {
  const tail = code.trimEnd().slice(-32);
  if (tail === '') return before;
  const signs = /\++$|-+$/.exec(tail)?.[0];
  if (signs !== undefined) return signs.length % 2 === 0 ? 'division' : 'regexp';
  return /([,<>=*%&|^?!~([:;{}]|(?<!\d)\.)$/.test(tail) || ENDS_IN_KEYWORD.test(tail) ? 'regexp' : 'division';
}

export function scanJs(context: Context, text: string): Transition {
  const found = /\/[/*]|<!--|-->|#!|["'`/{}<#-]/.exec(text);
  const slash = slashAfter(text.slice(0, found?.index), context.slash);
  if (!found) return [{ ...context, slash }, text.length];
  const [token] = found;
  const { braces } = context;
  const step = (change: Partial<Context>): Transition => [
    { ...context, slash, ...change },
    found.index + token.length,
    token.length,
  ];
  switch (token) {
    case '"':
    case "'":
      return step({ state: 'JS string', quote: token, slash: 'regexp' });
    case '`':
      return step({ state: 'JS template', slash: 'regexp' });
    case '/*':
      return step({ state: 'JS block comment' });
    case '//':
    case '<!--':
    case '-->':
    case '#!':
      return step({ state: 'JS line comment' });
    case '/':
      if (slash === 'unknown') throw new ContextError('"/" could start a division or a regular expression');
      return step(slash === 'regexp' ? { state: 'JS regexp' } : { slash: 'regexp' });
    case '{':
      return step({ slash: 'regexp', braces: braces && `${braces}{` });
    case '}':
      return step({
        braces: braces.slice(0, -1),
        ...(braces.endsWith('$') ? { state: 'JS template' } : { slash: 'regexp' }),
      });
    default:
      // As in Go, a lone `<`, `-` or `#` says nothing about the next slash.
      return step({});
  }
}

const afterLiteral = (context: Context): Context => ({ ...context, state: 'JS', quote: '', slash: 'division' });

export function scanJsString(context: Context, text: string): Transition {
  const end = findUnescaped(text, [context.quote]);
  return end < 0 ? [context, text.length] : [afterLiteral(context), end + 1];
}

export function scanJsTemplate(context: Context, text: string): Transition {
  const end = findUnescaped(text, ['`', '${']);
  if (end < 0) return [context, text.length];
  if (text[end] === '`') return [{ ...context, state: 'JS' }, end + 1];
  return [{ ...context, state: 'JS', braces: `${context.braces}$` }, end + 2];
}

export function scanJsRegexp(context: Context, text: string): Transition {
  for (let at = 0; (at = findUnescaped(text, ['/', '['], at)) >= 0; at++) {
    if (text[at] === '[') {
      at = findUnescaped(text, [']'], at);
      if (at < 0) throw new ContextError('unfinished character class in a regular expression');
    } else if (text.slice(at - 1, at + 7).toLowerCase() !== '</script') {
      return [afterLiteral(context), at + 1];
    }
  }
  return [context, text.length];
}
