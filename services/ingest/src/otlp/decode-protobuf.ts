import protobuf, { type Long, type Message, type Reader } from 'protobufjs/light.js';

import { loadType, RefusedRequest, type ResourceMetrics, SMALLER_BATCHES, toNumber } from './messages.ts';

/**
 * Two bytes of a body can become an object of 150, so each field is charged by the memory that it may take. The budget
 * allows for the most data points with 22 attributes each, if those repeat.
 */
const COST = { perPoint: 64, number: 1, bucket: 4, object: 16, knownAttribute: 2 };

const LENGTH_DELIMITED = 2;

interface KnownAttribute {
  readonly from: number;
  readonly length: number;
  readonly message: Message;
}

class RequestReader extends protobuf.BufferReader {
  readonly #view: DataView;
  /** By the hash of their bytes. Of attributes that collide, the last is known. */
  readonly #attributes = new Map<number, KnownAttribute>();
  #budget: number;
  /** The members of a map are not looked up, or each level of nesting would hash the same bytes again. */
  #isInAttribute = false;

  constructor(bytes: Buffer, budget: number) {
    super(bytes);
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#budget = budget;
  }

  override tag(): number {
    const tag = super.tag();
    this.#spend((tag & 7) === LENGTH_DELIMITED ? COST.object : COST.number);
    return tag;
  }

  /** Only bucket counts have this type. A small number takes a tenth of the memory of a `Long`. */
  override uint64(): Long {
    this.#spend(COST.bucket);
    return toNumber(super.uint64()) as unknown as Long;
  }

  /** One broken character must not cost the whole batch, so it becomes U+FFFD. */
  override stringVerify(): string {
    return this.string();
  }

  /** Most attributes repeat. Those with the same bytes become one object, which is decoded and translated once. */
  attribute(length: number, depth: number): Message {
    if (this.#isInAttribute) return decodeAttribute(this, length, undefined, depth);
    const from = this.pos;
    if (from + length > this.len) throw new RangeError('index out of range');
    const hash = this.#hash(from, from + length);
    const known = this.#attributes.get(hash);
    if (known?.length === length && this.#isRepeat(known.from, from, length)) {
      this.#budget += COST.object - COST.knownAttribute;
      this.pos += length;
      return known.message;
    }
    this.#isInAttribute = true;
    const message = decodeAttribute(this, length, undefined, depth);
    this.#isInAttribute = false;
    this.#attributes.set(hash, { from, length, message });
    return message;
  }

  #spend(cost: number): void {
    this.#budget -= cost;
    if (this.#budget < 0)
      throw new RefusedRequest(413, 'too-large', `the request has too many fields: ${SMALLER_BATCHES}`);
  }

  #hash(from: number, to: number): number {
    const view = this.#view;
    let hash = 0;
    let at = from;
    for (; at + 4 <= to; at += 4) hash = Math.imul(hash ^ (hash >>> 15) ^ view.getInt32(at, true), 0x85ebca6b);
    for (; at < to; at++) hash = Math.imul(hash ^ view.getUint8(at), 0x01000193);
    return hash >> 2;
  }

  #isRepeat(first: number, second: number, length: number): boolean {
    const view = this.#view;
    let at = 0;
    for (; at + 4 <= length; at += 4)
      if (view.getInt32(first + at, true) !== view.getInt32(second + at, true)) return false;
    for (; at < length; at++) if (view.getUint8(first + at) !== view.getUint8(second + at)) return false;
    return true;
  }
}

const REQUEST = loadType('ExportMetricsServiceRequest');

/** The arguments with which the decoders of protobufjs call each other. */
type Decode = (reader: Reader, length: number, endTag: undefined, depth: number) => Message;

const KEY_VALUE = REQUEST.root.lookupType('KeyValue').setup();
const decodeAttribute: Decode = KEY_VALUE.decode.bind(KEY_VALUE);
Object.assign(KEY_VALUE, {
  decode: (reader: RequestReader, length: number, _: undefined, depth: number) => reader.attribute(length, depth),
});

const RESOURCE = REQUEST.root.lookupType('ResourceMetrics');
const RESOURCE_TAG = 0x0a;

/**
 * Decodes one resource at a time, so that its objects are garbage before the collector has to copy them.
 *
 * @param maxPoints sets how many fields the body may have
 * @throws {Error} if the body is malformed or too large
 */
export function* decodeProtobuf(bytes: Buffer, maxPoints: number): Iterable<ResourceMetrics> {
  const reader = new RequestReader(bytes, maxPoints * COST.perPoint);
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    if (tag === RESOURCE_TAG) yield RESOURCE.decode(reader, reader.size()) as unknown as ResourceMetrics;
    else reader.skipType(tag & 7, 0, tag >>> 3);
  }
}
