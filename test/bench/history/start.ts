import { delay, type AlertsPeer } from '@tandem/testing';

import { anonymousMemoryOf, cpuOf, cpuSeconds } from '../measure/process-usage.ts';
import { spreadOf } from '../measure/statistics.ts';
import { type MeasuredStart } from './result.ts';

const NOTIFICATIONS = '/api/v2/tandem/notifications';
const DAY_MS = 86_400_000;
const TIMEOUT_MS = 600_000;
const LOOK_MS = 50;
const REPETITIONS = 30;

/** Starts an instance, waits until it has read the whole log, queries it and stops it. */
export async function measureStart(launch: () => Promise<AlertsPeer>): Promise<MeasuredStart> {
  const beganMs = performance.now();
  const since = (): number => performance.now() - beganMs;
  const peer = await launch();
  try {
    const listeningMs = since();
    const watch = watchProcess(peer);
    const [tickingMs, completeMs] = await Promise.all([
      peer.process.waitForLine(/alerts are read to the end of the log/, { timeoutMs: TIMEOUT_MS }).then(since),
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
    let [longestAnswerMs, peakMemoryBytes] = [0, 0];
    while (!over.signal.aborted) {
      longestAnswerMs = Math.max(longestAnswerMs, await timeOf(`${url}/-/healthy`));
      peakMemoryBytes = Math.max(peakMemoryBytes, await anonymousMemoryOf(process.pid));
      await delay(LOOK_MS);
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
  const until = Date.now() - 20 * DAY_MS;
  const hour = `since=${new Date(until - 3_600_000).toISOString()}&until=${new Date(until).toISOString()}`;
  const asked = [
    ['the newest 100', 'limit=100'],
    ['of one group', `group=${encodeURIComponent('{alertname="Alert7"}')}`],
    ['of an alert of one day', `filter=${encodeURIComponent('pod="app-alert7-0-12"')}`],
    ['of an alert that never was', `filter=${encodeURIComponent('pod="none"')}`],
    ['an hour twenty days ago', hour],
  ] as const;
  const queries: MeasuredStart['queries'][number][] = [];
  for (const [what, query] of asked) {
    const times: number[] = [];
    for (let n = 0; n < REPETITIONS; n++) times.push(await timeOf(`${url}${NOTIFICATIONS}?${query}`));
    const { median, max } = spreadOf(times);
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
