import type { Alert, LabelSet } from '@tandem/alertmanager';

/** Maximum total length of an alert's strings in UTF-16 units. At three bytes each, they fit in a 1 MiB record. */
export const MAX_ALERT_LENGTH = 300_000;

const MAX_QUOTED_LENGTH = 100;

/** The name of a field in a message, and the length of its text. */
export type FieldLength = readonly [name: string, length: number];

/** Says why an alert does not fit in a record, if it does not. It reads no text, so it can precede all other checks. */
export function sizeProblem({
  labels,
  annotations,
  generatorUrl,
}: Pick<Alert, 'labels' | 'annotations' | 'generatorUrl'>): string | undefined {
  if (totalLength(labels) + totalLength(annotations) + generatorUrl.length <= MAX_ALERT_LENGTH) return undefined;
  const longest = longestOf([
    lengthOfPairs('labels', labels),
    lengthOfPairs('annotations', annotations),
    ['generatorURL', generatorUrl.length],
  ]);
  return `alert is too large: its labels, annotations and URL exceed ${MAX_ALERT_LENGTH} characters, most of all ${longest}`;
}

export function longestOf(fields: readonly FieldLength[]): string {
  return fields.reduce((longest, field) => (field[1] > longest[1] ? field : longest))[0];
}

/** The name includes that of the pair which has most of the length, if one has. */
export function lengthOfPairs(field: string, pairs: LabelSet): FieldLength {
  const length = totalLength(pairs);
  for (const [name, value] of pairs) {
    if (2 * (name.length + value.length) > length) return [`${field}.${name.slice(0, MAX_QUOTED_LENGTH)}`, length];
  }
  return [field, length];
}

export function totalLength(texts: LabelSet): number {
  let length = 0;
  for (const [name, value] of texts) length += name.length + value.length;
  return length;
}
