import { compressAs, encodingOf } from '../compact/encodings.ts';
import type { Failure } from '../problem.ts';
import { V2 } from '../protobuf/tags.ts';
import type { Protocol } from '../protocol.ts';
import { SampleIndexFilter } from '../series-tracker.ts';
import { patchBlock } from '../snappy/patch-block.ts';
import { blockOf, recompress } from '../snappy/snappy.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { type Cut, cutSeries } from './cut-series.ts';
import { gather, type RewriteOptions, rewriteWith, type Rewritten, walkOptionsOf } from './rewrite.ts';

export interface RewrittenBlock extends Omit<Rewritten, 'body' | 'changed' | 'keptSeries'> {
  /** A value in the input's encoding, or `undefined` if nothing is left. It is the input itself if nothing changed. */
  readonly block: Uint8Array | undefined;
}

/** A recoded block may be this much larger than its input. Beyond that, a real compressor is worth its time. */
const MAX_GROWTH = 1.25;
/** This must match `memory.as`. */
const RECODED = 0x100000;

/**
 * Does what `rewrite` does, but takes and returns a snappy block. If a request loses only its replica label, this
 * function does not call the compressor. For 1.0 it writes the block while it walks the request. For 2.0 it empties the
 * label's value in the block, and Prometheus treats an empty label as a missing one.
 *
 * With a `SampleIndexFilter`, a 1.0 request first loses the series of which nothing is kept.
 *
 * A compact value gives the same request in a compact value, which takes the compressor if anything changes.
 *
 * @param data the bytes that `inflate` lent for `block`; they may be overwritten
 */
export function rewriteBlock(
  protocol: Protocol,
  block: Uint8Array,
  data: Uint8Array,
  options: RewriteOptions,
): RewrittenBlock | Failure {
  const { replicaLabel, series, onlyKept = false } = options;
  if (protocol === 'v1' && series instanceof SampleIndexFilter) {
    const filter = series.restarted();
    const cut = cutSeries(data, () => filter.advance(), onlyKept);
    if (cut !== undefined) return rewriteRest(block, cut, replicaLabel);
  }
  const isBatched = series === undefined || options.series?.advanceAll !== undefined;
  return walkOver(protocol, data, walkOptionsOf(options), (walker): RewrittenBlock => {
    const canRecode = (): boolean => encodingOf(block) === 'snappy' && walker.walk.beginRecode() !== 0;
    const hasShortcut = isBatched && !onlyKept && replicaLabel !== null && (protocol === 'v2' || canRecode());
    if (!hasShortcut) return compressed(rewriteWith(walker, data, options), block);
    const { samples, dropped } = gather(walker, series, false);
    const isWhole = samples > 0 && dropped.length === 0;
    const result = isWhole ? (protocol === 'v1' ? recoded(walker, block) : blanked(walker, block, data)) : undefined;
    if (result !== undefined) {
      const { oldestMs: minTimestampMs, newestMs: maxTimestampMs } = walker;
      return { ok: true, block: result, keptSamples: samples, droppedSamples: 0, minTimestampMs, maxTimestampMs };
    }
    // The tracker has seen these samples and would now call them all repeats, so the second walk drops them by index.
    const again =
      dropped.length === 0 ? { replicaLabel } : { replicaLabel, series: new SampleIndexFilter(false, dropped) };
    return compressed(
      rewriteWith(walker.restart(data.length, { clusterLabel: null, replicaLabel }), data, again),
      block,
    );
  });
}

function rewriteRest(block: Uint8Array, cut: Cut, replicaLabel: string | null): RewrittenBlock | Failure {
  const { body, droppedSamples } = cut;
  const rest = rewriteBlock('v1', block, body, { replicaLabel });
  if (!rest.ok) return rest;
  // If `rewriteBlock` changes nothing, it returns the original block. That still has the cut series, so compress anew.
  return { ...rest, droppedSamples, block: rest.block === block ? compressAs(encodingOf(block), body) : rest.block };
}

function compressed(rewritten: Rewritten, input: Uint8Array): RewrittenBlock {
  const { body, changed, keptSamples, droppedSamples, minTimestampMs, maxTimestampMs } = rewritten;
  const block = body.length === 0 ? undefined : changed ? compressAs(encodingOf(input), body) : input;
  return { ok: true, block, keptSamples, droppedSamples, minTimestampMs, maxTimestampMs };
}

/** Returns the block that the walk over a 1.0 request wrote, unless it gave up. */
function recoded(walker: Walker, input: Uint8Array): Uint8Array | undefined {
  const end = walker.walk.finishRecode();
  if (end === 0) return undefined;
  const block = blockOf(walker.instance.bytes.subarray(RECODED, end), walker.field('recodedLength'));
  return block.length > input.length * MAX_GROWTH ? recompress(block) : block;
}

/** Field 15 (length-delimited) is not in the protocol, so readers skip it. */
const UNKNOWN_FIELD = 0x7a;
const NO_REPLICA = -1;

/**
 * Empties the symbol that holds the replica label's value, once a 2.0 request has been fully walked. It relabels the old
 * text as a protobuf field that receivers skip, so no symbol changes its number and the request keeps its length.
 * Returns `undefined` if something else uses the symbol too, or if the sender encoded it in an unusual way.
 */
function blanked(walker: Walker, block: Uint8Array, data: Uint8Array): Uint8Array | undefined {
  const symbol = walker.field('replicaValue');
  if (symbol === NO_REPLICA) return block;
  if (symbol < 0) return undefined;
  const textFrom = walker.symbolFrom(symbol);
  const length = walker.symbolTo(symbol) - textFrom;
  const from = textFrom - 1;
  if (length === 0 || data[from] !== length || data[from - 1] !== V2.request.symbol) return undefined;
  // One byte is too short for an unknown field, so the zero length is padded to two bytes instead.
  const bytes = length === 1 ? [0x80, 0] : [0, UNKNOWN_FIELD, length - 2];
  data.set(bytes, from);
  if (encodingOf(block) === 'compact') return compressAs('compact', data);
  return patchBlock(block, data, { from, to: from + bytes.length });
}
