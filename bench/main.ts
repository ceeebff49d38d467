// The entry point of `npm run bench`.
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { printReport } from '@tandem/system-tests/harness/report/report';

import { benchAggregates } from './aggregates/benchmark.ts';
import { benchAlerting } from './alerting/benchmark.ts';
import { benchAlerts } from './alerts/benchmark.ts';
import { benchDedup, benchDedupAgainst } from './dedup/benchmark.ts';
import { benchEmail } from './email/benchmark.ts';
import { benchEvents, EVENT_SUBJECTS, SERIES_PER_SHARD } from './events/benchmark.ts';
import { EVENT_IDS } from './events/events.ts';
import { benchOwnEvents } from './events/own/benchmark.ts';
import { OWN_EVENT_IDS } from './events/own/events.ts';
import { benchFederate } from './federate/benchmark.ts';
import { benchHistory } from './history/benchmark.ts';
import { benchEpisodes } from './history/episodes.ts';
import { benchIngest } from './ingest/cost.ts';
import { benchGrowth } from './ingest/growth.ts';
import { benchLatency } from './ingest/latency.ts';
import { benchMemory } from './ingest/memory.ts';
import { benchOtlp } from './ingest/otlp.ts';
import { SUBJECTS } from './ingest/subject.ts';
import { benchPaced, VARIANT_IDS } from './paced/benchmark.ts';
import { LOADS } from './paced/senders.ts';
import { benchPage, PAGE_PARTS } from './page/run.ts';
import { benchPath } from './path/benchmark.ts';
import { ENCODINGS, ROUTE_IDS } from './path/relays.ts';
import { benchScale } from './path/scale.ts';
import { reportOf, type Result } from './reports.ts';
import { benchRollup } from './rollup/benchmark.ts';
import { benchSlos } from './rollup/slo/benchmark.ts';
import { benchWide } from './rollup/wide/benchmark.ts';
import { benchWaits } from './rollup/wide/waits.ts';
import { benchScaleOut } from './scale-out/benchmark.ts';
import { benchStart } from './start/benchmark.ts';
import { benchTopic } from './topic/benchmark.ts';
import { FORMATS } from './topic/writers.ts';
import { WORKLOADS } from './workloads.ts';

/** Each part of the ingest benchmark has its own report. */
const INGEST_PARTS = {
  cost: benchIngest,
  latency: benchLatency,
  growth: benchGrowth,
  memory: benchMemory,
  otlp: benchOtlp,
};
type PartId = keyof typeof INGEST_PARTS;
const PARTS = Object.keys(INGEST_PARTS) as PartId[];
const ROLLUP_PARTS = ['rates', 'wide', 'waits', 'slo'] as const;
const SLOS = 100;
const SERIES = '100000,1000000';
const FEDERATED_SERIES = '10000,200000';
const CLUSTERS = '1,10,100';
const INSTANCES = '1,2,4';
const SCALE_OUT = { series: 1_000_000, clusters: 200, warmUpSeconds: 180, seconds: 60 };
/** Dedup reads up to six minutes of the log again, so the warm-up writes that much. */
const EVENTS = { series: '500000', clusters: 100, warmUpSeconds: 360, seconds: 75 };
/** By then a rebuild reads as much of all series as it ever will, and some saves. */
const OWN_EVENTS = { series: '1000000', warmUpSeconds: 720 };
const PACED = {
  series: `0,${SERIES},10000000`,
  subjects: 'tandem-kafka,tandem-embedded,vmagent-zstd',
  routes: '1.0,2.0',
};

