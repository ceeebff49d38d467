import { type Failure } from './problem.ts';
import { type Protocol } from './protocol.ts';
import { type SeriesLimits } from './series-limits.ts';
import { problemOfSeries, type SeriesFault, type SeriesProblem } from './series-problem.ts';
import { builderFor, metadataOf } from './wire/request-builder.ts';
import { type LabelSpan } from './wire/series-state.ts';
import { textOf } from './wire/text.ts';
import { type Walker, walkOver } from './wire/walker.ts';

/** Series that were left out, for one reason. */
export interface LeftOut {
  readonly problem: SeriesProblem;
  readonly series: number;
  /** Samples and histograms. */
  readonly samples: number;
  /** The first of them, and what is wrong with it. */
  readonly first: string;
}

/** What {@link toCanonical} says. */
export type Canonical =
  | {
      readonly ok: true;
      /** Uncompressed; belongs to the caller. */
      readonly body: Uint8Array;
      /** In the order of the first series of each. */
      readonly leftOut: readonly LeftOut[];
    }
  | Failure;

/** A series is named in a message by so many characters at most. */
const MAX_NAMED = 300;

/**
 * A request as it should have been sent: labels ascending by name, none empty, and without the series that break the rules of remote write
 * or exceed the limits. Many times the cost of a scan: for requests that a scan has doubts about.
 */
export function toCanonical(protocol: Protocol, data: Uint8Array, limits: SeriesLimits): Canonical {
  return walkOver(protocol, data, { clusterLabel: null, replicaLabel: null, checkUtf8: true }, (walker): Canonical => {
    const builder = builderFor(walker);
    const leftOut = new Map<SeriesProblem, LeftOut>();
    while (walker.next()) {
      // No more are looked at than may be: what is larger may be very much larger.
      const labels = labelsOf(walker, limits.maxLabels);
      const order = ascending(walker.cursor.data, labels);
      const ordered = order.flatMap((place) => labels[place] ?? []);
      const fault = problemOfSeries(walker, ordered, limits);
      if (fault === undefined)
        builder.add(order.filter((place) => labels[place]?.valueFrom !== labels[place]?.valueTo));
      else leaveOut(leftOut, fault, walker, ordered);
    }
    return { ok: true, body: Buffer.concat([builder.build(), metadataOf(walker)]), leftOut: [...leftOut.values()] };
  });
}

function labelsOf(walker: Walker, most: number): readonly LabelSpan[] {
  return Array.from({ length: Math.min(most, walker.labelCount()) }, (_, index) => {
    const label = { nameFrom: 0, nameTo: 0, valueFrom: 0, valueTo: 0 };
    walker.readLabel(index, label);
    return label;
  });
}

/** The places of labels, by the bytes of their names. */
function ascending(data: Uint8Array, labels: readonly LabelSpan[]): readonly number[] {
  const names = labels.map(({ nameFrom, nameTo }) => data.subarray(nameFrom, nameTo));
  return names.map((_, place) => place).sort((a, b) => Buffer.compare(names[a] ?? data, names[b] ?? data));
}

function leaveOut(
  leftOut: Map<SeriesProblem, LeftOut>,
  { problem, text }: SeriesFault,
  walker: Walker,
  labels: readonly LabelSpan[],
): void {
  const known = leftOut.get(problem) ?? { series: 0, samples: 0, first: `${seriesText(walker, labels)} ${text}` };
  const samples = known.samples + walker.series.items.length;
  leftOut.set(problem, { ...known, problem, series: known.series + 1, samples });
}

/** As PromQL writes it, cut where it is long. */
function seriesText({ cursor: { data } }: Walker, labels: readonly LabelSpan[]): string {
  const cut = (from: number, to: number): string => textOf(data, from, Math.min(to, from + MAX_NAMED));
  let text = '';
  for (const { nameFrom, nameTo, valueFrom, valueTo } of labels) {
    text += `${text === '' ? '' : ', '}${cut(nameFrom, nameTo)}=${JSON.stringify(cut(valueFrom, valueTo))}`;
    if (text.length > MAX_NAMED) return `{${text.slice(0, MAX_NAMED)}…}`;
  }
  return `{${text}}`;
}
