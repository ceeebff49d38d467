import { spreadOf } from '../measure/statistics.ts';
import { spreadText, table } from '../report/markdown.ts';
import { type DedupResult, type DedupRound } from './result.ts';
import { type ThroughputRound, type Usage } from './throughput.ts';

const MIB = 1_048_576;
const MEGABYTE = 1_000_000;

export function renderDedup(result: DedupResult): string {
  return [
    '## Dedup',
    introduction(result),
    '### Samples per CPU second, and what the second replica costs',
    throughput(result),
    'Samples are those that go on, once each; of a pair the other replica is a standby and let nowhere. What a pair takes is compared with one replica ' +
      'that another process goes through at the same time on the same core, until that is at the end.',
    '### What it is spent on',
    costs(result),
    'Each step measured by itself on the same bodies in the same round, CPU seconds per million samples; `the rest` is what the whole takes beyond them: ' +
      'reading the log, headers, elections, writing the log.',
    '### Memory',
    memory(result),
    'Growth of the anonymous memory of the process from having nothing to do to knowing so many series, for a million of them; `the table` is what ' +
      'holds the newest sample of each series. Most of what is beside it is taken once, however many series there are.',
    '### Failover',
    catchUp(result),
    'All clusters fail over at once. From the record that elects the other replica to the commit of the last seam that was read again: two minutes of ' +
      'what was let through before, and the other replica’s records of those and of the seam.',
  ].join('\n\n');
}

function introduction({ settings, recording }: DedupResult): string {
  return [
    `\`tandem dedup\` on an embedded log that was filled before. The bodies are those that a Prometheus ${recording.prometheus} sent: ${recording.scrapes} scrapes of`,
    `${recording.series} series, repeated at later times (15 s between scrapes) as of 16 clusters. Rounds: ${settings.rounds}; each goes through at least ${settings.samplesPerRun / 1e6} million`,
    'samples of each replica. CPU is that of the process on one core, from the middle of the log to its end. All samples of one replica came out, or',
    'there would be no result. Figures are `median [min–max]` of the rounds.',
  ].join('\n');
}

function title(workload: string): string {
  return workload.replace('/', ', requests of ') + ' samples';
}

function throughput(result: DedupResult): string {
  const rows = byWorkload(result).map(([workload, rounds]) => [
    title(workload),
    spreadText(spreadOf(rounds.map(rateOf)), 2),
    spreadText(spreadOf(rounds.map(ratioOf)), 3),
  ]);
  return table(['remote write', 'one replica, M/s', 'pair ÷ one replica'], rows);
}

function byWorkload({ throughput: rounds }: DedupResult): readonly [workload: string, readonly DedupRound[]][] {
  const workloads = [...new Set(rounds.map(({ workload }) => workload))];
  return workloads.map((workload) => [workload, rounds.filter((round) => round.workload === workload)]);
}

/** Returns CPU seconds per million forwarded samples. */
function cost({ cpuSeconds, samples }: Usage): number {
  return (cpuSeconds * 1e6) / samples;
}

/** Returns millions of samples per CPU second for a single replica. */
export function rateOf({ alone }: ThroughputRound): number {
  return 1 / cost(alone);
}

/** Returns the CPU cost of a pair relative to a single replica. */
export function ratioOf({ single, pair }: ThroughputRound): number {
  return cost(pair) / cost(single);
}

function costs(result: DedupResult): string {
  const rows = byWorkload(result).map(([workload, rounds]) => {
    const median = (of: (round: DedupRound) => number): number => spreadOf(rounds.map(of)).median;
    const snappyOf = ({ body }: DedupRound): number => body.inflate + body.deflate;
    return [
      title(workload),
      median(({ alone }) => cost(alone)).toFixed(3),
      median(({ body }) => body.inflate).toFixed(3),
      median(({ body }) => body.rewrite).toFixed(3),
      median(({ body }) => body.deflate).toFixed(3),
      median((round) => cost(round.alone) - snappyOf(round) - round.body.rewrite).toFixed(3),
      `${(100 * median((round) => snappyOf(round) / cost(round.alone))).toFixed(0)} %`,
      median(({ body }) => body.rawBytesPerSample).toFixed(0),
      median(({ body }) => body.snappyBytesPerSample).toFixed(1),
    ];
  });
  const head = ['CPU s/M, one replica', 'whole', 'inflate', 'rewrite', 'deflate', 'the rest', 'snappy’s share'];
  return table([...head, 'bytes a sample', 'with snappy'], rows);
}

function memory({ memory: runs }: DedupResult): string {
  const rows = runs.map(({ workload, series, idleBytes, loadedBytes, tableBytes }) => {
    const perMillion = (bytes: number): string => ((bytes / MEGABYTE) * (1e6 / series)).toFixed(0);
    const growth = loadedBytes - idleBytes;
    return [
      title(workload),
      String(series),
      (idleBytes / MIB).toFixed(0),
      perMillion(growth - tableBytes),
      perMillion(tableBytes),
      perMillion(growth),
    ];
  });
  return table(
    ['remote write', 'series', 'idle, MiB', 'without the table, MB/M', 'the table, MB/M', 'in all, MB/M'],
    rows,
  );
}

function catchUp({ catchUp: runs }: DedupResult): string {
  const rows = runs.map(({ workload, series, seamSeconds, wallSeconds, cpuSeconds, caughtUp }) => [
    title(workload),
    String(series),
    String(seamSeconds),
    String(caughtUp),
    wallSeconds.toFixed(2),
    cpuSeconds.toFixed(2),
  ]);
  return table(['remote write', 'series', 'seam, s', 'samples filled in', 'time, s', 'CPU, s'], rows);
}
