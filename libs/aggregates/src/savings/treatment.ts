// What an entry would make of one metric.

import { type AggregateEntry, isQuantile, kindByName } from '../entries/index.ts';
import { intervalOf } from '../forms/find-form.ts';
import { asAggregated, isRaw, type Misfit, MISFITS } from '../forms/form.ts';
import { type Inventory, keysWithout, scrapeIntervalOf, type Seen } from './inventory.ts';

export type Settings = Omit<AggregateEntry, 'match'> & { readonly intervalMs: number | undefined };

/** The series of one metric that an entry matches. */
export interface Matched {
  readonly metric: string;
  readonly series: readonly Seen[];
  /** Those of its series that no entry takes. */
  readonly others: readonly Seen[];
}

export interface Treatment {
  /** It is not known if the log has no samples that show it. A native histogram is a counter. */
  readonly kind: AggregateEntry['type'];
  readonly gauges: AggregateEntry['gauges'];
  readonly scrapeMs: number;
  readonly intervalMs: number;
  /** The series that aggregates would stand for. */
  readonly taken: readonly Seen[];
  /** The samples that those aggregates would have in a minute. */
  readonly samplesPerMinute: number;
  /** Why others would be sent raw, or why the aggregates would be wrong. */
  readonly problems: readonly string[];
}

const USUAL_SCRAPE_MS = 15_000;

export function treatmentOf({ metric, series, others }: Matched, settings: Settings, inventory: Inventory): Treatment {
  const formOf = inventory.formsOf(metric, settings);
  const mergeable = series.filter(({ labels }) => !isQuantile(labels));
  const forms = [...new Set(mergeable.map(formOf))];
  const misfits = new Set<Misfit>(forms.flatMap((form) => (isRaw(form) ? form.misfit : [])));
  const raw = keysWithout(others, []);
  if (raw.size > 0 && [...keysWithout(mergeable, settings.without)].some((key) => raw.has(key))) misfits.add('twin');
  const aggregated = forms.flatMap((form) => asAggregated(form) ?? []);
  const { declared } = inventory.types.of(metric);
  const stated = declared === 'both' ? undefined : declared;
  const scrapeMs =
    Math.max(0, ...aggregated.map((form) => form.scrapeMs)) || (scrapeIntervalOf(series) ?? USUAL_SCRAPE_MS);
  const problems = [
    ...(settings.type !== undefined && (stated ?? settings.type) !== settings.type
      ? [`its metadata says that it is a ${stated}, and the entry that it is a ${settings.type}`]
      : []),
    ...Array.from(misfits, (misfit) => `it is sent raw, because ${MISFITS[misfit].problem}. ${MISFITS[misfit].remedy}`),
  ];
  const intervalMs = intervalOf(scrapeMs, settings.intervalMs);
  const taken = misfits.has('twin') ? [] : mergeable.filter((seen) => !isRaw(formOf(seen)));
  const byInterval = Map.groupBy(taken, (seen) => asAggregated(formOf(seen))?.intervalMs ?? intervalMs);
  const perMinute = Array.from(
    byInterval,
    ([ownMs, own]) => (keysWithout(own, settings.without).size * 60_000) / ownMs,
  );
  return {
    kind: aggregated[0]?.kind ?? settings.type ?? stated ?? (kindByName(metric) === 'counter' ? 'counter' : undefined),
    gauges: settings.gauges,
    scrapeMs,
    intervalMs,
    taken,
    samplesPerMinute: perMinute.reduce((a, b) => a + b, 0),
    problems: problems.map((problem) => `${metric}: ${problem}`),
  };
}