const USAGE = `usage: npm run bench -- <name> [--rounds=<n>] [--samples=<n>]

  all      the main parts of paced, start, path and alerts; writes docs/contribute/benchmarks.md,
           or with any flag results/benchmarks.md
  paced    CPU, memory, bytes and delay of tandem up at the pace of real senders, compared with vmagent
  events   memory, CPU, delay and gaps in failovers, restarts and outages, compared with vmagent;
           and the delay of samples and pages in Tandem's own deploys and failures
  path     CPU and memory of a saturated tandem up from HA pairs to a store, compared with vmagent
  scale    CPU of a saturated tandem up with ten times the series, clusters, tenants or churn
  scale-out CPU and the busiest instance's share, with 1, 2 and 4 instances of each service on Kafka
  aggregates CPU and memory of a store's aggregates, compared with vmagent's stream aggregation
  topic    CPU and memory of writing to a Kafka topic, compared with prometheus-kafka-adapter
  ingest   CPU, memory and latency of ingest on both logs, compared with vmagent
  dedup    CPU, memory and failover time of dedup, with requests from a real Prometheus
  alerts   CPU, memory, latency and notification delay, compared with Alertmanager
  email    CPU of 1,000 mails with 50 alerts each, compared with Alertmanager
  history  startup time, memory and query latency of alerts with a month of decisions
  episodes searches in a million episodes of the history, and the delay of a page beside them
  rollup   CPU and memory of recording rules, compared with vmagent and Prometheus
  federate CPU of a scrape of /federate, compared with Prometheus
  alerting CPU, memory and delay of alerting rules for each cluster, compared with Prometheus
  start    time until up and alerts are ready on both logs, compared with Prometheus and Alertmanager

  --rounds   measured rounds, after a warm-up (default 3)
  --samples  samples per run and program (default 5000000, or 6400000 for path and all)
  --minutes  duration of an alerts run or an ingest memory run (default 3)
  --warm-up  seconds before all, paced or alerting measures, over 30 (default 300, or 45 for the steady load)
  --seconds  seconds for which it measures (default 120, 30 for the steady load, or 180 for alerting)
  --rules    a rule file, or a folder of them, for alerting and events (default bench/alerting/rules.yml)
  --parts    comma-separated parts of ingest: cost, latency, growth, memory, otlp
             (default all, or cost with --subjects or --workloads),
             or of rollup: rates, wide, waits, slo (default all, or slo with --slos),
             or of all: ${PAGE_PARTS.join(', ')}

These flags change what is measured. Lists are comma-separated:
  --series     series counts for all, aggregates and topic, and for rates, wide and waits of rollup (default ${SERIES});
               a million needs two idle cores and a lot of memory;
               or per replica for paced (default ${PACED.series});
               or for federate (default ${FEDERATED_SERIES}), which runs without Prometheus if --subjects is given
  --loads      loads of paced and path: ${LOADS.join(', ')}
  --variants   further programs of paced: ${VARIANT_IDS.join(', ')}
  --threads    thread counts that path compares, in place of its programs
  --subjects   programs: ${SUBJECTS.join(', ')}
  --workloads  bodies: ${WORKLOADS.map(({ id }) => id).join(', ')}
  --protocols  protocols of paced and path: ${ROUTE_IDS.join(', ')}
  --encodings  encodings of paced: ${ENCODINGS.join(', ')}
  --formats    formats of topic: ${FORMATS.join(', ')}
  --slos       SLOs of rollup, with 1000 series each (default ${SLOS})
  --clusters   cluster counts of alerting (default ${CLUSTERS})
  --partitions the partitions of Tandem's log in alerting (default: Tandem's own)
  --instances  instance counts of scale-out (default ${INSTANCES}), which takes one count of series and one of
               clusters (default ${SCALE_OUT.series} and ${SCALE_OUT.clusters})
  --against    the path of another build's tandem command, to compare in all, aggregates, alerting, dedup and paced

events takes --against and these flags:
  --events       ${EVENT_IDS.slice(0, 5).join(', ')},
                 ${EVENT_IDS.slice(5).join(', ')},
                 ${OWN_EVENT_IDS.join(', ')};
                 own stands for those of the last line (default all)
  --subjects     ${EVENT_SUBJECTS.join(', ')} (default all, side by side), except in Tandem's own events
  --encodings    ${ENCODINGS.join(', ')} (default snappy)
  --series       series counts per replica (default ${EVENTS.series}, or ${OWN_EVENTS.series} for Tandem's own events)
  --warm-up      seconds before the healthy minute, over 30 (default ${EVENTS.warmUpSeconds}, or ${OWN_EVENTS.warmUpSeconds})
  --seconds      seconds for which it measures after an event's last step (default ${EVENTS.seconds})
  --memory-limit MiB above which Tandem is killed, to start again after 10 s (default none)
  --clusters     the pairs that share the series in many-die (default ${EVENTS.clusters})
  --shards       remote-write shards of a replica (default one for every ${SERIES_PER_SHARD} series)
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '3' },
    samples: { type: 'string' },
    minutes: { type: 'string', default: '3' },
    series: { type: 'string' },
    parts: { type: 'string' },
    subjects: { type: 'string' },
    workloads: { type: 'string' },
    protocols: { type: 'string' },
    against: { type: 'string' },
    loads: { type: 'string' },
    variants: { type: 'string' },
    threads: { type: 'string' },
    encodings: { type: 'string' },
    'warm-up': { type: 'string' },
    seconds: { type: 'string' },
    rules: { type: 'string' },
    clusters: { type: 'string' },
    partitions: { type: 'string' },
    instances: { type: 'string', default: INSTANCES },
    events: { type: 'string' },
    shards: { type: 'string' },
    'memory-limit': { type: 'string' },
    formats: { type: 'string' },
    slos: { type: 'string' },
  },
});
const [name] = positionals;
const rounds = Number(values.rounds);
const samplesPerRun = Number(values.samples ?? (name === 'path' || name === 'all' ? 6_400_000 : 5_000_000));
const [warmUpSeconds] = numbers(values['warm-up']);
const [seconds] = numbers(values.seconds);
const clusters = numbers(values.clusters ?? CLUSTERS);
const instances = numbers(values.instances);
const defaults = name === 'paced' ? PACED : undefined;
const minutes = Number(values.minutes);
const series = numbers(values.series ?? defaults?.series ?? SERIES);
const loads = chosen(values.loads, LOADS);
const variants = values.variants === undefined ? [] : chosen(values.variants, VARIANT_IDS);
const threads = values.threads === undefined ? undefined : numbers(values.threads);
const against = values.against === undefined ? undefined : resolve(values.against);
const subjects = chosen(values.subjects ?? defaults?.subjects, SUBJECTS) ?? [];
const workloads = chosen(
  values.workloads,
  WORKLOADS.map(({ id }) => id),
);
const routes = chosen(values.protocols ?? defaults?.routes, ROUTE_IDS);
const encodings = chosen(values.encodings ?? (name === 'events' ? 'snappy' : undefined), ENCODINGS);
const isPart = [values.subjects, values.workloads, values.protocols, values.encodings].some(
  (flag) => flag !== undefined,
);
const parts = chosen(values.parts ?? (isPart ? 'cost' : undefined), PARTS);
const slos = Number(values.slos ?? SLOS);
const rollupParts = chosen(values.parts ?? (values.slos === undefined ? undefined : 'slo'), ROLLUP_PARTS);
const pageParts = chosen(values.parts, PAGE_PARTS);
const formats = chosen(values.formats, FORMATS);
const events = chosen(values.events?.replace(/\bown\b/u, OWN_EVENT_IDS.join()), [...EVENT_IDS, ...OWN_EVENT_IDS]);
const eventSubjects = chosen(values.subjects, EVENT_SUBJECTS) ?? [];
const [shards] = numbers(values.shards);
const [limitMib] = numbers(values['memory-limit']);

if (
  positionals.length !== 1 ||
  !isPositive(rounds) ||
  !isPositive(samplesPerRun) ||
  !isPositive(minutes) ||
  !series.every((count) => isPositive(count) || (name === 'paced' && count === 0)) ||
  !loads ||
  !variants ||
  threads?.every(isPositive) === false ||
  !((warmUpSeconds ?? Infinity) > 30) ||
  !isPositive(seconds ?? 1) ||
  !clusters.every(isPositive) ||
  !numbers(values.partitions).every(isPositive) ||
  !instances.every(isPositive) ||
  !encodings ||
  !routes ||
  !isPositive(slos) ||
  !(name === 'all' ? pageParts : name === 'rollup' ? rollupParts : parts) ||
  (name === 'events' ? eventSubjects : subjects).length === 0 ||
  !events ||
  !formats ||
  !isPositive(shards ?? 1) ||
  !isPositive(limitMib ?? 1) ||
  !workloads
) {
  fail(USAGE);
} else if (name === 'events') {
  const load = {
    series: numbers(values.series ?? EVENTS.series),
    clusters: numbers(values.clusters)[0] ?? EVENTS.clusters,
    warmUpSeconds: warmUpSeconds ?? EVENTS.warmUpSeconds,
    seconds: seconds ?? EVENTS.seconds,
  };
  const programs = { subjects: eventSubjects, encodings, limitMib, against };
  const ofPairs = EVENT_IDS.filter((id) => events.includes(id));
  if (ofPairs.length > 0) await show(await benchEvents({ ...load, ...programs, events: ofPairs, shards, report }));
  const own = { ...load, ...programs, warmUpSeconds: warmUpSeconds ?? OWN_EVENTS.warmUpSeconds, rules: values.rules };
  for (const count of numbers(values.series ?? OWN_EVENTS.series)) {
    const result = await benchOwnEvents({
      ...own,
      encoding: encodings[0] ?? 'snappy',
      series: count,
      events,
      shards,
      report,
    });
    if (result !== undefined) await show(result);
  }
} else if (name === 'all') {
  const isTrial = process.argv.length > 3;
  await benchPage({
    parts: pageParts ?? [],
    against,
    series,
    warmUpSeconds,
    seconds,
    rounds,
    samplesPerRun,
    isTrial,
    report,
  });
} else if (name === 'paced') {
  const options = { series, loads, variants, subjects, routes, encodings, warmUpSeconds, seconds, against, report };
  await show(await benchPaced(options));
} else if (name === 'path') {
  for (const load of loads)
    await show(await benchPath({ rounds, samplesPerRun, subjects, routes, load, threads, report }));
} else if (name === 'scale') {
  await show(await benchScale({ rounds, samplesPerRun, report }));
} else if (name === 'scale-out') {
  const load = {
    series: numbers(values.series)[0] ?? SCALE_OUT.series,
    clusters: numbers(values.clusters)[0] ?? SCALE_OUT.clusters,
    warmUpSeconds: warmUpSeconds ?? SCALE_OUT.warmUpSeconds,
    seconds: seconds ?? SCALE_OUT.seconds,
  };
  await show(await benchScaleOut({ ...load, instances, report }));
} else if (name === 'aggregates') {
  for (const count of series) await show(await benchAggregates({ series: count, against }));
} else if (name === 'topic') {
  for (const count of series) await show(await benchTopic({ series: count, formats }));
} else if (name === 'ingest') {
  const options = { rounds, samplesPerRun, minutes, select: { subjects, workloads }, report };
  for (const part of parts ?? []) await show(await INGEST_PARTS[part](options));
} else if (name === 'dedup') {
  const options = { rounds, samplesPerRun, workloads, report };
  if (against === undefined) await show(await benchDedup(options));
  else console.log(await benchDedupAgainst(against, options));
} else if (name === 'alerts') {
  await show(await benchAlerts({ rounds, minutes, report }));
} else if (name === 'alerting') {
  const options = {
    rules: values.rules,
    clusters,
    partitions: numbers(values.partitions)[0],
    warmUpSeconds: warmUpSeconds ?? 300,
    seconds: seconds ?? 180,
    report,
  };
  await show(await benchAlerting({ ...options, against }));
} else if (name === 'email') {
  await show(await benchEmail(rounds, report));
} else if (name === 'episodes') {
  console.log(await benchEpisodes());
} else if (name === 'history') {
  await show(await benchHistory(report));
} else if (name === 'rollup') {
  if (rollupParts?.includes('rates')) await show(await benchRollup({ series, report }));
  if (rollupParts?.includes('wide')) await show(await benchWide(series, report));
  if (rollupParts?.includes('waits')) await show(await benchWaits(series, report));
  if (rollupParts?.includes('slo')) await show(await benchSlos(slos, report));
} else if (name === 'federate') {
  const hasPrometheus = values.subjects === undefined;
  await show(await benchFederate({ series: numbers(values.series ?? FEDERATED_SERIES), hasPrometheus, report }));
} else if (name === 'start') {
  await show(await benchStart({ rounds, hasLargeLog: true, report }));
} else {
  fail(USAGE);
}

function report(line: string): void {
  console.error(line);
}

function show(result: Result): Promise<void> {
  return printReport(reportOf(result));
}

/** Parses a comma-separated list of ids. Returns all ids without a list, and undefined if one is unknown. */
function chosen<Id extends string>(list: string | undefined, all: readonly Id[]): readonly Id[] | undefined {
  if (list === undefined) return all;
  const names = new Set(list.split(','));
  const ids = all.filter((id) => names.has(id));
  return ids.length === names.size ? ids : undefined;
}

function numbers(list: string | undefined): readonly number[] {
  return list?.split(',').map(Number) ?? [];
}

function isPositive(value: number): boolean {
  return Number.isSafeInteger(value) && value > 0;
}

function fail(message: string): void {
  process.stderr.write(message);
  process.exitCode = 2;
}
