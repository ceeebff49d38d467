import { sleep } from '@tandem/runtime/time';
import { delay, runTandem, until } from '@tandem/testing';

import type { Span } from '../../harness/data/samples.ts';
import type { Answers } from '../../harness/judge/answers.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { dedupStatus } from '../../harness/stage/tandem-api.ts';
import { ask, STEP_MS } from './ask.ts';
import { type PastEvent, playEvents } from './events.ts';
import { alertsOf, missingPagesOf } from './owed-pages.ts';
import { isPair, type Plan } from './plan.ts';
import { type Question, questionsOf } from './questions.ts';
import { askRecordings, hasRecordedPast, type Recording } from './recordings.ts';
import { askReduced, type BothAnswers } from './reduced.ts';
import { type Stage, withStage } from './stage.ts';
import { type Checkup, checkUp } from './warnings.ts';

export type When = 'live' | 'afterwards';

/** All answers to one question about one cluster. */
export interface Asked extends Readonly<Record<When, Answers[]>> {
  readonly query: string;
  readonly cluster: string;
}

export interface Election {
  readonly atMs: number;
  readonly cluster: string;
  readonly way: 'tandem' | 'plain';
  readonly replica: string;
}

/** What one of Tandem's commands said at the end. */
export interface Statement {
  readonly command: string;
  readonly code: number | null;
  readonly output: string;
}

/** All that a run has seen. Times in reports count from `originMs`. */
export interface Run extends Pick<Stage, 'sent' | 'stored' | 'storedReduced' | 'pages'> {
  readonly plan: Plan;
  readonly originMs: number;
  /** When all senders ran. */
  readonly beganMs: number;
  readonly healthyUntilMs: number;
  readonly endedMs: number;
  readonly events: readonly PastEvent[];
  readonly asked: readonly Asked[];
  readonly recordings: readonly Recording[];
  readonly reduced: Readonly<Record<When, readonly BothAnswers[]>>;
  /** An earlier build has none, because the shipped alerts are those of this one. */
  readonly checkups: readonly Checkup[];
  /** They help to explain a finding, and are not judged. */
  readonly elections: readonly Election[];
  readonly statements: readonly Statement[];
  readonly versions: readonly string[];
  readonly tandemLog: string;
}

export interface RunOptions {
  /** The `bin/tandem.js` of another build. */
  readonly script?: string | undefined;
  readonly report?: (message: string) => void;
}

/** Results may wait for two minutes for a sender that is silent or catches up. */
const RULED_TIMEOUT_MS = 180_000;

/** Takes the installation through a healthy phase and all events, and collects the answers of both stores. */
export function runInstallation(plan: Plan, { script, report }: RunOptions = {}): Promise<Run> {
  return withStage(plan, script, async (stage) => {
    const { world, sent, stored } = stage;
    const { originMs } = world;
    const say = (what: string): void => report?.(`installation: ${secondsOf(Date.now(), originMs)} s, ${what}`);
    say(`all senders run, and Tandem is at ${stage.tandem.url}`);
    const questions = questionsOf(world).map((question) => ({ question, asked: emptyAnswers(plan, question) }));
    const askAll = async (when: When, span: () => Span): Promise<void> => {
      for (const { asked } of questions) await askBoth(stage, asked, when, span());
    };
    const elections: Election[] = [];
    const reducedLive: BothAnswers[] = [];
    const checkups: Checkup[] = [];
    const check = async (): Promise<void> => {
      if (script === undefined) checkups.push(await checkUp(stage.tandem, stage.monitor));
    };
    const fromMs = Date.now();
    const over = new AbortController();
    const [events] = await settleAll([
      delay(plan.healthyMs)
        .then(() => playEvents(stage, say))
        .finally(() => over.abort()),
      repeat(plan.askEveryMs, over.signal, () => askAll('live', now)),
      repeat(plan.askEveryMs, over.signal, async () => void reducedLive.push(...(await askReduced(stage, now)))),
      repeat(plan.askEveryMs, over.signal, () => followElections(stage, elections)),
      afterEachPause(plan.checkEveryMs, over.signal, check),
    ]);
    const endedMs = Date.now();
    await untilStored(stage, endedMs).catch(() => say("some series have not reached Tandem's store"));
    say('waiting for the last results and pages');
    await untilRuled(stage, fromMs, endedMs).catch(() => say('some results or pages have not come from Tandem'));
    await check();
    say('asking both stores');
    await stage.plainWay.flush();
    await askAll('afterwards', () => ({ fromMs, toMs: endedMs }));
    const recordings = await settleAll(
      (['tandem', 'plain'] as const).map((way) =>
        askRecordings(way, stage.stores[way].url, plan, { fromMs, toMs: endedMs }),
      ),
    );
    return {
      plan,
      originMs,
      beganMs: fromMs,
      healthyUntilMs: events[0]?.fromMs ?? endedMs,
      endedMs,
      events,
      asked: questions.flatMap(({ asked }) => asked),
      recordings: recordings.flat(),
      reduced: { live: reducedLive, afterwards: await askReduced(stage, () => ({ fromMs, toMs: endedMs })) },
      pages: [...stage.pages],
      checkups,
      elections,
      sent,
      stored,
      storedReduced: stage.storedReduced,
      statements: plan.asksTandem ? [...(await askTandem(stage, script)), await compareStores(stage, fromMs)] : [],
      versions: [...new Set(Array.from(stage.senders.values(), ({ peer }) => peer.version))].toSorted(),
      tandemLog: stage.tandem.process.output.text,
    };
  });
}

export function secondsOf(atMs: number, originMs: number): string {
  return ((atMs - originMs) / 1000).toFixed(1);
}

function now(): Span {
  const nowMs = Date.now();
  return { fromMs: nowMs, toMs: nowMs };
}

