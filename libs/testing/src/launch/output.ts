import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';

/** Keeps the newest lines of a process's standard output and error, in the order of their arrival. */
export class Output {
  readonly #maxChars: number;
  readonly #listeners = new Set<(line: string) => void>();
  #text = '';
  #mark = 0;

  constructor(maxChars: number) {
    this.#maxChars = maxChars;
  }

  /** Collects a stream's lines until it ends. */
  attach(stream: Readable): void {
    const decoder = new StringDecoder('utf8');
    let rest = '';
    stream.on('data', (chunk: Buffer) => {
      const lines = (rest + decoder.write(chunk)).split('\n');
      rest = lines.pop() ?? '';
      for (const line of lines) this.#add(line);
    });
    stream.on('end', () => {
      if (rest !== '') this.#add(rest);
    });
  }

  #add(line: string): void {
    this.#text += `${line}\n`;
    const excess = this.#text.length - this.#maxChars;
    // The text may grow to twice the limit, so that it is rarely cut.
    if (excess > this.#maxChars) {
      this.#text = this.#text.slice(excess);
      this.#mark = Math.max(0, this.#mark - excess);
    }
    for (const listener of [...this.#listeners]) listener(line);
  }

  get text(): string {
    return this.#text;
  }

  /** Marks the start of a new run. */
  mark(): void {
    this.#mark = this.#text.length;
  }

  clear(): void {
    this.#text = '';
    this.#mark = 0;
  }

  /** The output of the current run. */
  get sinceMark(): string {
    return this.#text.slice(this.#mark);
  }

  /** The last lines, to show when something fails. */
  tail(lines = 30): string {
    return this.#text.trimEnd().split('\n').slice(-lines).join('\n');
  }

  /** Calls the listener with each new line, and returns a function that unsubscribes it. */
  onLine(listener: (line: string) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
