import { formatTable } from '@tandem/admin/terminal/output';
import { formatSeries } from '@tandem/admin/text/series';
import { formatSpan, formatTime, NOTHING, rfc3339 } from '@tandem/admin/text/times';
import { counted, firstFew, printable } from '@tandem/admin/text/words';
import type { Label } from '@tandem/prometheus/series';

import { FAULT_KINDS } from '../judge/judge.ts';
import type { Total } from '../sample/tally.ts';
import type { Comparison, ServerSummary } from '../verdict/compare.ts';
import type { Finding } from '../verdict/judgement.ts';

const EXAMPLES = 3;
const LISTED_QUERIES = 10;
const HEADINGS: Readonly<Record<Finding['kind'], string>> = {
  missing: 'Missing from',
  doubled: 'Doubled in',
  different: 'Different in',
  gap: 'Gaps in',
  vanishes: 'Vanishing from queries of',
  lingers: 'Lingering in queries of',
};

/** @param readToMs the end of what was read, from which the ages of the newest samples count */
export function comparisonText(comparison: Comparison, readToMs: number): string {
  const { range, series, metrics, servers, values, store, findings } = comparison;
  const ending = [...comparison.notes, ...comparison.doubts, verdictOf(comparison)].map(printable).join('\n');
  if (series === 0) return ending;
  const rows = servers.map((server) => [
    server.name,
    ...[server.series, server.samples, countOf('missing', server, findings), countOf('gap', server, findings)].map(
      String,
    ),
    server.newestMs === null ? NOTHING : `${formatSpan(readToMs - server.newestMs)} old`,
    server.externalLabels.length === 0 ? NOTHING : formatSeries(server.externalLabels),
  ]);
  return [
    [
      `Counted the series of ${totalsText(comparison)}, from ${secondOf(range.fromMs)} to ${secondOf(range.toMs)}.`,
      `Compared the samples of ${series} series, of ${counted(metrics.compared, 'metric')} and ${counted(comparison.jobs, 'job')} (--seed=${comparison.seed}).`,
    ].join('\n'),
    absentText(comparison),
    formatTable(['SERVER', 'SERIES', 'SAMPLES', 'MISSING', 'GAPS', 'NEWEST SAMPLE', 'EXTERNAL LABELS'], rows),
    `Values in ${store}: ${values.equal} equal, ${values.plausible} plausible, ${values.different} different, ${values.unchecked} unchecked.`,
    ...servers.flatMap(({ name }) =>
      FAULT_KINDS.map((kind) =>
        findingsText(
          findings.filter((each) => each.server === name && each.kind === kind),
          name === store,
        ),
      ),
    ),
    queriesText(comparison),
    ending,
  ]
    .filter(Boolean)
    .join('\n\n');
}

export function comparisonJson(comparison: Comparison, readToMs: number): unknown {
  const { verdict, range, store, series, metrics, values, queries, doubts, notes } = comparison;
  const servers = comparison.servers.map((server) => ({
    name: server.name,
    url: server.address,
    external_labels: objectOf(server.externalLabels),
    series: server.series,
    samples: server.samples,
    missing: countOf('missing', server, comparison.findings),
    gaps: countOf('gap', server, comparison.findings),
    newest_sample: rfc3339(server.newestMs),
    newest_sample_age_seconds: server.newestMs === null ? null : (readToMs - server.newestMs) / 1000,
  }));
  const findings = comparison.findings.map(({ server, kind, labels, fromMs, toMs, detail }) => ({
    server,
    kind,
    labels: objectOf(labels),
    from: rfc3339(fromMs),
    to: rfc3339(toMs),
    detail,
  }));
  return {
    verdict,
    from: rfc3339(range.fromMs),
    to: rfc3339(range.toMs),
    store,
    series,
    metrics,
    passed: comparison.passed,
    jobs: comparison.jobs,
    seed: comparison.seed,
    counted: Object.fromEntries(
      Object.entries(comparison.counted).map(([kind, { count, absent }]) => [
        kind,
        { count, absent: absent.map(objectOf) },
      ]),
    ),
    values,
    servers,
    findings,
    queries,
    doubts,
    notes,
  };
}

