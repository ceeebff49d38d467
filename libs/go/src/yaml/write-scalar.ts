import { resolveScalar } from './resolve-scalar.ts';

type Style = 'plain' | 'single' | 'double' | 'block';

/** Where a scalar stands. */
interface Place {
  /** The indentation of its further lines. */
  readonly indent: number;
  readonly inFlow: boolean;
  readonly isSimpleKey: boolean;
}

/** YAML 1.1's sexagesimal numbers. yaml.v2 does not parse them, but quotes them for parsers that do. */
const BASE_60 = /^[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/;
/** libyaml escapes more than YAML requires: also tabs and everything above U+FFFD. */
const UNPRINTABLE = /[^\n -~\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffd]/u;
/** The line breaks that libyaml does not have to escape. */
const BREAK = /[\n\u2028\u2029]/u;
/** A plain scalar cannot start like a document marker or with an indicator. */
const ODD_START = /^(?:---|\.\.\.|[-?](?: |$)|[ #,[\]{}&*!|>'"%@`])/u;
/** Nor can it hold the end of a key or the start of a comment, or end in a space. */
const ODD_REST = /:(?: |$)| #| $/u;

/** Chooses the style in which yaml.v2 writes a string. */
export function styleOf(text: string, { inFlow, isSimpleKey }: Place): Style {
  if (UNPRINTABLE.test(text) || / [\n\u2028\u2029]/u.test(text)) return 'double';
  if (text.includes('\n')) return isSimpleKey || inFlow || text.endsWith(' ') ? 'double' : 'block';
  if (resolveScalar(text).tag !== '!!str' || BASE_60.test(text) || /[\u2028\u2029] /u.test(text)) return 'double';
  const isOdd = ODD_START.test(text) || ODD_REST.test(text) || BREAK.test(text);
  return isOdd || (inFlow && /[,?:[\]{}]/u.test(text)) ? 'single' : 'plain';
}

const QUOTING = {
  plain: { quote: '', escape: (character: string): string => character },
  single: { quote: "'", escape: (character: string): string => character.replace("'", "''") },
  double: { quote: '"', escape: escapeCharacter },
};

/** Writes a scalar. Unless it is a block or a key, its long lines are folded at spaces. */
export function writeScalar(writer: LineWriter, text: string, style: Style, { indent, isSimpleKey }: Place): void {
  if (style === 'block') {
    writeBlock(writer, text, indent);
    return;
  }
  const { quote, escape } = QUOTING[style];
  writer.indicator(quote, { needsSpace: true });
  const characters = Array.from(text);
  for (const [index, character] of characters.entries()) {
    const next = characters[index + 1];
    const startsGap = character === ' ' && (characters[index - 1] ?? ' ') !== ' ' && next !== undefined;
    // A space at the start of a line survives only after a backslash, and only double quotes have those.
    if (startsGap && writer.tooWide && !isSimpleKey && (next !== ' ' || style === 'double')) {
      writer.indent(indent);
      if (next === ' ') writer.put('\\');
    } else for (const written of escape(character)) writer.put(written);
  }
  writer.indicator(quote);
}

const ESCAPED = '\0\x07\b\t\n\v\f\r\x1b"\\\u0085\u2028\u2029';
/** The letter that follows the backslash, for each character of `ESCAPED`. */
const LETTERS = '0abtnvfre"\\NLP';

function escapeCharacter(character: string): string {
  if (ESCAPED.includes(character)) return `\\${LETTERS.charAt(ESCAPED.indexOf(character))}`;
  if (!UNPRINTABLE.test(character)) return character;
  const code = character.codePointAt(0) ?? 0;
  const [letter, digits] = code <= 0xff ? ['x', 2] : code <= 0xffff ? ['u', 4] : ['U', 8];
  return `\\${letter}${code.toString(16).toUpperCase().padStart(digits, '0')}`;
}

/** Writes a multi-line string as a literal block (`|`). */
function writeBlock(writer: LineWriter, text: string, indent: number): void {
  const indentHint = text.startsWith(' ') || BREAK.test(text.charAt(0)) ? String(INDENT) : '';
  writer.indicator(`|${indentHint}${chompHint(text)}`, { needsSpace: true });
  writer.lineBreak();
  for (const character of text) {
    if (BREAK.test(character)) writer.lineBreak(character);
    else {
      if (writer.indention) writer.indent(indent);
      writer.put(character);
    }
  }
}

/** Returns `-` if the string has no final line break, and `+` if it ends in blank lines. */
function chompHint(text: string): string {
  if (!BREAK.test(text.slice(-1))) return '-';
  return BREAK.test(text.at(-2) ?? '\n') ? '+' : '';
}

/** Past this column, a space inside a string becomes a line break. */
const BEST_WIDTH = 80;
/** Columns per indentation level. */
export const INDENT = 2;

/** An output buffer that tracks the same line state as libyaml's emitter. */
export class LineWriter {
  text = '';
  /** Whether the line contains only indentation and `-` so far. */
  indention = true;
  #column = 0;
  #whitespace = true;

  get tooWide(): boolean {
    return this.#column > BEST_WIDTH;
  }

  put(character: string): void {
    this.text += character;
    this.#column++;
    this.#whitespace = false;
    this.indention = false;
  }

  lineBreak(character = '\n'): void {
    this.text += character;
    this.#column = 0;
    this.#whitespace = true;
    this.indention = true;
  }

  /** Moves to a column, starting a new line unless the current one is still blank. */
  indent(columns: number): void {
    const fresh = this.indention && (this.#column < columns || (this.#column === columns && this.#whitespace));
    if (!fresh) this.lineBreak();
    while (this.#column < columns) this.put(' ');
    this.#whitespace = true;
    this.indention = true;
  }

  /** Writes a YAML indicator such as `-` or `:`. */
  indicator(sign: string, { needsSpace = false, blank = false, indention = false }: IndicatorOptions = {}): void {
    const staysIndented = this.indention && indention;
    if (needsSpace && !this.#whitespace) this.put(' ');
    for (const character of sign) this.put(character);
    this.#whitespace = blank;
    this.indention = staysIndented;
  }
}

interface IndicatorOptions {
  /** The indicator must be preceded by whitespace. */
  readonly needsSpace?: boolean;
  /** The indicator counts as whitespace for the next token. */
  readonly blank?: boolean;
  /** The indicator counts as indentation. */
  readonly indention?: boolean;
}
