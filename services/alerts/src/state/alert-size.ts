import type { Alert, LabelSet } from '@tandem/alertmanager';

/** Maximum total length of an alert's strings in UTF-16 units. At three bytes each, they fit in a 1 MiB record. */
const MAX_TEXT = 300_000;

/** Says why an alert does not fit in a record, if it does not. */
export function sizeProblem({ labels, annotations, generatorUrl }: Alert): string | undefined {
  if (totalLength(labels) + totalLength(annotations) + generatorUrl.length <= MAX_TEXT) return undefined;
  return `alert is too large: its labels, annotations and URL exceed ${MAX_TEXT} characters`;
}

function totalLength(texts: LabelSet): number {
  let length = 0;
  for (const [name, value] of texts) length += name.length + value.length;
  return length;
}
