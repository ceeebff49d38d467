import { formatShortest } from '@tandem/go/strconv';

import { cumulativeBuckets } from '../histogram/classic-buckets.ts';
import type { FloatHistogram } from '../histogram/float-histogram.ts';
import type { Label } from '../series/label.ts';
import { Output } from './output.ts';
import {
  escapeName,
  type Escaping,
  type ExpositionWriter,
  type FamilyHead,
  isLegacyName,
  type WrittenSample,
} from './writer.ts';

const OPEN = 0x7b;
const CLOSE = 0x7d;
const COMMA = 0x2c;
const SPACE = 0x20;
const NEWLINE = 0x0a;

/** One output line of a sample: the name suffix, the `le` bound and the value. */
interface Line {
  readonly suffix: string;
  readonly bound?: number;
  readonly value: number;
}

/**
 * Writes the text format 0.0.4. Histograms must have custom buckets and become classic histograms, because the format
 * cannot carry exponential buckets.
 */
export class TextWriter implements ExpositionWriter {
  readonly heldBytes = 0;
  readonly #escaping: Escaping;
  /** Caches the escaped `name=` prefixes, since a few label names repeat constantly. */
  readonly #labelNames = new Map<string, string>();
  /** The last label at each index, with its text. Neighbouring series have most of their labels in common. */
  readonly #previous: { label: Label; text: string }[] = [];
  readonly #chunks: Uint8Array[] = [];
  readonly #output = new Output();
  #name = '';
  #isLegacyName = true;

  constructor(escaping: Escaping) {
    this.#escaping = escaping;
  }

  family({ name, type, help }: FamilyHead): void {
    this.#name = escapeName(name, this.#escaping);
    this.#isLegacyName = isLegacyName(this.#name);
    const formatted = formatName(this.#name);
    if (help !== undefined) this.#output.text(`# HELP ${formatted} ${escapeText(help)}\n`);
    this.#output.text(`# TYPE ${formatted} ${type === 'gaugehistogram' ? 'histogram' : type}\n`);
  }

  sample({ labels, value, timestampMs }: WrittenSample): void {
    if (typeof value === 'number') this.#line(this.#name, labels, value, timestampMs);
    else {
      for (const { suffix, bound, value: count } of histogramLines(value)) {
        const all = bound === undefined ? labels : [...labels, { name: 'le', value: formatShortest(bound) }];
        this.#line(this.#name + suffix, all, count, timestampMs);
      }
    }
    if (this.#output.isFull) this.#chunks.push(this.#output.cut());
  }

  take(): readonly Uint8Array[] {
    return this.#chunks.splice(0);
  }

  finish(): Uint8Array {
    return Buffer.concat([...this.take(), this.#output.cut()]);
  }

  /** Writes `name{a="b"} 1 2` or `{"UTF-8 name",a="b"} 1 2`. */
  #line(name: string, labels: readonly Label[], value: number, timestampMs: number): void {
    const output = this.#output;
    output.text(this.#isLegacyName ? name : `{${quoted(name)}`);
    let isOpen = !this.#isLegacyName;
    let index = 0;
    for (const label of labels) {
      output.byte(isOpen ? COMMA : OPEN).text(this.#pair(label, index++));
      isOpen = true;
    }
    if (isOpen) output.byte(CLOSE);
    output.byte(SPACE).text(formatShortest(value)).byte(SPACE).text(String(timestampMs)).byte(NEWLINE);
  }

  #pair(label: Label, index: number): string {
    const previous = this.#previous[index];
    if (previous?.label === label) return previous.text;
    const text = this.#prefixOf(label.name) + quoted(label.value);
    this.#previous[index] = { label, text };
    return text;
  }

  #prefixOf(name: string): string {
    let prefix = this.#labelNames.get(name);
    if (prefix === undefined) {
      const escaped = escapeName(name, this.#escaping);
      // A colon is valid in an unquoted metric name, but not in a label name.
      prefix = `${escaped.includes(':') ? quoted(escaped) : formatName(escaped)}=`;
      this.#labelNames.set(name, prefix);
    }
    return prefix;
  }
}

function histogramLines(histogram: FloatHistogram): readonly Line[] {
  const { count, sum } = histogram;
  return [
    ...cumulativeBuckets(histogram).map((bucket) => ({
      suffix: '_bucket',
      bound: bucket.upperBound,
      value: bucket.count,
    })),
    { suffix: '_bucket', bound: Infinity, value: count },
    { suffix: '_sum', value: sum },
    { suffix: '_count', value: count },
  ];
}

function formatName(name: string): string {
  return isLegacyName(name) ? name : quoted(name);
}

function quoted(text: string): string {
  return `"${/["\\\n]/u.test(text) ? escapeText(text).replaceAll('"', String.raw`\"`) : text}"`;
}

function escapeText(text: string): string {
  return text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);
}
