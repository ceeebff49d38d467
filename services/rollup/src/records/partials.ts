// The records follow `proto/avro/parts.avsc`. Their first field, `tenants`, is written and read here, because a wide
// rule has a million groups in each evaluation, and a general codec would make several objects of every label.
import { Buffer } from 'node:buffer';

import type { LogRecord, OutgoingRecord } from '@tandem/log';
import type { FloatHistogram } from '@tandem/prometheus/histogram';
import { type Label, LabelBlock, LabelReader, setVarint, varintSize } from '@tandem/prometheus/series';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { type Parts, partsRecord } from '@tandem/records';
import { levelAt, type Position } from '@tandem/rules/lanes';
import { ByteReader, ByteWriter } from '@tandem/rules/parts';

import type { SourcePartials } from '../pending/pending-evaluations.ts';
import type { Wait } from '../schedule/waits.ts';
import type { Loss } from './losses.ts';
import { decodeStepEnd, encodeStepEnd } from './step-end.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** A record ends with the group that brings it to this size, which leaves it well below the limit. */
const PIECE_BYTES = 400_000;
/** A wide rule has hundreds of megabytes of records from this size on, which must not wait for the garbage collector. */
const TRANSIENT_BYTES = 131_072;

/** The marker and the fingerprint come before the first field. */
const PROLOGUE_BYTES = 10;

/** An array is a sequence of blocks, each with its count of items. An empty block ends it. */
const ONE_ITEM = 1;
const END = 0;

/** Each record is copied out before it is yielded, so all encoders can share this. */
const writer = new ByteWriter();

/** Avro writes a length in zigzag encoding, which doubles it. */
const labelBlock = new LabelBlock({
  sizeOf: ({ nameUtf8: { byteLength: name }, valueUtf8: { byteLength: value } }) =>
    varintSize(2 * name) + name + varintSize(2 * value) + value,
  write: ({ nameUtf8: name, valueUtf8: value }, view, from) => {
    const middle = name.copyTo(view, setVarint(view, from, 2 * name.byteLength));
    value.copyTo(view, setVarint(view, middle, 2 * value.byteLength));
  },
});

/** The partials that one source partition sends to one merge partition. */
interface OutgoingPartials extends Pick<
  SourcePartials,
  'source' | 'timeMs' | 'dueAtMs' | 'tenants' | 'missing' | 'isContinuation' | 'since'
> {
  readonly position?: Position | undefined;
  readonly waits?: readonly Wait[] | undefined;
  readonly lost?: readonly Loss[] | undefined;
}

/** Encodes partials into as many records as needed, and always at least one. */
export function* encodePartials(
  group: string,
  partials: OutgoingPartials,
  topic: string,
  partition: number,
): Generator<OutgoingRecord, void, void> {
  const { source, timeMs, dueAtMs = null, isContinuation = false, tenants } = partials;
  const { position = levelAt(timeMs), since, missing, waits = [], lost = [] } = partials;
  let isFirst = true;
  const finish = (end: Parts['end']): OutgoingRecord => {
    const value = joinPartials(writer.written, { group, source, timeMs, isFirst, isContinuation, dueAtMs, end });
    isFirst = false;
    const record = { topic, partition, key: encoder.encode(group), value };
    return value.length >= TRANSIENT_BYTES ? { ...record, isTransient: true } : record;
  };
  writer.length = 0;
  for (const [tenant, leaves] of tenants) {
    if (leaves.size === 0) {
      beginTenant(tenant);
      writer.signed(END);
    }
    for (const [leaf, groups] of leaves) {
      for (let next = 0; next < groups.length;) {
        if (writer.length >= PIECE_BYTES) {
          yield finish(null);
          writer.length = 0;
        }
        beginTenant(tenant);
        next = writeLeaf(leaf, groups, next);
        writer.signed(END);
      }
    }
  }
  yield finish(encodeStepEnd({ position, since, missing, waits, lost }));
}

