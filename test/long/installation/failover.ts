// After the elected replica is killed, live queries must still find a recent sample and a rate. The limits are in
// seconds, which a busy machine would exceed, so only the long run checks them.
import { Excuses } from '@tandem/testing';

import { queryFor } from '../../chaos/installation/ask.ts';
import { ELECTED_KILLED } from '../../chaos/installation/events.ts';
import { type Finding, samplesAround, seriesBehind, stretchesOf } from '../../chaos/installation/judge.ts';
import { isPair, UPGRADE, type Way } from '../../chaos/installation/plan.ts';
import { APP_CLOCK, appRate } from '../../chaos/installation/questions.ts';
import type { Run } from '../../chaos/installation/run.ts';
import { APP_INSTANCES } from '../../chaos/installation/shapes.ts';
import { World } from '../../chaos/installation/world.ts';
import type { Answer, Answers } from '../../harness/judge/answers.ts';

export const MAX_AGE_SECONDS = 35;
/** An interval and the failover timeout, and a batch deadline on either side. */
const MAX_MIXED_AGE_SECONDS = 55;

/** The worst that one store showed of one pair's applications. */
export interface Worst {
  readonly ageSeconds: number;
  readonly emptyRates: number;
  /** The true rate is 1. */
  readonly lowestRate: number;
}

export interface Failover {
  readonly pairs: readonly ({ readonly cluster: string } & Readonly<Record<Way, Worst>>)[];
  readonly findings: readonly Finding[];
  readonly excuses: Excuses;
}

export function judgeFailover(run: Run): Failover {
  const { plan, originMs } = run;
  const world = new World(plan, originMs);
  const kill = run.events.find(({ name }) => name === ELECTED_KILLED);
  if (kill === undefined) throw new Error('cannot judge the failover: no replica was killed');
  const findings: Finding[] = [];
  const excuses = new Excuses();
  const pairs = plan.clusters.filter(isPair).map(({ name: cluster }) => {
    const during = (query: string): Answers[] =>
      (run.asked.find((each) => each.query === query && each.cluster === cluster)?.live ?? []).filter(
        ({ atMs }) => atMs >= kill.fromMs && atMs <= kill.toMs + plan.intervalMs,
      );
    const check = (query: string, what: string, isWrong: (answers: Answers) => boolean): void => {
      if (during(query).length === 0)
        findings.push({ text: `${queryFor(query, [cluster])} was never asked during the failover`, samples: [] });
      const wrong = during(query).filter(isWrong);
      if (wrong[0] === undefined) return;
      findings.push({
        text: `${queryFor(query, [cluster])}, live, ${what} at ${stretchesOf(wrong, originMs)} s`,
        samples: samplesAround(run, wrong[0].atMs, seriesBehind(run, query, cluster, '')),
      });
    };
    const rate = appRate(plan.windowMs);
    const ageOf = (answers: Answers, way: Way): number => world.clock(answers.atMs) - lowestOf(answers[way]);
    // Prometheus 2 and 3 spell `le` differently, so dedup uses the standby's histograms only once it has elected it.
    // `rate` needs two samples, and a minute has only one if the newest is over 45 s old. For that pair, the judge
    // accepts an empty rate while the plain way's is empty too, and for the slack of Tandem's longer path after that. It
    // also lets Tandem's newest sample get as old as the plain way's gets in the same failover.
    const isMixed = cluster === UPGRADE.name;
    const limit = isMixed ? MAX_MIXED_AGE_SECONDS : MAX_AGE_SECONDS;
    const plainAge = isMixed ? Math.max(...during(APP_CLOCK).map((answers) => ageOf(answers, 'plain'))) : 0;
    check(APP_CLOCK, `is over ${limit} s old`, (answers) => ageOf(answers, 'tandem') > Math.max(limit, plainAge));
    const wasEmptyInPlain = ({ atMs }: Answers): boolean =>
      during(rate).some((other) => other.atMs <= atMs && other.atMs >= atMs - plan.slackMs && isEmpty(other.plain));
    check(rate, 'is empty', (answers) => isEmpty(answers.tandem) && !(isMixed && wasEmptyInPlain(answers)));
    const emptyInBoth = during(rate).filter((answers) => isEmpty(answers.tandem) && wasEmptyInPlain(answers));
    if (isMixed) excuses.add('a rate of the mixed pair that is empty in both stores', emptyInBoth.length);
    const worstOf = (way: Way): Worst => {
      const rates = during(rate).map((answers) => lowestOf(answers[way]));
      return {
        ageSeconds: Math.max(...during(APP_CLOCK).map((answers) => ageOf(answers, way))),
        emptyRates: rates.filter((each) => each === -Infinity).length,
        lowestRate: Math.max(0, Math.min(...rates)),
      };
    };
    return { cluster, tandem: worstOf('tandem'), plain: worstOf('plain') };
  });
  return { pairs, findings, excuses };
}

function isEmpty(answer: Answer): boolean {
  return lowestOf(answer) === -Infinity;
}

/** Returns minus infinity if an instance is missing. */
function lowestOf(answer: Answer): number {
  if (typeof answer === 'string') return -Infinity;
  return Math.min(...APP_INSTANCES.map((instance) => answer[instance] ?? -Infinity));
}
