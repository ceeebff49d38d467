import { delay, until } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import type { Answer } from '../../harness/judge/answers.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { queryMatrix } from '../../harness/stage/query.ts';
import { clusterStatus } from '../../harness/stage/tandem-api.ts';
import { ask, askNow } from './ask.ts';
import { injectFaults, type Outages } from './faults.ts';
import { QUESTIONS, textOf, textWithoutLeftovers } from './questions.ts';
import { INTERVAL_MS, type Pair, RECORDED_TOP, type Stage, withStage } from './stage.ts';
import { BUILD_INFO, type Replica, REPLICAS } from './targets.ts';

export const LIVE_STEP_MS = 2000;
/** What has not reached the store this long after the run is judged as missing. */
const SETTLE_MS = 45_000;

/** All answers to one question. */
export interface Asked {
  readonly live: Answer[];
  readonly afterwards: Answer[];
  /** Both live and afterwards. */
  readonly replicas: Readonly<Record<Replica, Answer[]>>;
}

export interface PairRun {
  readonly cluster: string;
  /** In the order of {@link QUESTIONS}. */
  readonly asked: readonly Asked[];
  /** When each replica was first seen to be elected. */
  readonly elections: { readonly atMs: number; readonly replica: string }[];
}

export interface Run {
  readonly beganMs: number;
  readonly endedMs: number;
  readonly pairs: readonly PairRun[];
  readonly outages: Outages;
  readonly versions: readonly string[];
  /** The raw samples of the store and of each replica, in which to look up a finding. */
  readonly samples: Readonly<Record<string, unknown>>;
}

/** Takes both pairs through all faults, and collects the answers of the store and the replicas. */
export function runQueries(script: string | undefined, report: (message: string) => void): Promise<Run> {
  return withStage(script, async (stage) => {
    // Every target has been scraped by now.
    await delay(INTERVAL_MS);
    const beganMs = Date.now();
    report(`queries: started, the store is at ${stage.store.url}`);
    const say = (what: string): void => report(`queries: ${Math.round((Date.now() - beganMs) / 1000)} s, ${what}`);
    const watched = stage.pairs.map((pair) => ({ pair, run: emptyRun(pair) }));
    const over = new AbortController();
    const [outages] = await settleAll([
      injectFaults(stage, say).finally(() => over.abort()),
      ...watched.map(({ pair, run }) => askLive(stage, pair, run, over.signal)),
    ]);
    const span = { fromMs: beganMs, toMs: Date.now() };
    await untilStored(stage, span.toMs).catch(() => say('some targets have not reached the store'));
    for (const { pair, run } of watched) await askAfterwards(stage, pair, run, span);
    const servers = [stage.store, ...stage.pairs.flatMap(({ replicas }) => Object.values(replicas))];
    const samples: Record<string, unknown> = {};
    for (const { url, process } of servers) samples[process.name] = await queryMatrix(url, '{job!=""}[1h]');
    const versions = [...new Set(servers.map(({ version }) => version))].toSorted();
    return { beganMs, endedMs: span.toMs, pairs: watched.map(({ run }) => run), outages, versions, samples };
  });
}

function emptyRun({ cluster }: Pair): PairRun {
  const asked = QUESTIONS.map(() => ({ live: [], afterwards: [], replicas: { a: [], b: [] } }));
  return { cluster, asked, elections: [] };
}

async function askLive({ store, tandem }: Stage, pair: Pair, run: PairRun, over: AbortSignal): Promise<void> {
  while (!over.aborted) {
    const roundMs = Date.now();
    // Dedup and the replicas are down at times.
    const status = await clusterStatus(tandem.dedup.url, pair.cluster).catch(() => undefined);
    const elected = status?.elected?.replica;
    if (elected !== undefined && elected !== run.elections.at(-1)?.replica) {
      run.elections.push({ atMs: Date.now(), replica: elected });
    }
    for (const [at, question] of QUESTIONS.entries()) {
      const text = textOf(question, pair.cluster);
      run.asked[at]?.live.push(...(await askNow(store.url, text)));
      for (const replica of REPLICAS) {
        const { url, process } = pair.replicas[replica];
        if (process.running) run.asked[at]?.replicas[replica].push(...(await askNow(url, text).catch(() => [])));
      }
    }
    await delay(roundMs + LIVE_STEP_MS - Date.now());
  }
}

async function untilStored({ store }: Stage, timeMs: number): Promise<void> {
  const query = `min(timestamp(${BUILD_INFO}) or timestamp(${RECORDED_TOP})) > ${(timeMs + INTERVAL_MS) / 1000}`;
  const isStored = async () =>
    (await askNow(store.url, query)).some((answer) => 'vector' in answer && Object.keys(answer.vector).length > 0);
  await until(isStored, { what: 'the last scrapes in the store', timeoutMs: SETTLE_MS, intervalMs: 1000 });
}

async function askAfterwards({ store }: Stage, pair: Pair, run: PairRun, span: Span): Promise<void> {
  const around = { fromMs: span.fromMs - 2 * INTERVAL_MS, toMs: span.toMs + INTERVAL_MS };
  for (const [at, question] of QUESTIONS.entries()) {
    const text = textOf(question, pair.cluster);
    run.asked[at]?.afterwards.push(...(await ask(store.url, text, span)));
    for (const replica of REPLICAS) {
      for (const each of new Set([text, textWithoutLeftovers(question, pair.cluster)])) {
        run.asked[at]?.replicas[replica].push(...(await ask(pair.replicas[replica].url, each, around)));
      }
    }
  }
}
