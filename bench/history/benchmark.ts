import { join } from 'node:path';

import { storeFirstLayout, topicName, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { type AlertsPeer, delay, launchAlerts, tempDir } from '@tandem/testing';

import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { anonymousMemoryOf, cpuOf, cpuSeconds, MIB } from '@tandem/system-tests/harness/measure/process-usage';
import { summarize } from '@tandem/system-tests/harness/measure/statistics';
import { table } from '@tandem/system-tests/harness/report/markdown';
import { decisionsOf, type MonthShape, recordsOf } from './month.ts';

/** The first three times are counted from the start of the process. */
interface MeasuredStart {
  readonly listeningMs: number;
  /** Alerts, silences and sent notifications have been read, and groups tick. */
  readonly tickingMs: number;
  /** Queries for decisions return complete results. */
  readonly completeMs: number;
  readonly cpuSeconds: number;
  /** The slowest response from `/-/healthy` during startup. */
  readonly longestAnswerMs: number;
  /** Anonymous memory, which excludes the log's pages. */
  readonly peakMemoryBytes: number;
  /** The index as reported by its own metrics. */
  readonly index: { readonly decisions: number; readonly bytes: number; readonly days: number };
  readonly queries: readonly { readonly what: string; readonly medianMs: number; readonly longestMs: number }[];
}

/** The contents of `results/history.json`. */
export interface HistoryResult {
  readonly benchmark: 'history';
  readonly environment: Environment;
  readonly shape: MonthShape;
  readonly starts: readonly (MeasuredStart & { readonly decisions: number; readonly bytes: number })[];
}

const PREFIX = 'tandem.';
const CONFIG = 'route: { receiver: team }\nreceivers: [{ name: team }]\n';

/** A month of 1000 continuously firing groups, with the default number of partitions. */
const MONTH: MonthShape = { days: 30, groups: 1000, alertsOfGroup: 10, replacedADay: 1, partitions: 8 };

/** Measures the startup and query times of `tandem alerts` with an empty log and with a month of decisions. */
export async function benchHistory(report: (line: string) => void): Promise<HistoryResult> {
  const starts: HistoryResult['starts'][number][] = [];
  for (const decisions of [0, decisionsOf(MONTH)]) {
    const folder = tempDir('bench-history');
    try {
      const bytes = decisions === 0 ? 0 : await write(MONTH, join(folder.path, 'data', 'log'));
      report(`${decisions} decisions written, ${(bytes / 2 ** 20).toFixed(0)} MiB`);
      const start = await measureStart(() => launchAlerts({ dir: folder.path, config: CONFIG }));
      starts.push({ decisions, bytes, ...start });
      report(JSON.stringify(start));
    } finally {
      await folder.remove();
    }
  }
  return {
    benchmark: 'history',
    environment: { ...(await describeEnvironment()), pinned: false },
    shape: MONTH,
    starts,
  };
}

/** Returns the size of the records in bytes. */
async function write(shape: MonthShape, path: string): Promise<number> {
  const log = await openEmbeddedLog({ path });
  let bytes = 0;
  try {
    const settings = topicSettings({ prefix: PREFIX, partitions: shape.partitions });
    await storeFirstLayout(log, settings, { prefix: PREFIX });
    await log.createTopics(settings);
    for (const batch of recordsOf(shape, Date.now(), topicName(PREFIX, 'notifications'))) {
      await log.append(batch);
      for (const { value } of batch) bytes += value?.length ?? 0;
    }
  } finally {
    await log.close();
  }
  return bytes;
}

const NOTIFICATIONS = '/api/v2/tandem/notifications';
const DAY_MS = 86_400_000;
const TIMEOUT_MS = 600_000;
const POLL_MS = 50;
const REPETITIONS = 30;

/** Starts an instance, waits until it has read the whole log, queries it and stops it. */
async function measureStart(launch: () => Promise<AlertsPeer>): Promise<MeasuredStart> {
  const beganMs = performance.now();
  const since = (): number => performance.now() - beganMs;
  const peer = await launch();
  try {
    const listeningMs = since();
    const watch = watchProcess(peer);
    const [tickingMs, completeMs] = await Promise.all([
      peer.process.waitForLine(/loaded alerts from the log/, { timeoutMs: TIMEOUT_MS }).then(since),
      peer.process
        .waitFor(async () => (await ask(peer, '?limit=1')).complete, { what: 'all decisions', timeoutMs: TIMEOUT_MS })
        .then(since),
    ]);
    const seen = await watch.end();
    const cpu = cpuSeconds(await cpuOf(peer.process.pid));
    const index = await indexOf(peer);
    return {
      listeningMs,
      tickingMs,
      completeMs,
      cpuSeconds: cpu,
      ...seen,
      index,
      queries: await queriesOf(peer),
    };
  } finally {
    await peer.process.stop();
  }
}

type Watched = Pick<MeasuredStart, 'longestAnswerMs' | 'peakMemoryBytes'>;

/** Polls a process for its response time and memory. */
function watchProcess({ url, process }: AlertsPeer): { end(): Promise<Watched> } {
  const over = new AbortController();
  const watching = (async (): Promise<Watched> => {
    let longestAnswerMs = 0;
    let peakMemoryBytes = 0;
    while (!over.signal.aborted) {
      longestAnswerMs = Math.max(longestAnswerMs, await timeOf(`${url}/-/healthy`));
      peakMemoryBytes = Math.max(peakMemoryBytes, await anonymousMemoryOf(process.pid));
      await delay(POLL_MS);
    }
    return { longestAnswerMs, peakMemoryBytes };
  })();
  // A failure is reported by end(), so that it does not hide the reason why the process exited.
  watching.catch(() => undefined);
  return {
    end: () => {
      over.abort();
      return watching;
    },
  };
}

async function timeOf(url: string): Promise<number> {
  const beganMs = performance.now();
  const response = await fetch(url);
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`${url} was answered ${response.status}`);
  return performance.now() - beganMs;
}

