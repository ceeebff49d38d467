/** A template file, or an inline template, whose name is empty. */
export interface TemplateFile {
  readonly name: string;
  readonly text: string;
}

export interface Position {
  readonly source: TemplateFile;
  /** An index into the source's text. */
  readonly offset: number;
}

/** A template cannot be parsed or executed. Lines and columns count from 1. */
export class TemplateError extends Error {
  override readonly name = 'TemplateError';
  readonly file: string;
  readonly line: number;
  readonly column: number;
  /** An index into the source's text. */
  readonly offset: number;
  /** The message without its position. */
  readonly reason: string;
  /** Private, because a template can be a secret. */
  readonly #source: TemplateFile;

  constructor({ source, offset }: Position, reason: string) {
    const lines = source.text.slice(0, offset).split('\n');
    const file = source.name || '<inline>';
    const column = Array.from(lines.at(-1) ?? '').length + 1;
    super(`${file}:${lines.length}:${column}: ${reason}`);
    this.file = file;
    this.line = lines.length;
    this.column = column;
    this.offset = offset;
    this.reason = reason;
    this.#source = source;
  }

  /** Checks whether the error lies in this inline template. */
  isIn(text: string): boolean {
    return this.#source.name === '' && this.#source.text === text;
  }
}

/** Thrown by code that does not know its place in the template. The engine turns it into a `TemplateError`. */
export class ValueError extends Error {}
