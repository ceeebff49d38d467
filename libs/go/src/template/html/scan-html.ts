import { isScriptType, valueState } from './attributes.ts';
import {
  afterUrlText,
  type Context,
  ContextError,
  enterValue,
  inComment,
  readPast,
  type State,
  TEXT,
  type Transition,
} from './context.ts';
import { scanCss, scanCssString } from './scan-css.ts';
import { scanJs, scanJsRegexp, scanJsString, scanJsTemplate } from './scan-js.ts';

/** Elements whose content is not HTML. */
const CONTENT = new Map<string, State>([
  ['script', 'JS'],
  ['style', 'CSS'],
  ['textarea', 'RCDATA'],
  ['title', 'RCDATA'],
]);

/** The named references that can change the context within an attribute. */
// prettier-ignore
const REFERENCES = new Map(Object.entries({
  quot: '"', QUOT: '"', apos: "'", grave: '`', DiacriticalGrave: '`', amp: '&', lt: '<', LT: '<', gt: '>', GT: '>',
  sol: '/', bsol: '\\', ast: '*', midast: '*', num: '#', quest: '?', excl: '!', equals: '=', dollar: '$',
  lpar: '(', rpar: ')', lsqb: '[', lbrack: '[', rsqb: ']', rbrack: ']', lcub: '{', lbrace: '{', rcub: '}', rbrace: '}',
  Tab: '\t', NewLine: '\n', nbsp: '\u00a0',
}));