async function ask({ url }: AlertsPeer, query: string): Promise<{ readonly complete: boolean }> {
  return (await (await fetch(`${url}${NOTIFICATIONS}${query}`)).json()) as { complete: boolean };
}

async function queriesOf({ url }: AlertsPeer): Promise<MeasuredStart['queries']> {
  const untilMs = Date.now() - 20 * DAY_MS;
  const hour = `since=${new Date(untilMs - 3_600_000).toISOString()}&until=${new Date(untilMs).toISOString()}`;
  const asked = [
    ['the newest 100', 'limit=100'],
    ['one group', `group=${encodeURIComponent('{alertname="Alert7"}')}`],
    ['an alert that fired for one day', `filter=${encodeURIComponent('pod="app-alert7-0-12"')}`],
    ['an alert that never fired', `filter=${encodeURIComponent('pod="none"')}`],
    ['an hour twenty days ago', hour],
  ] as const;
  const queries: MeasuredStart['queries'][number][] = [];
  for (const [what, query] of asked) {
    const times: number[] = [];
    for (let n = 0; n < REPETITIONS; n++) times.push(await timeOf(`${url}${NOTIFICATIONS}?${query}`));
    const { median, max } = summarize(times);
    queries.push({ what, medianMs: median, longestMs: max });
  }
  return queries;
}

async function indexOf({ url }: AlertsPeer): Promise<MeasuredStart['index']> {
  const text = await (await fetch(`${url}/metrics`)).text();
  const metric = (name: string): number => Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
  const oldestMs = metric('tandem_alerts_index_oldest_timestamp_seconds') * 1000;
  return {
    decisions: metric('tandem_alerts_index_decisions'),
    bytes: metric('tandem_alerts_index_bytes'),
    days: oldestMs === 0 ? 0 : (Date.now() - oldestMs) / DAY_MS,
  };
}

type Start = HistoryResult['starts'][number];

const ROWS: readonly (readonly [title: string, value: (start: Start) => string])[] = [
  ['records in the log, MiB', ({ bytes }) => (bytes / MIB).toFixed(0)],
  ['listens after, s', ({ listeningMs }) => seconds(listeningMs)],
  ['groups tick after, s', ({ tickingMs }) => seconds(tickingMs)],
  ['history is complete after, s', ({ completeMs }) => seconds(completeMs)],
  ['CPU until then, s', ({ cpuSeconds }) => cpuSeconds.toFixed(1)],
  ['slowest `/-/healthy` until then, ms', ({ longestAnswerMs }) => longestAnswerMs.toFixed(0)],
  ['peak anonymous memory, MiB', ({ peakMemoryBytes }) => (peakMemoryBytes / MIB).toFixed(0)],
  ['index, by its own estimate, MiB', ({ index }) => (index.bytes / MIB).toFixed(0)],
  ['index reaches back, days', ({ index }) => index.days.toFixed(1)],
];

export function renderHistory({ shape, starts }: HistoryResult): readonly string[] {
  const { days, groups, alertsOfGroup, replacedADay } = shape;
  const queries = starts.at(-1)?.queries ?? [];
  return [
    `\`tandem alerts\` starts with an empty embedded log, and with ${days} days of decisions from three instances in the
page cache. ${groups} groups of ${alertsOfGroup} alerts fire throughout, and each group replaces ${replacedADay} per day.`,
    table(
      ['decisions', ...starts.map(({ decisions }) => String(decisions))],
      ROWS.map(([title, value]) => [title, ...starts.map(value)]),
    ),
    'These queries of `GET /api/v2/tandem/notifications` then return pages of up to 100 decisions.',
    table(
      ['', 'median ms', 'longest ms'],
      queries.map(({ what, medianMs, longestMs }) => [what, medianMs.toFixed(1), longestMs.toFixed(1)]),
    ),
  ];
}

function seconds(ms: number): string {
  return (ms / 1000).toFixed(1);
}