/** Returns the value of a record. `blocks` is the field `tenants` in Avro, without the empty block that ends it. */
export function joinPartials(blocks: Uint8Array, fields: Omit<Parts, 'tenants'>): Uint8Array {
  const { value } = partsRecord.encode({ ...fields, tenants: [] });
  return Buffer.concat([value.subarray(0, PROLOGUE_BYTES), blocks, value.subarray(PROLOGUE_BYTES)]);
}

function beginTenant(tenant: string): void {
  writer.signed(ONE_ITEM);
  writeText(tenant);
}

/** Writes groups until the record is full, and at least one. Returns the index of the first that is left. */
function writeLeaf(leaf: number, groups: readonly GroupPartial[], from: number): number {
  writer.signed(ONE_ITEM);
  writer.signed(leaf);
  let next = from;
  for (let group = groups[next]; group !== undefined; group = writer.length < PIECE_BYTES ? groups[next] : undefined) {
    writer.signed(ONE_ITEM);
    writeGroup(group);
    next++;
  }
  writer.signed(END);
  return next;
}

function writeGroup({ labels, partial: { numbers, histogram, histograms = 0 } }: GroupPartial): void {
  if (labels.length > 0) writer.signed(labels.length * 2);
  writer.raw(labelBlock.encode(labels));
  writer.signed(END);
  writeNumbers(numbers, 'float');
  writer.signed(histogram === undefined ? 0 : 1);
  if (histogram !== undefined) writeHistogram(histogram);
  writer.signed(histograms);
}

function writeHistogram({ positive, negative, ...histogram }: FloatHistogram): void {
  writer.signed(histogram.schema);
  for (const number of [histogram.zeroThreshold, histogram.zeroCount, histogram.count, histogram.sum])
    writer.float(number);
  writeNumbers(histogram.customBounds, 'float');
  for (const { indexes, counts } of [positive, negative]) {
    writeNumbers(indexes, 'signed');
    writeNumbers(counts, 'float');
  }
  writer.unsigned(Number(histogram.resetHint === 'gauge'));
}

function writeNumbers(numbers: ArrayLike<number>, type: 'float' | 'signed'): void {
  if (numbers.length > 0) writer.signed(numbers.length);
  const { length } = numbers;
  for (let at = 0; at < length; at++) {
    if (type === 'float') writer.float(numbers[at] ?? NaN);
    else writer.signed(numbers[at] ?? 0);
  }
  writer.signed(END);
}

function writeText(text: string): void {
  const bytes = encoder.encode(text);
  writer.signed(bytes.length);
  writer.raw(bytes);
}

interface ReadPartials {
  readonly ok: true;
  readonly group: string;
  readonly partials: SourcePartials;
  /** Only the last record of a step has waits and losses. */
  readonly waits: readonly Wait[];
  readonly lost: readonly Loss[];
}

/** Decodes a record of `partials`. Leaves are identified by their index in the rule group. */
export function decodePartials(record: LogRecord): ReadPartials | { readonly ok: false; readonly problem: string } {
  const first = partsRecord.decodeWith(record, (body) => {
    const reader = new PartialsReader(body);
    const tenants = reader.read();
    // From the empty block that ends `tenants`, the body reads like that of a record without tenants.
    return { tenants, rest: partsRecord.wrap(body.subarray(reader.at - 1)) };
  });
  if (!first.ok) return first;
  const rest = partsRecord.decode(first.value.rest);
  if (!rest.ok) return rest;
  const { tenants } = first.value;
  const { group, source, timeMs, isFirst, isContinuation, end } = rest.value;
  const dueAtMs = rest.value.dueAtMs ?? undefined;
  const { position, since, missing, waits = [], lost = [] } = end === null ? {} : decodeStepEnd(end);
  const partials = { source, timeMs, tenants, isFirst, isContinuation, dueAtMs, position, since, missing };
  return { ok: true, group, partials, waits, lost };
}