function decodeReferences(text: string): string {
  return text.replace(
    /&(?:#(\d+|x[\da-f]+)|(quot|amp|lt|gt|[a-z]+(?=;)));?/gi,
    (all, code: string | undefined, name: string) =>
      code === undefined ? (REFERENCES.get(name) ?? all) : String.fromCodePoint(Math.min(Number(`0${code}`), 0xfffd)),
  );
}

const skipSpace = (text: string): number => text.search(/[^ \t\n\f\r]|$/);

const inJsLiteral = ({ state }: Context): boolean =>
  state === 'JS string' || state === 'JS template' || state === 'JS regexp';

function scanText(context: Context, text: string): Transition {
  const found = /<!--|<(\/?[a-z](?:[:-]?[a-z\d])*)/i.exec(text);
  if (!found) return [context, text.length];
  const name = found[1]?.toLowerCase();
  const next: Context =
    name === undefined
      ? { ...TEXT, state: 'HTML comment' }
      : { ...TEXT, state: 'tag', element: CONTENT.has(name) || name === 'meta' ? name : '' };
  return [next, found.index + found[0].length, found[0].length];
}

function scanAttributeName(context: Context, text: string): Transition {
  const end = text.search(/[ \t\n\f\r=>"'<]/);
  if (end < 0) return [{ ...context, state: 'attribute name' }, text.length];
  if (`"'<`.includes(text.charAt(end))) throw new ContextError(`${text.charAt(end)} in an attribute name`);
  return [{ ...context, state: 'after attribute name' }, end];
}

function scanTag(context: Context, text: string): Transition {
  if (text.startsWith('>')) {
    const state = CONTENT.get(context.element);
    return [state === undefined ? TEXT : { ...context, state }, 1];
  }
  if (text.startsWith('=')) throw new ContextError('= without an attribute name');
  const [next, length] = scanAttributeName(context, text);
  return [{ ...next, value: valueState(context.element, text.slice(0, length).toLowerCase()) }, length];
}

type Scanner = (context: Context, text: string) => Transition;

const afterSpace =
  (scanner: Scanner): Scanner =>
  (context, text) =>
    skipSpace(text) > 0 ? [context, skipSpace(text)] : scanner(context, text);
const until =
  (end: RegExp, state: State): Scanner =>
  (context, text) =>
    readPast(context, text, end, state);
const scanAll: Scanner = (context, text) => [context, text.length];
const scanUrl: Scanner = (context, text) => [afterUrlText(context, text), text.length];

const SCANNERS: Record<State, Scanner> = {
  text: scanText,
  RCDATA: scanAll,
  'HTML comment': until(/-->/, 'text'),
  tag: afterSpace(scanTag),
  'attribute name': scanAttributeName,
  'after attribute name': afterSpace((context, text) =>
    text.startsWith('=')
      ? [{ ...context, state: 'before attribute value' }, 1]
      : [{ ...context, state: 'tag', value: TEXT.value }, 0],
  ),
  'before attribute value': afterSpace((context, text) =>
    /^["']/.test(text) ? [enterValue(context, text.charAt(0)), 1] : [enterValue(context, ' '), 0],
  ),
  'attribute value': scanAll,
  'script type': scanAll,
  URL: scanUrl,
  srcset: scanUrl,
  'meta content': until(/url[ \t\n\f\r]*=/i, 'meta URL'),
  'meta URL': until(/;/, 'meta content'),
  JS: scanJs,
  'JS string': scanJsString,
  'JS template': scanJsTemplate,
  'JS regexp': scanJsRegexp,
  'JS block comment': until(/\*\//, 'JS'),
  'JS line comment': until(/(?=[\n\r\u2028\u2029])/, 'JS'),
  CSS: scanCss,
  'CSS string': scanCssString,
  'CSS URL': scanCssString,
  'CSS block comment': until(/\*\//, 'CSS'),
  'CSS line comment': until(/(?=[\n\f\r])/, 'CSS'),
};

function scanAttributeValue(context: Context, text: string): Transition {
  const bare = context.delimiter === ' ';
  const end = bare ? text.search(/[ \t\n\f\r>]/) : text.indexOf(context.delimiter);
  const value = end < 0 ? text : text.slice(0, end);
  const unclear = bare && /["'<=`]/.exec(value);
  if (unclear) throw new ContextError(`${unclear[0]} in an attribute value without quotes`);
  if (end >= 0) {
    const element = context.state === 'script type' && !isScriptType(value) ? '' : context.element;
    return [{ ...TEXT, state: 'tag', element }, bare ? end : end + 1];
  }
  for (let rest = decodeReferences(value); rest !== '';) {
    const [next, length] = SCANNERS[context.state](context, rest);
    context = next;
    rest = rest.slice(length);
  }
  return [context, text.length];
}

const findEndTag = (element: string, text: string): number => text.search(new RegExp(`</${element}[> \t\n\f/]|$`, 'i'));

function scan(context: Context, text: string): Transition {
  if (context.delimiter !== '') return scanAttributeValue(context, text);
  // An end tag in a script's literal or comment never reaches the browser: see `cleaned`.
  const hidden = context.element === 'script' && (inJsLiteral(context) || inComment(context));
  const end = CONTENT.has(context.element) && !hidden ? findEndTag(context.element, text) : text.length;
  return end === 0 ? [TEXT, 0] : SCANNERS[context.state](context, text.slice(0, end));
}

/** One step's text without comments, and without a stray `<` that a value could complete to a tag. */
function cleaned(context: Context, text: string, [next, length, opener = 0]: Transition): string {
  const { state } = context;
  if (inJsLiteral(context)) return text.slice(0, length).replace(/<(?=\/?script|!--)/gi, '\\x3C');
  if (context.delimiter !== '') return text.slice(0, length);
  const body = text.slice(0, length - opener);
  if (state === 'JS block comment') return /[\n\r\u2028\u2029]/.test(body) ? '\n' : ' ';
  if (inComment(context)) return state === 'CSS block comment' ? ' ' : '';
  const opening = inComment(next) ? '' : text.slice(length - opener, length);
  return (state === 'text' || state === 'RCDATA' ? body.replace(/<(?!!doctype)/gi, '&lt;') : body) + opening;
}

/** Follows a template's literal text. Returns the context after it and the text to write for it. */
export function scanHtml(context: Context, text: string): { context: Context; text: string } {
  let output = '';
  while (text !== '') {
    const step = scan(context, text);
    output += cleaned(context, text, step);
    context = step[0];
    text = text.slice(step[1]);
  }
  return { context, text: output };
}

/** The text content of trusted HTML, up to the first malformed tag. */
export function stripTags(html: string): string {
  let output = '';
  try {
    for (let context = TEXT, rest = html; rest !== '';) {
      const [next, length, opener = 0] = scan(context, rest);
      if (context.state === 'text' || context.state === 'RCDATA') output += rest.slice(0, length - opener);
      context = next;
      rest = rest.slice(length);
      if (context.delimiter === '' && (context.state === 'JS' || context.state === 'CSS')) {
        rest = rest.slice(findEndTag(context.element, rest));
        context = TEXT;
      }
    }
  } catch (error) {
    if (!(error instanceof ContextError)) throw error;
  }
  return output;
}
