/** Required label values by name. An empty value means that the label must be absent. */
export type Matchers = ReadonlyMap<string, string>;

interface Label {
  readonly name: string;
  readonly value: string;
}

const METRIC = '__name__';
const METRIC_NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/u;
const LABEL_NAME = /^[a-zA-Z_][a-zA-Z0-9_]*$/u;

export function matches(matchers: Matchers, labels: readonly Label[]): boolean {
  for (const [name, value] of matchers) {
    if ((labels.find((label) => label.name === name)?.value ?? '') !== value) return false;
  }
  return true;
}

/** Formats a series as a selector. */
export function formatSeries(labels: readonly Label[]): string {
  const metric = labels.find(({ name }) => name === METRIC)?.value;
  const others = labels.filter(({ name, value }) => name !== METRIC && value !== '');
  const matchers = others.map(({ name, value }) => `${LABEL_NAME.test(name) ? name : quote(name)}=${quote(value)}`);
  if (metric !== undefined && !METRIC_NAME.test(metric)) return `{${[quote(metric), ...matchers].join(', ')}}`;
  return matchers.length === 0 && metric !== undefined ? metric : `${metric ?? ''}{${matchers.join(', ')}}`;
}

/** Every escape that `JSON.stringify` produces is also valid in Go. */
function quote(text: string): string {
  return JSON.stringify(text);
}
