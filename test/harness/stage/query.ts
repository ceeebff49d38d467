import { type Sample, type Samples, seriesKey } from '../data/samples.ts';

/** No run takes this long. */
const RANGE_MS = 6 * 3_600_000;

interface MatrixSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [seconds: number, value: string])[];
}

/** Evaluates a range selector through the Prometheus query API, by default at the current time. */
export async function queryMatrix(url: string, query: string, atMs?: number): Promise<readonly MatrixSeries[]> {
  const parameters = new URLSearchParams({ query, ...(atMs === undefined ? {} : { time: String(atMs / 1000) }) });
  const response = await getJson(`${url}/api/v1/query?${parameters.toString()}`);
  return (response as { data: { result: MatrixSeries[] } }).data.result;
}

/** Queries a Prometheus for a job's raw samples, which exclude stale markers. */
export async function scrapedSamples(prometheusUrl: string, job = 'node'): Promise<Samples> {
  const result = await queryMatrix(prometheusUrl, `{job="${job}"}[1h]`, Date.now() + 10_000);
  return new Map(
    result.map(({ metric, values }) => [
      seriesKey(metric),
      values.map(([seconds, value]) => ({ timestampMs: Math.round(seconds * 1000), value: toNumber(value) })),
    ]),
  );
}

interface ExportedSeries {
  readonly metric: Readonly<Record<string, string>>;
  /** `null` stands for every NaN, stale markers among them. */
  readonly values: readonly (number | null)[];
  readonly timestamps: readonly number[];
}

/** Exports a cluster's raw samples from VictoriaMetrics, including duplicates and excluding NaNs. */
export async function storedSamples(storeUrl: string, cluster: string): Promise<Samples> {
  const samples = new Map<string, readonly Sample[]>();
  for (const { metric, values, timestamps } of await exportSeries(storeUrl, `{cluster="${cluster}"}`)) {
    const all = timestamps.map((timestampMs, index) => ({ timestampMs, value: values[index] ?? NaN }));
    samples.set(
      seriesKey(metric),
      all.filter(({ value }) => !Number.isNaN(value)),
    );
  }
  return samples;
}

export async function storedLabels(storeUrl: string): Promise<readonly string[]> {
  const names = new Set<string>();
  for (const { metric } of await exportSeries(storeUrl, '{__name__!=""}')) {
    for (const name of Object.keys(metric)) names.add(name);
  }
  return [...names];
}

export async function exportSeries(storeUrl: string, selector: string): Promise<readonly ExportedSeries[]> {
  const now = Date.now();
  const query = new URLSearchParams({
    'match[]': selector,
    start: String((now - RANGE_MS) / 1000),
    end: String((now + RANGE_MS) / 1000),
  });
  const response = await fetch(`${storeUrl}/api/v1/export?${query.toString()}`, {
    signal: AbortSignal.timeout(60_000),
  });
  const text = await response.text();
  if (!response.ok) throw new Error(`cannot export from ${storeUrl}: ${text}`);
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as ExportedSeries)
    .map((series) => ({ ...series, values: series.values.map(withInfinities) }));
}

/** VictoriaMetrics exports the infinities as text. */
function withInfinities(value: number | string | null): number | null {
  return typeof value === 'string' ? Number(value) : value;
}

export async function getJson(url: string, timeoutMs = 30_000): Promise<unknown> {
  const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) });
  if (!response.ok) throw new Error(`cannot get ${url}: ${response.status} ${await response.text()}`);
  return response.json();
}

function toNumber(value: string): number {
  if (value === '+Inf') return Infinity;
  return value === '-Inf' ? -Infinity : Number(value);
}