class PartialsReader extends ByteReader {
  readonly #labels: LabelReader;
  /** The labels of the last group, and the offsets between them. Neighbours have most of them in common. */
  #previous: readonly Label[] = [];
  readonly #previousBounds: number[] = [];

  constructor(bytes: Uint8Array) {
    super(bytes);
    this.#labels = new LabelReader(bytes);
  }

  /** @throws {RangeError} if the record is damaged */
  read(): SourcePartials['tenants'] {
    const tenants = new Map<string, Map<number, GroupPartial[]>>();
    this.#each(() => {
      const tenant = this.#text();
      const byLeaf = tenants.get(tenant) ?? new Map<number, GroupPartial[]>();
      tenants.set(tenant, byLeaf);
      this.#each(() => {
        const leaf = this.signed();
        const groups = byLeaf.get(leaf) ?? [];
        byLeaf.set(leaf, groups);
        this.#each(() => groups.push(this.#group()));
      });
    });
    return tenants;
  }

  #each(readItem: () => unknown): void {
    for (let count = this.#count(); count > 0; count = this.#count()) for (; count > 0; count--) readItem();
  }

  /** Reads a number of items or bytes, which must fit into the rest of the record. */
  #count(): number {
    const zigzag = this.unsigned();
    if ((zigzag & 1) !== 0 || zigzag > 2 * this.remaining) throw new RangeError('truncated buffer');
    return zigzag >>> 1;
  }

  #text(): string {
    return decoder.decode(this.raw(this.#count()));
  }

  #group(): GroupPartial {
    const labels = this.#labelList();
    const numbers = this.#numbers('float');
    const histogram = this.signed() === 0 ? undefined : this.#histogram();
    const histograms = this.signed();
    return { labels, partial: histogram === undefined ? { numbers } : { numbers, histogram, histograms } };
  }

  /** Every writer puts the items of a list into one block. A list of known length takes no spare memory. */
  #labelList(): readonly Label[] {
    const labels = new Array<Label>(this.#count() / 2);
    const previous = this.#previous;
    const bounds = this.#previousBounds;
    let previousFrom = bounds[0] ?? 0;
    bounds[0] = this.at;
    for (let index = 0; index < labels.length; index++) {
      const known = previous[index];
      const previousTo = bounds[index + 1] ?? 0;
      labels[index] = known !== undefined && this.skipRepeat(previousFrom, previousTo) ? known : this.#label(index);
      bounds[index + 1] = this.at;
      previousFrom = previousTo;
    }
    this.#previous = labels;
    return this.#ended(labels);
  }

  #label(index: number): Label {
    const nameBytes = this.#count();
    const nameTo = (this.at += nameBytes);
    const valueBytes = this.#count();
    this.at += valueBytes;
    return this.#labels.read(index, nameTo - nameBytes, nameTo, this.at - valueBytes, this.at);
  }

  #numbers(type: 'float' | 'signed'): readonly number[] {
    const numbers = new Array<number>(this.#count());
    for (let at = 0; at < numbers.length; at++) numbers[at] = type === 'float' ? this.float() : this.signed();
    return this.#ended(numbers);
  }

  #ended<Item>(items: readonly Item[]): readonly Item[] {
    if (items.length > 0 && this.#count() !== END) throw new RangeError('a list has several blocks');
    return items;
  }

  #histogram(): FloatHistogram {
    return {
      schema: this.signed(),
      zeroThreshold: this.float(),
      zeroCount: this.float(),
      count: this.float(),
      sum: this.float(),
      customBounds: this.#numbers('float'),
      positive: { indexes: this.#numbers('signed'), counts: this.#numbers('float') },
      negative: { indexes: this.#numbers('signed'), counts: this.#numbers('float') },
      resetHint: this.unsigned() > 0 ? 'gauge' : 'unknown',
    };
  }
}
