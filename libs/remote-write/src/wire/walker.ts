import { Int32List } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import { Cursor } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { type LoadedRequest, withInstance } from './instance-pool.ts';
import type { MetricFilter } from './metric-filter.ts';
import { type LabelSpan, SeriesState } from './series-state.ts';
import { DATA, REQUEST, type WalkExports, type WasmInstance } from './wasm-instance.ts';

export interface SeriesLimits {
  readonly maxLabels: number;
  /** Maximum length of a label name in UTF-8. */
  readonly maxNameBytes: number;
  /** Maximum length of a label value in UTF-8. */
  readonly maxValueBytes: number;
  /** The size of the symbols of a 2.0 request, counted for each reference. The default is 256 MiB. */
  readonly maxExpandedBytes?: number;
}

const MIB = 1_048_576;

export interface WalkOptions {
  readonly clusterLabel: string | null;
  readonly replicaLabel: string | null;
  /** The field `hasWatchedLabel` says whether the walk has come across this name. */
  readonly watchedLabel?: string | undefined;
  /** Compute each series' fingerprint. */
  readonly fingerprints?: boolean;
  /** Refuse labels that are not UTF-8. */
  readonly checkUtf8?: boolean;
  /** Flag series that exceed these limits or may be invalid. */
  readonly seriesLimits?: SeriesLimits | undefined;
  /** In a rewrite, drop series with no remaining samples. */
  readonly onlyKept?: boolean;
  /** The walker skips series of other metrics without validating them. A rewrite must not set this. */
  readonly metrics?: MetricFilter | undefined;
}

/** These constants must match `memory.as`. */
const CLUSTER_NAME = 0x10000;
const REPLICA_NAME = 0x14000;
const WATCHED_NAME = 0x18000;
const METRIC_FILTER = 0x90000;
const MAX_NAME = 0x4000;
const TIMES = 0x5f0 / 8;
const FINGERPRINTS = 1;
const CHECK_UTF8 = 2;
const ONLY_KEPT = 4;
const CHECK_SERIES = 8;
const FILTERS_METRICS = 16;
const LIMITS = 0x300 / 4;
const REPLICA = 2;

/** Return values of the module's `next`. */
const SERIES = 1;
const METADATA = 2;

/** Word offsets of the request-level results from {@link REQUEST}. They must match `module.as`. */
export const REQUEST_FIELD = {
  textsAt: 3,
  symbolsAt: 4,
  symbols: 5,
  labelsAt: 6,
  changed: 7,
  keptSeries: 8,
  series: 9,
  samples: 10,
  histograms: 11,
  exemplars: 12,
  metadata: 13,
  mixed: 14,
  clusterFrom: 15,
  clusterTo: 16,
  replicaFrom: 17,
  replicaTo: 18,
  itemsAt: 19,
  listAt: 20,
  replicaValue: 21,
  suspectSeries: 22,
  recodedLength: 23,
  valuesAt: 24,
  hasWatchedLabel: 25,
} as const;
/** These are read for every label, where a look-up by name would cost more than the rest of the work. */
const LABELS_AT = REQUEST + REQUEST_FIELD.labelsAt;
const SYMBOLS_AT = REQUEST + REQUEST_FIELD.symbolsAt;

const encoder = new TextEncoder();
/** Caches encoded label names, which rarely differ between requests. */
const encoded = new Map<string, Uint8Array>();
const MAX_CACHED_NAMES = 64;

/** Walks a request and returns problems as failures. The walker and its views are only valid during the call. */
export function walkOver<T>(
  protocol: Protocol,
  data: Uint8Array,
  options: WalkOptions,
  use: (walker: Walker) => T,
): T | Failure {
  return withInstance(protocol, data, (loaded) => use(new Walker(protocol, loaded, data.length, options)));
}

/**
 * Iterates over a request's series and validates whatever it reads. The parser runs in WebAssembly (`wasm/`), and this
 * class reads its results from the shared memory.
 */
export class Walker {
  readonly protocol: Protocol;
  readonly instance: WasmInstance;
  readonly inPlace: boolean;
  readonly cursor: Cursor;
  /** The current series, valid after {@link next} returns true. */
  readonly series: SeriesState;
  /** Start and end offsets of the 1.0 metadata records seen so far. */
  readonly metadata = new Int32List();
  readonly walk: WalkExports;
  readonly #words: Int32Array;

  /** Traps on an invalid 2.0 symbol table, which {@link walkOver} turns into a failure. */
  constructor(protocol: Protocol, { instance, inPlace }: LoadedRequest, length: number, options: WalkOptions) {
    this.protocol = protocol;
    this.instance = instance;
    this.inPlace = inPlace;
    this.walk = instance.walk;
    this.#words = instance.words;
    const clusterLength = putName(instance, CLUSTER_NAME, options.clusterLabel);
    const replicaLength = putName(instance, REPLICA_NAME, options.replicaLabel);
    const watchedLength = putName(instance, WATCHED_NAME, options.watchedLabel ?? null);
    const { seriesLimits: limits } = options;
    if (limits !== undefined) {
      const { maxNameBytes, maxValueBytes, maxLabels, maxExpandedBytes = 256 * MIB } = limits;
      this.#words.set([maxNameBytes, maxValueBytes, maxLabels, Math.ceil(maxExpandedBytes / MIB)], LIMITS);
    }
    if (options.metrics !== undefined) instance.bytes.set(options.metrics.bits, METRIC_FILTER);
    this.walk.begin(protocol === 'v1' ? 1 : 2, length, flagsOf(options), clusterLength, replicaLength, watchedLength);
    this.cursor = new Cursor(instance.bytes.subarray(DATA, DATA + length));
    this.series = new SeriesState(instance, this.field('itemsAt'));
  }

