import type { Span } from '../../harness/data/samples.ts';
import { type Answer, judgeAnswer, type Leeway, type WrongAnswer } from '../../harness/judge/answers.ts';
import type { Outage } from './faults.ts';
import { type Question, QUESTIONS, textOf, WINDOW_MS } from './questions.ts';
import type { PairRun, Run } from './run.ts';
import { INTERVAL_MS } from './stage.ts';

/** The default of `dedup.seam_window`, which is the longest that a scrape may wait. */
export const LATE_MS = 120_000;
/** An extrapolation from other scrapes can be off by one interval of its window. */
export const TOLERANCE = INTERVAL_MS / WINDOW_MS;
/** A replica that is killed has not delivered the scrapes of about this time. */
const UNSENT_MS = 3 * INTERVAL_MS;

export interface Count {
  readonly asked: number;
  readonly wrong: number;
}

/** How one question fared in one pair. */
export interface Verdict {
  readonly topic: string;
  readonly live: Count;
  readonly afterwards: Count;
  /** The answers that were not judged, because the promise leaves them out. */
  readonly exempt: number;
  readonly findings: readonly string[];
}

export function verdictsOf(run: Run): readonly Verdict[] {
  return run.pairs.flatMap((pair) => QUESTIONS.map((question, at) => verdictOf(run, pair, question, at)));
}

function verdictOf(run: Run, pair: PairRun, question: Question, at: number): Verdict {
  const { live = [], afterwards = [], replicas = { a: [], b: [] } } = pair.asked[at] ?? {};
  const theirs = question.isOnlyOnB ? replicas.b : [...replicas.a, ...replicas.b];
  const outages = run.outages.replicas.filter(({ cluster }) => cluster === pair.cluster);
  const exemptions = exemptionsOf(outages, pair, question);
  const text = textOf(question, pair.cluster);
  const findings: string[] = [];
  const judge = (when: string, all: readonly Answer[], leewayAt: (atMs: number) => Leeway): Count => {
    const judged = all.filter(({ atMs }) => !exemptions.some(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs));
    const wrong = judged.flatMap((answer) => judgeAnswer(answer, theirs, leewayAt(answer.atMs)) ?? []);
    if (judged.length === 0) findings.push(`${text} was never judged ${when}`);
    findings.push(...describe(wrong, run.beganMs).map((line) => `${text}, ${when}, ${line}`));
    return { asked: judged.length, wrong: wrong.length };
  };
  const hasWindow = question.window !== undefined;
  const isTotal = question.window === 'total';
  const leeway = { intervalMs: INTERVAL_MS, ...(hasWindow ? { tolerance: TOLERANCE } : {}) };
  const counts = {
    live: judge('live', live, (atMs) => ({
      ...leeway,
      lateMs: LATE_MS + downMs(run.outages.tandem, atMs),
      mayBeEmpty: hasWindow,
      mayFallShort: isTotal,
    })),
    // If both replicas have a gap in the window, the store rightly counts more than either, as they did before.
    afterwards: judge('afterwards', afterwards, (atMs) => ({
      ...leeway,
      lateMs: isTotal && haveBothGaps(outages, atMs) ? 2 * WINDOW_MS : 0,
    })),
  };
  const hasData = theirs.some((answer) => 'vector' in answer && Object.keys(answer.vector).length > 0);
  if (!hasData) findings.push(`${text} never had a result on a replica`);
  const exempt = live.length + afterwards.length - counts.live.asked - counts.afterwards.asked;
  return { topic: question.topic, ...counts, exempt, findings };
}

function exemptionsOf(outages: readonly Outage[], pair: PairRun, question: Question): readonly Span[] {
  if (question.spelling === 'spans') {
    return respellingsOf(pair).map((atMs) => ({ fromMs: atMs - INTERVAL_MS, toMs: atMs + WINDOW_MS }));
  }
  if (question.differsByReplica) {
    return pair.elections.slice(1).map(({ atMs }) => {
      const cause = outages.findLast(({ fromMs }) => fromMs <= atMs);
      return { fromMs: (cause?.fromMs ?? atMs) - UNSENT_MS, toMs: atMs + WINDOW_MS };
    });
  }
  // The store may end a target that no running replica has.
  const ofB = outages.filter(({ replica }) => question.isOnlyOnB && replica === 'b');
  return ofB.map(({ fromMs, toMs }) => ({ fromMs, toMs: toMs + 2 * INTERVAL_MS }));
}

/** Returns the times at which a target in the store changed from one replica's spelling to the other's. */
function respellingsOf({ asked }: PairRun): readonly number[] {
  const seriesOf = (answer: Answer): string => ('vector' in answer ? Object.keys(answer.vector).toSorted().join() : '');
  return asked
    .filter((_, at) => QUESTIONS[at]?.spelling === 'shows')
    .flatMap(({ afterwards }) =>
      afterwards.filter((answer, at) => seriesOf(answer) !== seriesOf(afterwards[at - 1] ?? answer)),
    )
    .map(({ atMs }) => atMs);
}

/** Returns the length of the outages that can still delay an answer. */
function downMs(outages: readonly Span[], atMs: number): number {
  const recent = outages.filter(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs + LATE_MS);
  return recent.reduce((sum, { fromMs, toMs }) => sum + toMs - fromMs, 0);
}

function haveBothGaps(outages: readonly Outage[], atMs: number): boolean {
  const inWindow = outages.filter(({ fromMs, toMs }) => atMs >= fromMs && atMs <= toMs + INTERVAL_MS + WINDOW_MS);
  return new Set(inWindow.map(({ replica }) => replica)).size > 1;
}

/** Returns a line for each kind of wrong answer, with the seconds of the run at which it was given. */
function describe(wrong: readonly WrongAnswer[], beganMs: number): string[] {
  return Array.from(new Set(wrong.map(({ kind }) => kind)), (kind) => {
    const some = wrong.filter((each) => each.kind === kind);
    const stretches: { readonly from: number; to: number }[] = [];
    for (const { atMs } of some) {
      const second = Math.round((atMs - beganMs) / 1000);
      const last = stretches.at(-1);
      if (last !== undefined && second - last.to <= INTERVAL_MS / 1000) last.to = second;
      else stretches.push({ from: second, to: second });
    }
    const times = stretches.map(({ from, to }) => (from === to ? from : `${from}–${to}`)).join(', ');
    return `${kind} ${some.length} times, at ${times} s, first ${some[0]?.detail.slice(0, 400)}`;
  });
}
