import type { ProbePage, StoredSample, StoredSeries } from './destination.ts';
import { CALM_MS, FLOOD_MS, INTERVAL_MS, LOUD, MAX_EXTRA_DELAY_MS, MINUTE_MS, NEIGHBOURS } from './plan.ts';

/** What is younger than this at the end of the run may still be under way. */
const UNDER_WAY_MS = 2 * MINUTE_MS;
/** The slowest group of rules runs every three minutes. */
const SLOWEST_MS = 3 * MINUTE_MS;

export interface ContainerUsage {
  readonly name: string;
  readonly restarts: number;
  readonly peakBytes: number;
  readonly lastBytes: number;
}

export interface ExplosionRun {
  readonly startMs: number;
  readonly stopMs: number;
  readonly series: readonly StoredSeries[];
  readonly pages: readonly ProbePage[];
  readonly usage: readonly ContainerUsage[];
  /** When each thing that was not as before was last seen so. */
  readonly amissUntilMs: ReadonlyMap<string, number>;
  /** The machine's highest load average since the flood began. */
  readonly peakLoad: number;
}

/** The longest delay of one of a neighbour's signals, before the flood and from its beginning on. */
export interface SignalDelay {
  readonly signal: string;
  readonly calmMs: number;
  readonly floodMs: number;
}

export interface ExplosionOutcome {
  readonly usage: readonly ContainerUsage[];
  readonly delays: readonly SignalDelay[];
  /** How long after the flood each thing was as before. */
  readonly recoveries: readonly { readonly what: string; readonly afterMs: number }[];
  readonly peakLoad: number;
  readonly findings: readonly string[];
}

type Arrival = Omit<StoredSample, 'value'>;

/** Each of these has a sample at every interval. */
const SIGNALS: Readonly<Record<string, (labels: StoredSeries['labels']) => boolean>> = {
  samples: (labels) => labels['__name__'] === 'up' || labels['__name__'] === 'apiserver_request_total',
  aggregates: (labels) => labels['__name__'] === 'http_requests_total' && !('instance' in labels),
  'rule results': (labels) => /^code_resource:|:container_cpu_usage_seconds_total:/u.test(labels['__name__'] ?? ''),
};

export function explosionOutcomeOf(run: ExplosionRun): ExplosionOutcome {
  const floodFromMs = run.startMs + CALM_MS;
  const amiss = [...run.amissUntilMs];
  const isOfNeighbour = (what: string): boolean => NEIGHBOURS.some((tenant) => what.includes(`"${tenant}"`));
  const findings = [
    ...run.usage.filter(({ restarts }) => restarts > 0).map(({ name, restarts }) => `${name} died ${restarts} times`),
    ...amiss.filter(([, ms]) => ms >= run.stopMs).map(([what]) => `not as before: ${what}`),
    ...amiss.filter(([what]) => isOfNeighbour(what)).map(([what]) => `a neighbour gave way: ${what}`),
  ];
  const delays: SignalDelay[] = [];
  const judge = (signal: string, lists: readonly (readonly Arrival[])[], intervalsMs = [INTERVAL_MS]): void => {
    const gapsMs = lists
      .map((list) => widestGapMs(list, floodFromMs, run.stopMs - UNDER_WAY_MS))
      .filter((gapMs, at) => gapMs > 1.5 * (intervalsMs[at] ?? 0));
    if (lists.length === 0) findings.push(`there are no ${signal}`);
    if (gapsMs.length > 0) findings.push(`${signal} have a gap of ${Math.round(Math.max(...gapsMs) / 1000)} s`);
    // The first minute has the start's own delays, which must not excuse later ones.
    const arrivals = lists.flat().filter(({ timestampMs }) => timestampMs >= run.startMs + MINUTE_MS);
    const calmMs = longestDelayMs(arrivals.filter(({ arrivalMs }) => arrivalMs < floodFromMs));
    const floodMs = longestDelayMs(arrivals.filter(({ arrivalMs }) => arrivalMs >= floodFromMs));
    if (floodMs - calmMs > MAX_EXTRA_DELAY_MS)
      findings.push(`${signal} came ${Math.round((floodMs - calmMs) / 1000)} s later than before`);
    delays.push({ signal, calmMs, floodMs });
  };
  for (const neighbour of NEIGHBOURS) {
    for (const [signal, matches] of Object.entries(SIGNALS)) {
      const series = run.series.filter(({ tenant, labels }) => tenant === neighbour && matches(labels));
      judge(`${signal} of ${neighbour}`, series.map(liveSamples), series.map(intervalOf));
    }
    judge(`pages of ${neighbour}`, [run.pages.filter(({ tenant }) => tenant === neighbour)]);
  }
  const endMs = floodFromMs + FLOOD_MS;
  const recoveries = amiss.flatMap(([what, ms]) =>
    ms > endMs && ms < run.stopMs ? { what, afterMs: ms - endMs } : [],
  );
  return { usage: run.usage, delays, recoveries, peakLoad: run.peakLoad, findings };
}

/** Names what the store gets for a neighbour, whose healthy targets are the same, and lacks for the loud tenant. */
export function missingMetrics(series: readonly StoredSeries[], nowMs: number): string[] {
  const current = (tenant: string): Set<string> => {
    const fromMs = nowMs - SLOWEST_MS - (tenant === LOUD ? MINUTE_MS : 0);
    const own = series.filter((one) => one.tenant === tenant && (liveSamples(one).at(-1)?.timestampMs ?? 0) > fromMs);
    return new Set(own.map(({ labels }) => `${labels['__name__']}${'instance' in labels ? ' by instance' : ''}`));
  };
  const loud = current(LOUD);
  return [...current('far')].filter((name) => !loud.has(name) && !/^(?:probe_failed|ALERTS)/u.test(name));
}

function intervalOf({ labels }: StoredSeries): number {
  return labels['__name__'] === 'code_resource:apiserver_request_total:rate5m' ? SLOWEST_MS : INTERVAL_MS;
}

function liveSamples({ samples }: StoredSeries): StoredSample[] {
  return samples.filter(({ value }) => !Number.isNaN(value));
}

function widestGapMs(arrivals: readonly Arrival[], fromMs: number, toMs: number): number {
  const within = arrivals.map(({ timestampMs }) => timestampMs).filter((ms) => ms > fromMs && ms < toMs);
  const timesMs = [...within.toSorted((a, b) => a - b), toMs];
  return Math.max(...timesMs.map((ms, at) => ms - (timesMs[at - 1] ?? fromMs)));
}

function longestDelayMs(arrivals: readonly Arrival[]): number {
  return arrivals.reduce((most, { timestampMs, arrivalMs }) => Math.max(most, arrivalMs - timestampMs), 0);
}
