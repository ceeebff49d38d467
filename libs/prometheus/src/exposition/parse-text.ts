import type { Label } from '../series/label.ts';

export type MetricType = 'counter' | 'gauge' | 'histogram' | 'summary' | 'untyped';

/** The metadata from a family's HELP and TYPE lines. */
export interface ExpositionFamily {
  readonly name: string;
  readonly type?: MetricType;
  readonly help?: string;
}

export interface ExpositionSample {
  /** `__name__` followed by the labels in input order. Empty labels are dropped. */
  readonly labels: readonly Label[];
  readonly value: number;
  /** Unix ms. If absent, the scrape time applies. */
  readonly timestampMs?: number;
}

/** A syntax error with its 1-based line number. */
export interface ParseFailure {
  readonly ok: false;
  readonly line: number;
  readonly message: string;
}

export type ParseResult =
  | {
      readonly ok: true;
      readonly samples: readonly ExpositionSample[];
      /** The families that have a HELP or TYPE line, in input order. */
      readonly families: readonly ExpositionFamily[];
    }
  | ParseFailure;

const METRIC_NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/y;
const LABEL_NAME = /[a-zA-Z_][a-zA-Z0-9_]*/y;
/** Go's ParseFloat also accepts hexadecimal and underscores, but no exporter writes them. */
const NUMBER = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?$/;
const INFINITE = /^([+-]?)inf(?:inity)?$/i;
const NOT_A_NUMBER = /^[+-]?nan$/i;
const TIMESTAMP = /^-?\d+$/;
const TYPES: readonly MetricType[] = ['counter', 'gauge', 'histogram', 'summary', 'untyped'];

/**
 * Parses the Prometheus text format 0.0.4, including quoted UTF-8 names. One invalid line fails the whole input. Like
 * other scrapers, it does not check that a family's samples are adjacent or match its type.
 */
export function parseText(text: string): ParseResult {
  const samples: ExpositionSample[] = [];
  const families = new Map<string, ExpositionFamily>();
  let line = 0;
  try {
    for (const content of text.split('\n')) {
      line++;
      readLine(new LineReader(content), samples, families);
    }
  } catch (error) {
    if (error instanceof LineError) return { ok: false, line, message: error.message };
    throw error;
  }
  return { ok: true, samples, families: [...families.values()] };
}

function readLine(reader: LineReader, samples: ExpositionSample[], families: Map<string, ExpositionFamily>): void {
  reader.skipBlanks();
  if (reader.atEnd()) return;
  if (reader.accept('#')) readComment(reader, families);
  else samples.push(readSample(reader));
}

function readComment(reader: LineReader, families: Map<string, ExpositionFamily>): void {
  reader.skipBlanks();
  const keyword = reader.word();
  if (keyword !== 'HELP' && keyword !== 'TYPE') return;
  reader.skipBlanks();
  const name = readName(reader, METRIC_NAME, 'a metric name');
  reader.skipBlanks();
  const metadata =
    keyword === 'HELP' ? { help: unescapeHelp(reader.rest()) } : { type: parseType(reader.rest().trim()) };
  families.set(name, { ...(families.get(name) ?? { name }), ...metadata });
}

function parseType(text: string): MetricType {
  for (const type of TYPES) if (type === text) return type;
  throw new LineError(`unknown metric type "${text}"`);
}

function readSample(reader: LineReader): ExpositionSample {
  const labels: Label[] = [];
  if (!reader.accept('{')) {
    labels.push({ name: '__name__', value: reader.match(METRIC_NAME, 'a metric name') });
    reader.skipBlanks();
    if (reader.accept('{')) readLabels(reader, labels);
  } else readLabels(reader, labels);
  if (labels[0]?.name !== '__name__') throw new LineError('the sample has no metric name');
  reader.skipBlanks();
  const value = parseValue(reader.word());
  reader.skipBlanks();
  if (reader.atEnd()) return { labels, value };
  const timestampMs = parseTimestamp(reader.word());
  reader.skipBlanks();
  if (!reader.atEnd()) throw new LineError(`"${reader.rest()}" after the timestamp`);
  return { labels, value, timestampMs };
}

/** Reads the labels in braces. The first item may be a quoted metric name. */
function readLabels(reader: LineReader, labels: Label[]): void {
  const names = new Set(labels.map((label) => label.name));
  for (let first = labels.length === 0; ; first = false) {
    reader.skipBlanks();
    if (reader.accept('}')) return;
    const name = readName(reader, LABEL_NAME, 'a label name');
    reader.skipBlanks();
    if (reader.accept('=')) {
      reader.skipBlanks();
      addLabel({ name, value: reader.quoted() }, labels, names);
    } else if (first) addLabel({ name: '__name__', value: name }, labels, names);
    else reader.expect('=');
    reader.skipBlanks();
    if (!reader.accept(',')) {
      reader.expect('}');
      return;
    }
  }
}

function addLabel(label: Label, labels: Label[], names: Set<string>): void {
  if (names.has(label.name)) throw new LineError(`label "${label.name}" is duplicated`);
  names.add(label.name);
  if (label.value !== '') labels.push(label);
}

function readName(reader: LineReader, pattern: RegExp, expected: string): string {
  return reader.startsWith('"') ? reader.quoted() : reader.match(pattern, expected);
}

function parseValue(text: string): number {
  if (NUMBER.test(text)) return Number(text);
  if (NOT_A_NUMBER.test(text)) return NaN;
  const infinite = INFINITE.exec(text);
  if (infinite === null) throw new LineError(`"${text}" is not a number`);
  return infinite[1] === '-' ? -Infinity : Infinity;
}

function parseTimestamp(text: string): number {
  const timestampMs = Number(text);
  if (!TIMESTAMP.test(text) || !Number.isSafeInteger(timestampMs))
    throw new LineError(`"${text}" is not a timestamp in ms`);
  return timestampMs;
}

/** Aborts parsing at the first error. `parseText` catches it. */
class LineError extends Error {
  override readonly name = 'LineError';
}

class LineReader {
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
    if (!this.accept(text)) throw new LineError(`expected "${text}", found ${this.#describeNext()}`);
  }

  /** Consumes the match of a sticky pattern. */
  match(pattern: RegExp, expected: string): string {
    pattern.lastIndex = this.#at;
    const matched = pattern.exec(this.#line)?.[0];
    if (matched === undefined) throw new LineError(`expected ${expected}, found ${this.#describeNext()}`);
    this.#at += matched.length;
    return matched;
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
    for (let char = this.#readChar(); char !== '"'; char = this.#readChar()) {
      text += char === '\\' ? unescapeChar(this.#readChar(), true) : char;
    }
    return text;
  }

  #readChar(): string {
    const char = this.#line[this.#at++];
    if (char === undefined) throw new LineError('unterminated quoted string');
    return char;
  }

  #describeNext(): string {
    return this.atEnd() ? 'the end of the line' : `"${this.#line.slice(this.#at, this.#at + 20)}"`;
  }
}

/** Unescapes `\\` and `\n` in a HELP line. */
function unescapeHelp(text: string): string {
  return text.replace(/\\(.)/g, (_, char: string) => unescapeChar(char, false));
}

/** An unknown escape keeps its backslash. */
function unescapeChar(char: string, quote: boolean): string {
  if (char === 'n') return '\n';
  if (char === '\\' || (quote && char === '"')) return char;
  return `\\${char}`;
}
