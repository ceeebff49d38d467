/** Aborts parsing at the first error. `parseText` catches it. */
export class LineError extends Error {
  override readonly name = 'LineError';
}

export class LineReader {
  readonly #line: string;
  #at = 0;

  constructor(line: string) {
    this.#line = line;
  }

  atEnd(): boolean {
    return this.#at >= this.#line.length;
  }

  /** Skips spaces and tabs, and returns whether there were any. */
  skipBlanks(): boolean {
    const from = this.#at;
    while (this.#line[this.#at] === ' ' || this.#line[this.#at] === '\t') this.#at++;
    return this.#at > from;
  }

  startsWith(text: string): boolean {
    return this.#line.startsWith(text, this.#at);
  }

  /** Consumes `text` if it comes next. */
  accept(text: string): boolean {
    if (!this.startsWith(text)) return false;
    this.#at += text.length;
    return true;
  }

  expect(text: string): void {
    if (!this.accept(text)) throw new LineError(`expected "${text}", found ${this.#next()}`);
  }

  /** Consumes the match of a sticky pattern. */
  match(pattern: RegExp, what: string): string {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#line)?.[0];
    if (found === undefined) throw new LineError(`expected ${what}, found ${this.#next()}`);
    this.#at += found.length;
    return found;
  }

  /** Consumes everything up to the next space or tab. */
  word(): string {
    const from = this.#at;
    while (!this.atEnd() && this.#line[this.#at] !== ' ' && this.#line[this.#at] !== '\t') this.#at++;
    return this.#line.slice(from, this.#at);
  }

  /** Consumes the rest of the line. */
  rest(): string {
    const rest = this.#line.slice(this.#at);
    this.#at = this.#line.length;
    return rest;
  }

  /** Consumes a double-quoted string and unescapes `\\`, `\"` and `\n`. */
  quoted(): string {
    this.expect('"');
    let text = '';
    for (let char = this.#take(); char !== '"'; char = this.#take()) {
      text += char === '\\' ? escaped(this.#take(), true) : char;
    }
    return text;
  }

  #take(): string {
    const char = this.#line[this.#at++];
    if (char === undefined) throw new LineError('a text in quotes has no end');
    return char;
  }

  #next(): string {
    return this.atEnd() ? 'the end of the line' : `"${this.#line.slice(this.#at, this.#at + 20)}"`;
  }
}

/** Unescapes `\\` and `\n` in a HELP line. */
export function unescapeHelp(text: string): string {
  return text.replace(/\\(.)/g, (_, char: string) => escaped(char, false));
}

/** An unknown escape keeps its backslash. */
function escaped(char: string, quote: boolean): string {
  if (char === 'n') return '\n';
  if (char === '\\' || (quote && char === '"')) return char;
  return `\\${char}`;
}