  /** Reads a request-level result. */
  field(name: keyof typeof REQUEST_FIELD): number {
    return this.#words[REQUEST + REQUEST_FIELD[name]] ?? 0;
  }

  /** Starts a new walk over the rewritten request. This walker must not be used afterwards. */
  restart(length: number, options: WalkOptions): Walker {
    const { protocol, instance, inPlace } = this;
    return new Walker(protocol, { instance, inPlace }, length, options);
  }

  /** Oldest timestamp after summing the request, Unix ms. */
  get oldestMs(): number {
    return this.instance.doubles[TIMES] ?? 0;
  }

  /** Newest timestamp after summing the request, Unix ms. */
  get newestMs(): number {
    return this.instance.doubles[TIMES + 1] ?? 0;
  }

  /** Moves to the next series; false at the end. */
  next(): boolean {
    return this.#skipMetadata(this.walk.next());
  }

  /**
   * Rewrites the current series without its replica label and dropped items, then advances like {@link next}. This
   * overwrites the bytes before the new position.
   */
  rewriteNext(dropped: number): boolean {
    return this.#skipMetadata(this.walk.rewriteNext(dropped));
  }

  /** The bytes that hold label text. They are a copy of the request if a rewrite would move the symbols. */
  get texts(): Uint8Array {
    const at = this.field('textsAt');
    return at === DATA ? this.cursor.data : this.instance.bytes.subarray(at, at + this.cursor.data.length);
  }

  /** Number of labels (1.0) or references (2.0) in the current series. */
  get length(): number {
    return this.series.labels;
  }

  labelCount(): number {
    return this.protocol === 'v1' ? this.series.labels : this.series.labels / 2;
  }

  /** Stores the offsets of the current series' label `index` in `into`. */
  readLabel(index: number, into: LabelSpan): void {
    if (this.protocol === 'v2') {
      into.nameFrom = this.symbolFrom(this.ref(index * 2));
      into.nameTo = this.symbolTo(this.ref(index * 2));
      into.valueFrom = this.symbolFrom(this.ref(index * 2 + 1));
      into.valueTo = this.symbolTo(this.ref(index * 2 + 1));
      return;
    }
    const at = this.#labelAt(index);
    into.nameFrom = (this.#words[at] ?? 0) - DATA;
    into.nameTo = (this.#words[at + 1] ?? 0) - DATA;
    into.valueFrom = (this.#words[at + 2] ?? 0) - DATA;
    into.valueTo = (this.#words[at + 3] ?? 0) - DATA;
  }

  isReplica(index: number): boolean {
    const at = this.protocol === 'v1' ? this.#labelAt(index) + 4 : this.#symbolAt(this.ref(index * 2)) + 2;
    return this.#words[at] === REPLICA;
  }

  /** Returns label reference `index` of the current 2.0 series. */
  ref(index: number): number {
    return this.#words[(this.#words[LABELS_AT] ?? 0) / 4 + index] ?? 0;
  }

  get symbols(): number {
    return this.field('symbols');
  }

  symbolFrom(symbol: number): number {
    return (this.#words[this.#symbolAt(symbol)] ?? 0) - DATA;
  }

  symbolTo(symbol: number): number {
    return (this.#words[this.#symbolAt(symbol) + 1] ?? 0) - DATA;
  }

  #labelAt(index: number): number {
    return (this.#words[LABELS_AT] ?? 0) / 4 + index * 8;
  }

  #symbolAt(symbol: number): number {
    return (this.#words[SYMBOLS_AT] ?? 0) / 4 + symbol * 4;
  }

  #skipMetadata(first: number): boolean {
    let kind = first;
    for (; kind === METADATA; kind = this.walk.rewriteNext(0)) {
      this.metadata.push(this.series.from);
      this.metadata.push(this.series.to);
    }
    return kind === SERIES;
  }
}

function flagsOf({ fingerprints, checkUtf8, onlyKept, seriesLimits, metrics }: WalkOptions): number {
  return (
    (fingerprints === true ? FINGERPRINTS : 0) |
    (checkUtf8 === true ? CHECK_UTF8 : 0) |
    (onlyKept === true ? ONLY_KEPT : 0) |
    (seriesLimits === undefined ? 0 : CHECK_SERIES) |
    (metrics === undefined ? 0 : FILTERS_METRICS)
  );
}

function putName(instance: WasmInstance, at: number, name: string | null): number {
  if (name === null) return 0;
  let bytes = encoded.get(name);
  if (bytes === undefined) {
    bytes = encoder.encode(name);
    if (bytes.length > MAX_NAME) throw new RangeError(`cannot look for a label whose name has ${bytes.length} bytes`);
    if (encoded.size >= MAX_CACHED_NAMES) encoded.clear();
    encoded.set(name, bytes);
  }
  instance.bytes.set(bytes, at);
  return bytes.length;
}
