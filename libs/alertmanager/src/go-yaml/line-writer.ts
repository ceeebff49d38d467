/** Past this column, a space inside a string becomes a line break. */
const BEST_WIDTH = 80;

/** Columns per indentation level. */
export const INDENT = 2;

/** An output buffer that tracks the same line state as libyaml's emitter. */
export class LineWriter {
  #text = '';
  #column = 0;
  #whitespace = true;
  #indention = true;

  get text(): string {
    return this.#text;
  }

  /** Whether the line contains only indentation and `-` so far. */
  get indention(): boolean {
    return this.#indention;
  }

  get tooWide(): boolean {
    return this.#column > BEST_WIDTH;
  }

  put(character: string): void {
    this.#text += character;
    this.#column++;
  }

  lineBreak(): void {
    this.#text += '\n';
    this.#column = 0;
  }

  /** Writes a line break character that is part of a string. */
  writeBreak(character: string): void {
    this.#text += character;
    this.#column = 0;
  }

  /** Moves to a column, starting a new line unless the current one is still blank. */
  indent(columns: number): void {
    const fresh = this.#indention && (this.#column < columns || (this.#column === columns && this.#whitespace));
    if (!fresh) this.lineBreak();
    while (this.#column < columns) this.put(' ');
    this.#whitespace = true;
    this.#indention = true;
  }

  /** Writes a YAML indicator such as `-` or `:`. */
  indicator(sign: string, { blankBefore = false, blank = false, indention = false }: IndicatorPlace = {}): void {
    if (blankBefore && !this.#whitespace) this.put(' ');
    for (const character of sign) this.put(character);
    this.#whitespace = blank;
    this.#indention &&= indention;
  }

  /** Writes a space unless the output already ends in whitespace. */
  separate(): void {
    if (!this.#whitespace) this.put(' ');
  }

  textEnded(): void {
    this.#whitespace = false;
    this.#indention = false;
  }

  /** Records whether the next character of a string starts a line. */
  markIndention(indention: boolean): void {
    this.#indention = indention;
  }

  /** Ends the header line of a block scalar. */
  blockBegins(): void {
    this.lineBreak();
    this.#indention = true;
    this.#whitespace = true;
  }
}

export interface IndicatorPlace {
  /** The indicator must be preceded by whitespace. */
  readonly blankBefore?: boolean;
  /** The indicator counts as whitespace for the next token. */
  readonly blank?: boolean;
  /** The indicator counts as indentation. */
  readonly indention?: boolean;
}
