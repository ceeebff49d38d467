import { formatSeries, type Matchers } from '@tandem/admin/text/series';
import { parseSelector } from '@tandem/admin/text/series-selector';
import type { SeriesChoice } from '@tandem/api/pairs';

const MAX_CHOICES = 20;

/** Offers some series to choose from. */
export function seriesChoice(names: readonly string[]): SeriesChoice {
  const all = names.map(labelsOf);
  const choices = names
    .slice(0, MAX_CHOICES)
    .map((series) => ({ series, selector: selectorOf(labelsOf(series), all) }));
  return { choices, hasMore: names.length > MAX_CHOICES };
}

function labelsOf(series: string): Matchers {
  const parsed = parseSelector(series);
  return parsed.ok ? parsed.matchers : new Map();
}

/** A series' own labels also match those that have further ones, so the selector says that these are absent. */
function selectorOf(own: Matchers, all: readonly Matchers[]): string {
  const wider = all.filter((other) => [...own].every(([name, value]) => other.get(name) === value));
  const absent = new Set(wider.flatMap((other) => [...other.keys()].filter((name) => !own.has(name))));
  const series = formatSeries(Array.from(own, ([name, value]) => ({ name, value })));
  if (absent.size === 0) return series;
  const matchers = Array.from(absent, (name) => `${JSON.stringify(name)}=""`).join(', ');
  return series.endsWith('}') ? `${series.slice(0, -1)}, ${matchers}}` : `${series}{${matchers}}`;
}
