import type { BodyProtocol } from '@tandem/records';
import {
  compressAs,
  encodingOf,
  inflate,
  type Problem,
  type Protocol,
  rewriteBlock,
  type RewrittenBlock,
  scan,
  type SeriesTracker,
  splitBySize,
  throwIfNoMemory,
} from '@tandem/remote-write';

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
  readonly maxTimestampMs: number | undefined;
}

/** A body that cannot be processed. */
export interface Unreadable {
  readonly ok: false;
  readonly problem: Problem;
}

export interface BodyRewrite {
  readonly protocol: BodyProtocol;
  readonly value: Uint8Array;
  /** The label to remove, or `null` for none. */
  readonly replicaLabel: string | null;
  readonly series: SeriesTracker;
  /** If set, series without any kept sample are removed together with their exemplars. */
  readonly onlyKept?: boolean;
}

/** Size limits for bodies, in bytes. */
interface BodyLimits {
  readonly maxDecodedBytes: number;
  readonly maxRecordBytes: number;
}

/** Removes dropped samples and the replica label from request bodies. */
export class BodyRewriter {
  readonly #limits: BodyLimits;

  constructor(limits: BodyLimits) {
    this.#limits = limits;
  }

  /**
   * Rewrites one body. An unchanged body keeps its original bytes.
   *
   * @throws {NoMemoryError}
   */
  rewrite(rework: BodyRewrite): RewrittenBody | Unreadable {
    const result = this.#rewrite(rework);
    if (!result.ok) throwIfNoMemory(result.problem);
    return result;
  }

  #rewrite({ protocol, value, replicaLabel, series, onlyKept = false }: BodyRewrite): RewrittenBody | Unreadable {
    const wire: Protocol = protocol === '1.0' ? 'v1' : 'v2';
    const inflated = inflate(value, this.#limits.maxDecodedBytes, (data) =>
      rewriteBlock(wire, value, data, { replicaLabel, series, onlyKept }),
    );
    if (!inflated.ok) return inflated;
    return inflated.value.ok ? this.#toParts(wire, inflated.value) : inflated.value;
  }

  #toParts(wire: Protocol, rewritten: RewrittenBlock): RewrittenBody | Unreadable {
    const { block } = rewritten;
    if (block === undefined) return toResult(rewritten, []);
    if (block.length <= this.#limits.maxRecordBytes) return toResult(rewritten, [wholePart(rewritten, block)]);
    const parts: Part[] = [];
    const split = inflate(block, Infinity, (body) => this.#split(wire, body, block, parts));
    const problem = split.ok ? split.value : split.problem;
    return problem === undefined ? toResult(rewritten, parts) : { ok: false, problem };
  }

  #split(protocol: Protocol, body: Uint8Array, compressed: Uint8Array, into: Part[]): Problem | undefined {
    const { maxRecordBytes } = this.#limits;
    const ratio = compressed.length / body.length;
    const targetBytes = Math.min(body.length - 1, Math.floor((maxRecordBytes * 0.8) / ratio));
    const split = splitBySize(protocol, body, targetBytes);
    if (!split.ok) return split.problem;
    for (const part of split.bodies) {
      const value = compressAs(encodingOf(compressed), part);
      const problem =
        value.length <= maxRecordBytes
          ? appendPart(protocol, part, value, into)
          : this.#split(protocol, part, value, into);
      if (problem !== undefined) return problem;
    }
    return undefined;
  }
}

/** No series has these labels. A part is scanned only for its sample counts and timestamps. */
const NO_LABELS = { clusterLabel: '\u0000', replicaLabel: '\u0000' };

function appendPart(protocol: Protocol, body: Uint8Array, value: Uint8Array, into: Part[]): Problem | undefined {
  const scanned = scan(protocol, body, NO_LABELS);
  if (!scanned.ok) return scanned.problem;
  const { samples, histograms, minTimestampMs, maxTimestampMs } = scanned.summary;
  into.push({ value, samples: samples + histograms, minTimestampMs, maxTimestampMs });
  return undefined;
}

function wholePart(rewritten: RewrittenBlock, value: Uint8Array): Part {
  const { keptSamples, minTimestampMs, maxTimestampMs } = rewritten;
  return { value, samples: keptSamples, minTimestampMs, maxTimestampMs };
}

function toResult(rewritten: RewrittenBlock, parts: readonly Part[]): RewrittenBody {
  const { keptSamples, maxTimestampMs } = rewritten;
  return { ok: true, parts, keptSamples, maxTimestampMs };
}
