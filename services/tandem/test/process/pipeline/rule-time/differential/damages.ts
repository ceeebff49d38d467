// Ways to damage a real run, each of which the judge has to find.
import type { Post } from '../pager.ts';
import type { DifferentialRun } from './play.ts';

interface Damage {
  readonly what: string;
  readonly seed: number;
  readonly apply: (run: DifferentialRun) => DifferentialRun;
  readonly violation: RegExp;
}

type Point = readonly [at: number, value: number];

/** In this run `east` fails over at 152 s. */
const FAILOVER_SEED = 3;
/** In this run `west` is cut off from 186 s to 218 s, and `edge` lags from 247 s on. */
const LAG_SEED = 7303;
/** In this run `east` dies at 192 s, just as one of its alerts fires. */
const SILENCE_SEED = 7486;
/** In this run `east` is renamed, and the rules of `east-2` begin at 165 s instead of 150 s. */
const NEW_CLUSTER_SEED = 102_048;

function inPages(change: (page: Post) => readonly Post[]): Damage['apply'] {
  return (run) => ({ ...run, pages: run.pages.flatMap(change) });
}

function withoutPages(cluster: string, from: number, until: number): Damage['apply'] {
  return inPages((page) => (page.cluster === cluster && page.at >= from && page.at < until ? [] : [page]));
}

function inSeries(name: string, change: (point: Point) => readonly Point[]): Damage['apply'] {
  return (run) => {
    const points = new Map([...(run.recorded.get(name) ?? [])].flatMap(change));
    return { ...run, recorded: new Map(run.recorded).set(name, points) };
  };
}

export const DAMAGES: readonly Damage[] = [
  {
    what: 'a lost page',
    seed: FAILOVER_SEED,
    apply: withoutPages('prod', 195, 300),
    violation: /^Each prod fires at 195 s only in Prometheus/u,
  },
  {
    what: 'a lost page of a cluster that fails over',
    seed: FAILOVER_SEED,
    apply: withoutPages('east', 195, 300),
    violation: /^Each east fires at 195 s only in Prometheus/u,
  },
  {
    what: 'a lost page of a cluster that lags',
    seed: LAG_SEED,
    apply: withoutPages('edge', 435, 540),
    violation: /^Each edge fires at 435 s only in Prometheus/u,
  },
  {
    what: 'a lost page of a cluster that was cut off',
    seed: LAG_SEED,
    apply: withoutPages('west', 195, 300),
    violation: /^Each west resolves at 255 s only in Prometheus/u,
  },
  {
    what: 'alerts that are held without a page about the silence',
    seed: SILENCE_SEED,
    apply: inPages((page) => (page.name === 'TandemClusterSilent' ? [] : [page])),
    violation: /^\w+ east .* only in Prometheus/u,
  },
  {
    what: 'a page about a silence that pauses while alerts are held',
    seed: SILENCE_SEED,
    apply: inPages((page) =>
      page.name === 'TandemClusterSilent' && page.cluster === 'east'
        ? [page, { ...page, at: 540, isFiring: false }, { ...page, at: 546 }]
        : [page],
    ),
    violation: /^\w+ east is held at 540 s/u,
  },
  {
    what: 'a healthy cluster that is called silent',
    seed: SILENCE_SEED,
    apply: inPages((page) => (page.name === 'TandemClusterSilent' ? [page, { ...page, cluster: 'prod' }] : [page])),
    violation: /^prod is called silent/u,
  },
  {
    what: 'pages that are all 16 s late',
    seed: FAILOVER_SEED,
    apply: inPages((page) => [{ ...page, at: page.at + 16 }]),
    violation: /^Each prod fires at \d+ s, and at 435 s in Prometheus/u,
  },
  {
    what: 'a doubled alert',
    seed: FAILOVER_SEED,
    apply: inPages((page) => [page, { ...page, cluster: 'copy' }]),
    violation: /^Always copy fires at \d+ s only in Tandem/u,
  },
  {
    what: 'a count that lacks a scrape',
    seed: LAG_SEED,
    apply: inSeries('fleet_count', ([at, value]) => [[at, at === 300 ? value - 1 : value]]),
    violation: /^fleet_count at 300 s/u,
  },
  {
    what: 'a lost evaluation near the end',
    seed: FAILOVER_SEED,
    apply: inSeries('own_sum prod', (point) => (point[0] === 450 ? [] : [point])),
    violation: /^own_sum prod at 450 s is lacking/u,
  },
  {
    what: "a new cluster's rules that begin two evaluations late",
    seed: NEW_CLUSTER_SEED,
    apply: inSeries('own_sum east-2', (point) => (point[0] === 165 ? [] : [point])),
    violation: /^own_sum east-2 at 165 s is lacking/u,
  },
  {
    what: 'a rule that stops while a cluster lags',
    seed: LAG_SEED,
    apply: inSeries('fleet_sum', (point) => (point[0] > 240 ? [] : [point])),
    violation: /^fleet_sum at 255 s is lacking/u,
  },
  {
    what: 'a series that is written twice',
    seed: FAILOVER_SEED,
    apply: inSeries('fleet_sum', ([at, value]) => [
      [at, value],
      [at + 1, value],
    ]),
    violation: /^fleet_sum has a second value/u,
  },
  {
    what: 'a series under a second name',
    seed: FAILOVER_SEED,
    apply: (run) => ({
      ...run,
      recorded: new Map(run.recorded).set('fleet_sum copy', new Map(run.recorded.get('fleet_sum'))),
    }),
    violation: /^fleet_sum copy at 300 s/u,
  },
  {
    what: 'a steady rate that is 5 % off',
    seed: LAG_SEED,
    apply: inSeries('fleet_count', ([at, value]) => [[at, 0.95 * value]]),
    violation: /^fleet_count at 300 s/u,
  },
];
