import { type FloatHistogram } from '../histogram/float-histogram.ts';
import { type Label } from '../series/label.ts';

import { cumulativeBuckets } from './classic-buckets.ts';
import { escapeName, type Escaping, isPlainName } from './escape-name.ts';
import { formatNumber } from './format-number.ts';
import { type ExpositionWriter, type FamilyHead, type WrittenSample } from './metric-family.ts';

/** Characters that are put together before they become bytes. */
const PIECE_LENGTH = 65_536;

/** What a sample's lines begin with: its name, and its labels up to the closing brace. */
interface Line {
  readonly suffix: string;
  readonly bound?: number;
  readonly value: number;
}

/**
 * Writes the text format, version 0.0.4. Histograms must have custom buckets: they come out as classic ones. The format has no
 * place for exponential ones.
 */
export class TextWriter implements ExpositionWriter {
  readonly #escaping: Escaping;
  /** Names of labels as they are written, with what stands behind them: there are few, and they come again and again. */
  readonly #labelNames = new Map<string, string>();
  readonly #pieces: Uint8Array[] = [];
  #text = '';
  #name = '';

  constructor(escaping: Escaping) {
    this.#escaping = escaping;
  }

  family({ name, type, help }: FamilyHead): void {
    this.#name = escapeName(name, this.#escaping);
    const written = nameText(this.#name);
    if (help !== undefined) this.#text += `# HELP ${written} ${escapeText(help)}\n`;
    this.#text += `# TYPE ${written} ${type === 'gaugehistogram' ? 'histogram' : type}\n`;
  }

  sample({ labels, value, timestampMs }: WrittenSample): void {
    const pairs = labels.map((label) => this.#pair(label)).join(',');
    const lines = typeof value === 'number' ? [{ suffix: '', value }] : histogramLines(value);
    for (const line of lines) {
      this.#text += `${seriesText(this.#name + line.suffix, withBound(pairs, line.bound))} ${formatNumber(line.value)} ${timestampMs}\n`;
    }
    if (this.#text.length >= PIECE_LENGTH) this.#flush();
  }

  finish(): Uint8Array {
    this.#flush();
    return Buffer.concat(this.#pieces);
  }

  #flush(): void {
    this.#pieces.push(Buffer.from(this.#text));
    this.#text = '';
  }

  #pair({ name, value }: Label): string {
    let written = this.#labelNames.get(name);
    if (written === undefined) {
      const escaped = escapeName(name, this.#escaping);
      // Of plain names only metrics may have a colon.
      written = `${escaped.includes(':') ? quoted(escaped) : nameText(escaped)}=`;
      this.#labelNames.set(name, written);
    }
    return written + quoted(value);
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

function withBound(pairs: string, bound: number | undefined): string {
  if (bound === undefined) return pairs;
  return `${pairs}${pairs === '' ? '' : ','}le="${formatNumber(bound)}"`;
}

/** `name{a="b"}`, or `{"name in UTF-8",a="b"}`. */
function seriesText(name: string, pairs: string): string {
  if (isPlainName(name)) return pairs === '' ? name : `${name}{${pairs}}`;
  return `{${quoted(name)}${pairs === '' ? '' : ','}${pairs}}`;
}

function nameText(name: string): string {
  return isPlainName(name) ? name : quoted(name);
}

function quoted(text: string): string {
  return `"${/["\\\n]/u.test(text) ? escapeText(text).replaceAll('"', String.raw`\"`) : text}"`;
}

function escapeText(text: string): string {
  return text.replaceAll('\\', String.raw`\\`).replaceAll('\n', String.raw`\n`);
}
