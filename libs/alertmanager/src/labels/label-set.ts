import { Buffer } from 'node:buffer';

import { quote } from '@tandem/go/strconv';
import { compareText } from '@tandem/prometheus/series';

/** Label values by name. A missing label is equivalent to "". */
export type LabelSet = ReadonlyMap<string, string>;

/** Returns the names in UTF-8 byte order. They are usually sorted already, and checking is cheaper than sorting. */
export function sortedNames(labels: LabelSet): readonly string[] {
  const names = [...labels.keys()];
  const isInOrder = names.every((name, index) => index === 0 || compareText(names[index - 1] ?? '', name) < 0);
  return isInOrder ? names : names.sort(compareText);
}

/**
 * Orders label sets by size. Sets of equal size are compared name by name, where a missing label sorts first and
 * otherwise the lower value does.
 */
export function compareLabelSets(a: LabelSet, b: LabelSet): number {
  if (a.size !== b.size) return a.size - b.size;
  for (const name of [...new Set([...a.keys(), ...b.keys()])].toSorted(compareText)) {
    const value = a.get(name);
    const other = b.get(name);
    if (value === undefined) return -1;
    if (other === undefined) return 1;
    const order = compareText(value, other);
    if (order !== 0) return order;
  }
  return 0;
}

/** Formats labels as in a group key: `{a="b", c="d"}`, sorted by name, with Go-quoted values. */
export function formatLabelSet(labels: LabelSet): string {
  return `{${sortedNames(labels)
    .map((name) => `${name}=${quote(labels.get(name) ?? '')}`)
    .join(', ')}}`;
}

/** The offset basis of 64-bit FNV-1a, which is also the hash of the empty set. */
const OFFSET_HIGH = 0xcbf2_9ce4;
const OFFSET_LOW = 0x8422_2325;
/** The prime is 2^40 + 0x1b3. */
const PRIME_LOW = 0x1b3;
const SEPARATOR = 0xff;
/** Every hash passes through these bytes on its way to hex digits. */
const digest = Buffer.alloc(8);

/** Caches a function per label set. This is safe because label sets are immutable. */
export function memoizeByLabels(compute: (labels: LabelSet) => string): (labels: LabelSet) => string {
  const cache = new WeakMap<LabelSet, string>();
  return (labels) => {
    const cached = cache.get(labels);
    if (cached !== undefined) return cached;
    const computed = compute(labels);
    cache.set(labels, computed);
    return computed;
  };
}

/**
 * Returns the 64-bit FNV-1a hash of the sorted `name 0xFF value 0xFF …` pairs as 16 hex digits. It identifies an alert
 * in the API and a group within its route.
 */
export const fingerprint = memoizeByLabels(computeFingerprint);

/** Like {@link fingerprint}, for a label set that is hashed only once. Caching would cost more than the hash. */
export function computeFingerprint(labels: LabelSet): string {
  const hash = { high: OFFSET_HIGH | 0, low: OFFSET_LOW | 0 };
  for (const name of sortedNames(labels)) {
    addText(hash, name);
    addByte(hash, SEPARATOR);
    addText(hash, labels.get(name) ?? '');
    addByte(hash, SEPARATOR);
  }
  digest.writeInt32BE(hash.high, 0);
  digest.writeInt32BE(hash.low, 4);
  return digest.toString('hex');
}

/** The halves are signed, which lets V8 keep them as integers. */
interface Hash {
  high: number;
  low: number;
}

function addText(hash: Hash, text: string): void {
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index);
    if (unit >= 0x80) {
      for (const byte of Buffer.from(text.slice(index), 'utf8')) addByte(hash, byte);
      return;
    }
    addByte(hash, unit);
  }
}

/** Computes (hash ^ byte) * prime modulo 2^64 in 32-bit halves. */
function addByte(hash: Hash, byte: number): void {
  const low = hash.low ^ byte;
  // The carry is computed 16 bits at a time, so that no product overflows.
  const lowerCarry = ((low & 0xffff) * PRIME_LOW) >>> 16;
  const carry = ((low >>> 16) * PRIME_LOW + lowerCarry) >>> 16;
  // low * 2^40 reaches the upper half shifted by 8 bits.
  hash.high = (Math.imul(hash.high, PRIME_LOW) + (low << 8) + carry) | 0;
  hash.low = Math.imul(low, PRIME_LOW);
}

/**
 * Selects the syntax of matchers and label names. `default` tries both parsers and prefers the classic result.
 * `classic` and `utf8-strict` match Alertmanager's feature flags `classic-mode` and `utf8-strict-mode`.
 */
export type MatcherMode = 'default' | 'classic' | 'utf8-strict';

const CLASSIC_NAME = /^[A-Za-z_]\w*$/;

/** Checks for a pre-UTF-8 label name, which `match`, `match_re` and `*_match(_re)` require in every mode. */
export function isClassicLabelName(name: string): boolean {
  return CLASSIC_NAME.test(name);
}

/** Accepts any non-empty Unicode string, or only classic names in classic mode. */
export function isLabelName(name: string, mode: MatcherMode): boolean {
  return mode === 'classic' ? isClassicLabelName(name) : name !== '' && !/\p{Cs}/u.test(name);
}
