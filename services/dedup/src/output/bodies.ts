// Reads and rewrites request bodies. An unreadable body is returned as a failure, and a lack of memory is thrown.
import type { SamplesHeaders } from '@tandem/records';
import {
  compressAs,
  encodingOf,
  type Failure,
  inflate,
  listedCounters,
  observe,
  parseRuns,
  parseScrapes,
  type Protocol,
  rewriteBlock,
  type RunScrapes,
  SampleIndexFilter,
  scan,
  type SeriesTracker,
  splitBySize,
  type TargetRuns,
  targetRuns,
  throwIfNoMemory,
} from '@tandem/remote-write';

import type { WorkSettings } from '../settings/settings.ts';

/** The value of a record of `samples` or `deduped`. */
export interface Body {
  readonly headers: Pick<SamplesHeaders, 'protocol' | 'samples' | 'span' | 'targets' | 'scrapes' | 'counters'>;
  readonly value: Uint8Array | null;
  /** The label that dedup removes from every series in the body, or `null` if it removes none. */
  readonly replicaLabel: string | null;
}

export type Limits = Pick<WorkSettings, 'maxDecodedBytes' | 'maxRecordBytes'>;

/** A body that is ready to be written to `deduped`. */
export interface Part {
  /** It has the encoding of the input, so that every replay writes the same bytes. */
  readonly value: Uint8Array;
  readonly samples: number;
  readonly minTimestampMs: number | undefined;
  readonly maxTimestampMs: number | undefined;
}

/** A body without its repeats and its replica label. */
export interface RewrittenBody {
  readonly ok: true;
  /** The list is empty if nothing is left, and has several parts if the body had to be split. */
  readonly parts: readonly Part[];
  readonly keptSamples: number;
}

export interface DescribedRuns extends TargetRuns {
  readonly scrapes: RunScrapes;
}

const NO_BYTES = new Uint8Array();
const NO_RUNS: DescribedRuns = { keys: [], counts: [], scrapes: [] };
/** No series has these labels. A part is scanned only for its sample counts and timestamps. */
const NO_LABELS = { clusterLabel: '\u0000', replicaLabel: '\u0000' };

/** Runs an operation on the uncompressed request, whose bytes are valid only during the call. */
export function readBody<Result extends { readonly ok: true }>(
  { headers, value }: Body,
  { maxDecodedBytes }: Limits,
  read: (protocol: Protocol, data: Uint8Array) => Result | Failure,
): Result | Failure {
  const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
  const inflated = inflate(value ?? NO_BYTES, maxDecodedBytes, (data) => read(protocol, data));
  const result = inflated.ok ? inflated.value : inflated;
  if (!result.ok) throwIfNoMemory(result.problem);
  return result;
}

/** Feeds a body's samples to a tracker. */
export function walkBody(body: Body, limits: Limits, series: SeriesTracker): { readonly ok: true } | Failure {
  return readBody(body, limits, (protocol, data) =>
    observe(protocol, data, { replicaLabel: body.replicaLabel, series }),
  );
}

/** Returns the target of each sample of a body, from its header if that has them. An unreadable body has none. */
export function runsOf(body: Body, limits: Limits): DescribedRuns {
  const { headers, value, replicaLabel } = body;
  if (value === null || headers.samples === 0) return NO_RUNS;
  const listed = headers.targets === undefined ? undefined : parseRuns(headers.targets, headers.samples);
  if (listed !== undefined) {
    const { keys, counts } = listed;
    return { keys, counts, scrapes: parseScrapes(headers.scrapes ?? '', listed, headers.span?.minTimestampMs ?? NaN) };
  }
  const runs = readBody(body, limits, (protocol, data) => targetRuns(protocol, data, replicaLabel));
  return runs.ok ? runs : NO_RUNS;
}

/** Returns a function that tells whether a name, a type or a header makes a sample a counter's. Its first call reads the body. */
export function counterFlags(body: Body, limits: Limits): (position: number) => boolean {
  let flags: readonly boolean[] | undefined;
  return (position) => (flags ??= readCounters(body, limits))[position] === true;
}

function readCounters(body: Body, limits: Limits): readonly boolean[] {
  const flags: boolean[] = [];
  walkBody(body, limits, { advance: (_high, _low, _timestampMs, { monotonic }) => flags.push(monotonic) > 0 });
  const names = body.headers.counters;
  if (names === undefined) return flags;
  const listed = readBody(body, limits, (_, data) => ({ ok: true as const, flags: listedCounters(data, names) }));
  return listed.ok ? flags.map((isCounter, at) => isCounter || listed.flags[at] === true) : flags;
}

/** Keeps only the samples at some positions. Series without any are removed together with their exemplars. */
export function selectSamples(body: Body, limits: Limits, positions: readonly number[]): RewrittenBody | Failure {
  const isSorted = positions.every((position, at) => at === 0 || position > (positions[at - 1] ?? 0));
  const ascending = isSorted ? positions : Array.from(Int32Array.from(positions).sort());
  return rewriteBody(body, limits, new SampleIndexFilter(true, ascending), true);
}

/** Removes the replica label and the samples that the tracker drops. An unchanged body keeps its bytes. */
export function rewriteBody(
  body: Body,
  limits: Limits,
  series: SeriesTracker,
  onlyKept = false,
): RewrittenBody | Failure {
  const { value, replicaLabel } = body;
  const rewritten = readBody(body, limits, (protocol, data) =>
    rewriteBlock(protocol, value ?? NO_BYTES, data, { replicaLabel, series, onlyKept }),
  );
  if (!rewritten.ok) return rewritten;
  const { block, keptSamples, minTimestampMs, maxTimestampMs } = rewritten;
  const parts: Part[] = [];
  const result = { ok: true, parts, keptSamples } as const;
  if (block === undefined) return result;
  if (block.length > limits.maxRecordBytes) {
    const unlimited = { ...limits, maxDecodedBytes: Infinity };
    return readBody(
      { ...body, value: block },
      unlimited,
      (protocol, data) => split(protocol, data, block, limits, parts) ?? result,
    );
  }
  parts.push({ value: block, samples: keptSamples, minTimestampMs, maxTimestampMs });
  return result;
}

/** Adds the parts of a request that is too large for one record. */
function split(
  protocol: Protocol,
  data: Uint8Array,
  block: Uint8Array,
  limits: Limits,
  into: Part[],
): Failure | undefined {
  const ratio = block.length / data.length;
  const smaller = splitBySize(
    protocol,
    data,
    Math.min(data.length - 1, Math.floor((limits.maxRecordBytes * 0.8) / ratio)),
  );
  if (!smaller.ok) return smaller;
  for (const part of smaller.bodies) {
    const value = compressAs(encodingOf(block), part);
    const scanned =
      value.length > limits.maxRecordBytes
        ? split(protocol, part, value, limits, into)
        : scan(protocol, part, NO_LABELS);
    if (scanned === undefined) continue;
    if (!scanned.ok) return scanned;
    const { samples, histograms, minTimestampMs, maxTimestampMs } = scanned.summary;
    into.push({ value, samples: samples + histograms, minTimestampMs, maxTimestampMs });
  }
  return undefined;
}