function emptyAnswers({ clusters }: Plan, { query, of = () => true }: Question): Asked[] {
  return clusters.filter(of).map(({ name }) => ({ query, cluster: name, live: [], afterwards: [] }));
}

async function repeat(everyMs: number, over: AbortSignal, work: () => Promise<void>): Promise<void> {
  while (!over.aborted) await settleAll([work(), delay(everyMs)]);
}

async function afterEachPause(pauseMs: number, over: AbortSignal, work: () => Promise<void>): Promise<void> {
  while (await sleep(pauseMs, over)) await work();
}

/** Asks both stores one question about the same moments. */
async function askBoth({ stores }: Stage, asked: readonly Asked[], when: When, span: Span): Promise<void> {
  const query = asked[0]?.query;
  if (query === undefined) return;
  const clusters = asked.map(({ cluster }) => cluster);
  const plain = await ask(stores.plain.url, query, clusters, span);
  const tandem = await ask(stores.tandem.url, query, clusters, span);
  for (const [index, each] of asked.entries()) {
    for (const [step, answer] of (tandem[index] ?? []).entries()) {
      each[when].push({ atMs: span.fromMs + step * STEP_MS, tandem: answer, plain: plain[index]?.[step] ?? {} });
    }
  }
}

async function followElections({ tandem, plainWay }: Stage, elections: Election[]): Promise<void> {
  const note = (way: Election['way'], cluster: string, replica: string | undefined): void => {
    const last = elections.findLast((each) => each.way === way && each.cluster === cluster);
    if (replica !== undefined && replica !== last?.replica) elections.push({ atMs: Date.now(), cluster, way, replica });
  };
  // Tandem is down at times.
  const status = await dedupStatus(tandem.url).catch(() => undefined);
  for (const { cluster, elected, replicas } of status?.clusters ?? []) {
    note('plain', cluster, plainWay.electedIn(cluster));
    const [, ...failovers] = elections.filter((each) => each.way === 'plain' && each.cluster === cluster);
    // A tracker never replaces a live replica. Unless it follows, the next event hits the elected one of only one way.
    const theirs = replicas.find(({ replica }) => replica === plainWay.electedIn(cluster));
    const isHandover = elected !== undefined && theirs !== undefined && theirs.lastRecordMs >= elected.sinceMs;
    // On a busy machine the plain way may be the first to leave a dead replica, and must not be sent back to it.
    const isNews = isHandover && failovers.every(({ atMs }) => atMs < elected.sinceMs);
    if (isNews && elected.replica !== theirs.replica) plainWay.elect(cluster, elected.replica);
    note('tandem', cluster, elected?.replica);
    note('plain', cluster, plainWay.electedIn(cluster));
  }
}

/** Waits until the stores have passed a moment in every series that the plain way continues. */
async function untilStored({ stored, world }: Stage, atMs: number): Promise<void> {
  const { intervalMs } = world.plan;
  const newestMs = (way: keyof typeof stored, key: string): number =>
    stored[way].get(key)?.samples.findLast(({ stale }) => !stale)?.timestampMs ?? -Infinity;
  const isStored = (): boolean => {
    const continued = [...stored.plain.keys()].filter(
      (key) => key.includes('_clock_') && newestMs('plain', key) > atMs,
    );
    const isLate = (key: string): boolean => !key.startsWith('worker') && newestMs('tandem', key) < atMs - intervalMs;
    return continued.some((key) => newestMs('plain', key) > atMs + 2 * intervalMs) && !continued.some(isLate);
  };
  await until(isStored, { what: 'the last scrapes in both stores', intervalMs: 500 });
  // If a pod goes while the elected replica restarts, its series end only at a standby's marker, or as orphans.
  const hasEnded = (way: keyof typeof stored, key: string): boolean | undefined =>
    stored[way].get(key)?.samples.at(-1)?.stale;
  const gone = [...stored.plain.keys()].filter((key) => key.startsWith('kube_pod_info') && hasEnded('plain', key));
  await until(() => gone.every((key) => hasEnded('tandem', key) !== false), { what: 'the pods that have gone' });
}

/** Waits for all results and pages of the run, so that the judge need not tell a late one from a lost one. */
async function untilRuled({ pages, stores, world }: Stage, beganMs: number, endedMs: number): Promise<void> {
  const { plan } = world;
  const hasPaged = (): boolean =>
    alertsOf(pages).every((alert) => missingPagesOf({ beganMs, endedMs }, alert).length === 0);
  await until(async () => hasPaged() && (await hasRecordedPast(stores.tandem.url, plan, endedMs - plan.intervalMs)), {
    what: 'the last results and pages',
    intervalMs: 1000,
    timeoutMs: RULED_TIMEOUT_MS,
  });
}

async function askTandem({ tandem, world }: Stage, script: string | undefined): Promise<Statement[]> {
  const audits = world.plan.clusters.filter(isPair).map(({ name }) => ['ha', 'audit', name, '--limit=10']);
  const statements: Statement[] = [];
  for (const words of [['doctor'], ...audits]) {
    const { exit, output } = await runTandem([...words, '--config.file=up.yaml'], { script, cwd: tandem.dir });
    statements.push({ command: `tandem ${words.join(' ')}`, code: exit.code, output });
  }
  return statements;
}

/** This is always the command of this build, so that it can check the store of another. */
async function compareStores({ stores }: Stage, fromMs: number): Promise<Statement> {
  const servers = [`plain=${stores.plain.url}`, `tandem=${stores.tandem.url}`];
  const { exit, output } = await runTandem(['compare', ...servers, `--from=${new Date(fromMs).toISOString()}`]);
  return { command: 'tandem compare plain=… tandem=…', code: exit.code, output };
}
