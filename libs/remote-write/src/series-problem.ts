import { fromMessage } from '@tandem/prometheus/histogram';

import { type SeriesLimits } from './series-limits.ts';
import { readHistogram } from './wire/histogram-message.ts';
import { NATIVE } from './wire/items.ts';
import { type LabelSpan } from './wire/series-state.ts';
import { textOf } from './wire/text.ts';
import { type Walker } from './wire/walker.ts';

/** More than so many buckets take. */
const MAX_HISTOGRAM_BYTES = 1_048_576;

/** What is wrong with a series, of which nothing is taken; as a metric's label says it. */
export type SeriesProblem =
  | 'no-metric-name'
  | 'empty-label-name'
  | 'duplicate-label'
  | 'invalid-histogram'
  | 'too-many-labels'
  | 'label-name-too-long'
  | 'label-value-too-long';

/** What is wrong with a series, and the same as words that follow its name. */
export interface SeriesFault {
  readonly problem: SeriesProblem;
  readonly text: string;
}

/**
 * What is wrong with the series a walker stands on: by the rules of remote write 2.0 ("Labels", "Native histograms"), which
 * Prometheus applies to 1.0 as well, or by the limits.
 *
 * @param labels its labels, ascending by name; of more than it may have, any of them
 */
export function problemOfSeries(
  walker: Walker,
  labels: readonly LabelSpan[],
  limits: SeriesLimits,
): SeriesFault | undefined {
  const { data } = walker.cursor;
  const count = walker.labelCount();
  if (count > limits.maxLabels) {
    return { problem: 'too-many-labels', text: `has ${count} labels, more than ${limits.maxLabels}` };
  }
  let before: string | undefined;
  let isNamed = false;
  for (const label of labels) {
    const fault = problemOfLabel(data, label, limits);
    if (fault !== undefined) return fault;
    const name = textOf(data, label.nameFrom, label.nameTo);
    if (name === before) return { problem: 'duplicate-label', text: `has the label ${name} twice` };
    isNamed ||= name === '__name__' && label.valueTo > label.valueFrom;
    before = name;
  }
  return isNamed ? problemOfHistograms(walker) : { problem: 'no-metric-name', text: 'has no metric name' };
}

function problemOfLabel(
  data: Uint8Array,
  { nameFrom, nameTo, valueFrom, valueTo }: LabelSpan,
  { maxNameBytes, maxValueBytes }: SeriesLimits,
): SeriesFault | undefined {
  if (nameFrom === nameTo) return { problem: 'empty-label-name', text: 'has a label without a name' };
  if (nameTo - nameFrom > maxNameBytes) {
    return { problem: 'label-name-too-long', text: `has a label whose name is longer than ${maxNameBytes} bytes` };
  }
  if (valueTo - valueFrom <= maxValueBytes) return undefined;
  const text = `has a value of ${textOf(data, nameFrom, nameTo)} that is longer than ${maxValueBytes} bytes`;
  return { problem: 'label-value-too-long', text };
}

function problemOfHistograms({ series: { items }, cursor }: Walker): SeriesFault | undefined {
  const resume = cursor.at;
  for (let index = 0; index < items.length; index++) {
    if (items.kind(index) !== NATIVE) continue;
    if (items.to(index) - items.from(index) > MAX_HISTOGRAM_BYTES) {
      return { problem: 'invalid-histogram', text: `has a histogram of more than ${MAX_HISTOGRAM_BYTES} bytes` };
    }
    const read = fromMessage(readHistogram(cursor, items.from(index)));
    if (!read.ok) return { problem: 'invalid-histogram', text: `has a histogram that cannot be: ${read.error}` };
  }
  cursor.at = resume;
  return undefined;
}
