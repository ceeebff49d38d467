import { type FloatHistogram } from '@tandem/prometheus/histogram';
import { type Parts, partsRecord } from '@tandem/records';
import { type GroupPart } from './engine/aggregate/part.ts';
import { type PartsByLeaf } from './engine/merge/merge-stage.ts';
import { type SourceParts } from './engine/merge/pending-evaluations.ts';
import { type Label } from '@tandem/prometheus/series';
import { type LogRecord, type OutgoingRecord } from '@tandem/log';

const encoder = new TextEncoder();

/** The payload size per record, which stays well below the record limit even with overhead. */
const CHUNK_BYTES = 400_000;

/** The partials that one source partition sends to one merge partition. */
export interface PlaceParts {
  readonly source: number;
  readonly timeMs: number;
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

export interface PartsAddress {
  readonly topic: string;
  readonly partition: number;
}

/** Encodes partials into as many records as needed, and always at least one. */
export function encodeParts(
  group: string,
  { source, timeMs, tenants }: PlaceParts,
  { topic, partition }: PartsAddress,
): readonly OutgoingRecord[] {
  const chunks: Parts['tenants'][number][][] = [[]];
  let bytes = 0;
  for (const [tenant, leaves] of tenants) {
    if (leaves.size === 0) chunks.at(-1)?.push({ tenant, leaves: [] });
    for (const [leaf, groups] of leaves) {
      for (const piece of pieces(groups)) {
        if (bytes > 0 && bytes + piece.bytes > CHUNK_BYTES) {
          chunks.push([]);
          bytes = 0;
        }
        bytes += piece.bytes;
        chunks.at(-1)?.push({ tenant, leaves: [{ leaf, groups: piece.groups.map(encodeGroup) }] });
      }
    }
  }
  return chunks.map((chunk, index) => ({
    topic,
    partition,
    key: encoder.encode(group),
    ...partsRecord.encode({ group, source, timeMs, isOpen: index < chunks.length - 1, tenants: chunk }),
  }));
}

/** Splits groups into chunks that fit in a record. */
function pieces(
  groups: readonly GroupPart[],
): readonly { readonly groups: readonly GroupPart[]; readonly bytes: number }[] {
  const found: { groups: GroupPart[]; bytes: number }[] = [];
  for (const group of groups) {
    const bytes = sizeOf(group);
    const last = found.at(-1);
    if (last === undefined || last.bytes + bytes > CHUNK_BYTES) found.push({ groups: [group], bytes });
    else {
      last.groups.push(group);
      last.bytes += bytes;
    }
  }
  return found;
}

/** Estimates the encoded size in bytes. */
function sizeOf({ labels, part }: GroupPart): number {
  const { histogram } = part;
  const buckets = (histogram?.positive.indexes.length ?? 0) + (histogram?.negative.indexes.length ?? 0);
  const bounds = histogram?.customBounds.length ?? 0;
  return labels.reduce(
    (sum, { name, value }) => sum + name.length + value.length * 3 + 4,
    100 + part.numbers.length * 8 + buckets * 12 + bounds * 8,
  );
}

function encodeGroup({ labels, part }: GroupPart): Parts['tenants'][number]['leaves'][number]['groups'][number] {
  const { histogram } = part;
  return {
    labels: labels.flatMap(({ name, value }) => [name, value]),
    numbers: Array.from(part.numbers),
    histogram: histogram === undefined ? null : encodeHistogram(histogram),
    histograms: part.histograms ?? 0,
  };
}

type EncodedHistogram = NonNullable<ReturnType<typeof encodeGroup>['histogram']>;

function encodeHistogram({ positive, negative, resetHint, ...numbers }: FloatHistogram): EncodedHistogram {
  return {
    ...numbers,
    customBounds: [...numbers.customBounds],
    positiveIndexes: [...positive.indexes],
    positiveCounts: [...positive.counts],
    negativeIndexes: [...negative.indexes],
    negativeCounts: [...negative.counts],
    isGauge: resetHint === 'gauge',
  };
}

export type PartsResult =
  | { readonly ok: true; readonly group: string; readonly parts: SourceParts }
  | { readonly ok: false; readonly problem: string };

/** Decodes a record of `partials`. Leaves are identified by their index in the rule group. */
export function decodeParts(record: LogRecord): PartsResult {
  const decoded = partsRecord.decode(record);
  if (!decoded.ok) return decoded;
  const { group, source, timeMs, isOpen, tenants: encoded } = decoded.value;
  const tenants = new Map<string, Map<number, GroupPart[]>>();
  for (const { tenant, leaves } of encoded) {
    const known = tenants.get(tenant) ?? new Map<number, GroupPart[]>();
    tenants.set(tenant, known);
    for (const { leaf, groups } of leaves) {
      known.set(leaf, [...(known.get(leaf) ?? []), ...groups.map(decodeGroup)]);
    }
  }
  return { ok: true, group, parts: { source, timeMs, isOpen, tenants } };
}

function decodeGroup({ labels, numbers, histogram, histograms }: ReturnType<typeof encodeGroup>): GroupPart {
  const pairs: Label[] = [];
  for (let at = 0; at < labels.length; at += 2) pairs.push({ name: labels[at] ?? '', value: labels[at + 1] ?? '' });
  if (histogram === null) return { labels: pairs, part: { numbers } };
  return { labels: pairs, part: { numbers, histogram: decodeHistogram(histogram), histograms } };
}

function decodeHistogram(encoded: EncodedHistogram): FloatHistogram {
  const { positiveIndexes, positiveCounts, negativeIndexes, negativeCounts, isGauge, ...numbers } = encoded;
  return {
    ...numbers,
    positive: { indexes: positiveIndexes, counts: positiveCounts },
    negative: { indexes: negativeIndexes, counts: negativeCounts },
    resetHint: isGauge ? 'gauge' : 'unknown',
  };
}
