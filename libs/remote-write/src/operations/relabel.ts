import type { Relabeling } from '@tandem/prometheus/relabel';
import { type Label, LabelReader } from '@tandem/prometheus/series';

import type { Failure } from '../problem.ts';
import type { Protocol } from '../protocol.ts';
import {
  builderFor,
  buildWithMetadata,
  copyMetadata,
  type LabelSource,
  type RequestBuilder,
} from '../wire/request-builder.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import { decodeLabels } from './decode.ts';
import { type Edit, RelabelCache } from './relabel-cache.ts';

export interface Relabeled {
  readonly ok: true;
  /** The caller owns this uncompressed body. It is `undefined` if nothing changed, and empty if nothing remains. */
  readonly body: Uint8Array | undefined;
  /** Float samples and histograms of the dropped series. */
  readonly droppedSamples: number;
}

const WALK = { clusterLabel: null, replicaLabel: null };
const NON_ASCII = /[\u0080-\uffff]/;

/** Relabels requests. It evaluates the rules once per series and remembers the result. */
export class Relabeler {
  readonly #relabeling: Relabeling;
  readonly #cache: RelabelCache;

  constructor(relabeling: Relabeling, maxCachedSeries?: number) {
    this.#relabeling = relabeling;
    this.#cache = new RelabelCache(maxCachedSeries);
  }

  /** Labels must be sorted by name, as they are in the log. The metadata records of 1.0 are kept as they are. */
  relabel(protocol: Protocol, data: Uint8Array): Relabeled | Failure {
    return walkOver(protocol, data, { ...WALK, fingerprints: true }, (walker): Relabeled => {
      const edits: Edit[] = [];
      const reader = new LabelReader(walker.cursor.data);
      let droppedSamples = 0;
      while (walker.next()) {
        const edit = this.#editOf(walker, reader);
        if (edit === 'drop') droppedSamples += walker.series.items.length;
        edits.push(edit);
      }
      if (edits.every((edit) => edit === 'keep')) return { ok: true, body: undefined, droppedSamples };
      const metadata = copyMetadata(walker);
      if (edits.every((edit) => edit === 'drop')) return { ok: true, body: metadata, droppedSamples };
      const builder = applyEdits(walker.restart(data.length, WALK), edits);
      return { ok: true, body: buildWithMetadata(builder, metadata), droppedSamples };
    });
  }

  #editOf(walker: Walker, reader: LabelReader): Edit {
    const { high, low } = walker.series;
    const cached = this.#cache.get(high, low);
    if (cached !== undefined) return cached;
    const labels = decodeLabels(walker, reader);
    const edit = editBetween(labels, this.#relabeling(labels));
    this.#cache.add(high, low, edit);
    return edit;
  }
}

function editBetween(before: readonly Label[], after: readonly Label[] | undefined): Edit {
  if (after === undefined) return 'drop';
  const sources = after.map((label): LabelSource => {
    // Rules pass on the labels that they leave alone, so most are found without comparing texts.
    const { name, value } = label;
    let index = before.indexOf(label);
    if (index < 0) index = before.findIndex((old) => old.name === name && old.value === value);
    return index >= 0 ? index : { name: toByteString(name), value: toByteString(value) };
  });
  return sources.length === before.length && sources.every((source, index) => source === index) ? 'keep' : sources;
}

function toByteString(text: string): string {
  return NON_ASCII.test(text) ? Buffer.from(text).toString('latin1') : text;
}

function applyEdits(walker: Walker, edits: readonly Edit[]): RequestBuilder {
  const builder = builderFor(walker);
  for (const edit of edits) {
    walker.next();
    if (edit === 'keep') builder.add();
    else if (edit !== 'drop') builder.add(skipEmptyLabels(walker, edit));
  }
  return builder;
}

/** Shifts an edit's indexes past the current series' empty labels, such as a blanked replica label. */
function skipEmptyLabels(walker: Walker, edit: readonly LabelSource[]): readonly LabelSource[] {
  const span = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
  let shifted = edit;
  for (let index = 0; index < walker.labelCount(); index++) {
    walker.readLabel(index, span);
    if (span.valueFrom !== span.valueTo) continue;
    shifted = shifted.map((source) => (typeof source === 'number' && source >= index ? source + 1 : source));
  }
  return shifted;
}