function totalsText({ counted: { metrics, jobs, targets } }: Comparison): string {
  return `${counted(metrics.count, 'metric')}, ${counted(jobs.count, 'job')} and ${counted(targets.count, 'scrape target')}`;
}

function absentText({ store, findings, counted: { metrics, jobs, targets } }: Comparison): string {
  // A healthy store can lack a metric that is always NaN, or a scrape target that appeared as the range ended.
  if (!findings.some(({ server, kind }) => server === store && kind === 'missing')) return '';
  const lineOf = ({ absent }: Total, noun: string): readonly string[] => {
    if (absent.length === 0) return [];
    const names = absent.map((labels) => printable(formatSeries(labels))).sort();
    return [`${store} has nothing of ${counted(absent.length, noun)}: ${firstFew(names, EXAMPLES)}`];
  };
  return [...lineOf(metrics, 'metric'), ...lineOf(jobs, 'job'), ...lineOf(targets, 'scrape target')].join('\n');
}

/** Shows the longest finding of `up`, which stands for a whole scrape target, and of the metrics with the most. */
function findingsText(findings: readonly Finding[], isOfStore: boolean): string {
  const [first] = findings;
  if (first === undefined) return '';
  const longestFirst = findings.toSorted((a, b) => b.toMs - b.fromMs - (a.toMs - a.fromMs));
  const byMetric = Map.groupBy(longestFirst, ({ labels }) => objectOf(labels)['__name__'] ?? '');
  const examples = [...byMetric]
    .sort(([a, ofA], [b, ofB]) => Number(b === 'up') - Number(a === 'up') || ofB.length - ofA.length)
    .slice(0, isOfStore ? EXAMPLES : 1)
    .flatMap(([, some]) => some.slice(0, 1));
  return [
    `${HEADINGS[first.kind]} ${isOfStore ? '' : 'the reference '}${first.server}: ${seriesIn(findings)} series, such as`,
    ...examples.flatMap(({ labels, fromMs, toMs, detail }) => [
      `  ${printable(formatSeries(labels))}`,
      `    ${secondOf(fromMs)}${toMs === fromMs ? '' : ` to ${secondOf(toMs)}`}: ${detail}`,
    ]),
  ].join('\n');
}

function queriesText({ queries }: Comparison): string {
  if (queries.length === 0) return '';
  const affected = queries
    .filter((query) => query.affected > 0)
    .map((query) => `${query.place}: ${query.affected} of ${query.series} series have findings`);
  const unchecked = queries.filter(({ series }) => series === 0).map(({ place }) => `${place}: no series was compared`);
  const lists = [affected, unchecked]
    .filter(({ length }) => length > 0)
    .map((lines) => firstFew(lines.map(printable), LISTED_QUERIES, '\n  '));
  return [
    `Queries: ${queries.length - affected.length - unchecked.length} without findings, ${affected.length} affected, ${unchecked.length} not compared.`,
    ...lists,
  ].join('\n  ');
}

function verdictOf(comparison: Comparison): string {
  const { verdict, store, series, passed, findings } = comparison;
  if (verdict === 'unknown') return 'UNKNOWN: no fault was found, but this is not a pass.';
  if (verdict === 'pass')
    return `PASS: nothing is missing, doubled or different in ${store}, by a count of all series and the samples of ${passed}.`;
  return `FAIL: ${store} has findings in ${seriesIn(findings.filter(({ server }) => server === store))} of ${series} series.`;
}

function seriesIn(findings: readonly Finding[]): number {
  return new Set(findings.map(({ labels }) => labels)).size;
}

function countOf(kind: Finding['kind'], { name }: ServerSummary, findings: readonly Finding[]): number {
  return findings.filter((finding) => finding.server === name && finding.kind === kind).length;
}

function secondOf(timeMs: number): string {
  return formatTime(timeMs).replace(/\.\d+/u, '');
}

function objectOf(labels: readonly Label[]): Readonly<Record<string, string>> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
