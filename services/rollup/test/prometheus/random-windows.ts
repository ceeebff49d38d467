import { type Group, type Rule, STRICT, toLabels, type Tolerance } from '@tandem/rules/test/prometheus/recording';
import type { TestSeries } from '@tandem/rules/test/prometheus/series';
import type { Random } from '@tandem/testing';

import { MINUTE } from '../pipeline.ts';
import { alternating, counter, gauge, histogram, scrape, type Values } from './random-series.ts';

/** These add up or pick values, so a rounding error in their input stays that small. */
const STABLE_FUNCTIONS = 'sum avg min max count first last present absent quantile'
  .split(' ')
  .map((of) => `${of}_over_time`);
const FUNCTIONS = [
  ...STABLE_FUNCTIONS,
  ...'rate increase delta irate idelta changes resets stddev_over_time stdvar_over_time'.split(' '),
  'deriv',
  'predict_linear',
];

/** Prometheus subtracts sums of products for these, and loses digits. See libs/promql/README.md. */
const TOLERANCES: Readonly<Record<string, Tolerance>> = {
  deriv: { limit: 1e-12, floor: 1 },
  predict_linear: { limit: 1e-9, floor: 1000 },
};

const METRICS: Readonly<Record<string, (random: Random) => Values>> = {
  requests_total: (random) => counter(random),
  seconds_total: (random) => counter(random, 0.1),
  temperature: (random) => gauge(random, random.pick([[], [NaN]])),
  extreme: (random) => gauge(random, random.pick([[Infinity], [Infinity, -Infinity, NaN], [0, -0]])),
  latency: (random) => histogram(random),
  migrated: (random) => alternating(random, [counter(random), histogram(random), histogram(random, [1, 2, 5])]),
};
const INSTANCES = 6;

/** Recorded series that the random rules read. Their values are exact. */
export const RECORDED: Group = {
  name: 'recorded',
  intervalMs: 4 * MINUTE,
  rules: [
    { record: 'job:requests', expr: 'sum by (job) (requests_total)' },
    { record: 'job:temperature', expr: 'max by (job) (temperature) > 495' },
  ],
};

export function randomSeries(random: Random, endMs: number): readonly TestSeries[] {
  return Object.entries(METRICS).flatMap(([metric, valuesOf]) =>
    Array.from({ length: INSTANCES }, (_, index) => ({
      labels: toLabels({ __name__: metric, job: `j${index % 3}`, instance: `${metric}-${index}` }),
      samples: scrape(random, valuesOf(random), endMs),
    })),
  );
}

export interface RandomRule extends Rule {
  readonly tolerance: Tolerance;
}

/** Generates rules with long windows and subqueries. They read only the samples and {@link RECORDED}. */
export class RandomWindows {
  readonly #random: Random;
  /** Rules share a few ranges and offsets, because each pair reads the parts again. */
  readonly #windows: readonly { readonly range: string; readonly offset: string }[];
  #steps: readonly string[] = [];

  constructor(random: Random) {
    this.#random = random;
    const duration = (leastMinutes: number, mostMinutes: number): string => {
      const unitS = random.pick([1, 60, 1800]);
      return `${Math.ceil((random.between(leastMinutes * 60, mostMinutes * 60) + 1) / unitS) * unitS}s`;
    };
    this.#windows = [
      ...[120, 300, 480, 660].map((most) => ({ range: duration(most / 2, most), offset: '' })),
      ...[20, 200].map((most) => ({ range: duration(270, 500), offset: ` offset ${duration(0, most)}` })),
      { range: duration(60, 120), offset: ` offset ${duration(30, 200)}` },
      { range: duration(5, 50), offset: ` offset ${duration(60, 200)}` },
      { range: duration(10, 30), offset: '' },
    ];
  }

  /** The subqueries of a group share two steps, because it ticks at each of them. */
  group(name: string, rules: number, withDefaultStep: boolean): Group<RandomRule> {
    const random = this.#random;
    this.#steps = [
      ...random.shuffled(['7m', '10m', '15m', '750s', '30m', '1h']).slice(0, 2),
      ...(withDefaultStep ? [''] : []),
    ];
    return {
      name,
      intervalMs: random.pick([30, 44, 60, 71]) * MINUTE,
      rules: Array.from({ length: rules }, (_, index) => this.#rule(`${name}:${index}`)),
    };
  }

  #rule(record: string): RandomRule {
    const random = this.#random;
    const name = random.pick(FUNCTIONS);
    const kind = random.next();
    if (kind < 0.02) return { record, expr: this.#number(), tolerance: STRICT };
    if (kind < 0.06) return { record, expr: this.#earlier(), tolerance: STRICT };
    const call = kind < 0.65 ? this.#overRange(name) : this.#overSubquery(name, 2);
    const outer = ['count by (job)', 'max by (job)', 'min', ...(STABLE_FUNCTIONS.includes(name) ? ['sum'] : [])];
    const expr = random.chance(0.3) ? `${random.pick(outer)} (${call})` : call;
    return { record, expr, tolerance: TOLERANCES[name] ?? STRICT };
  }

  #number(): string {
    return this.#random.pick([
      '0.999',
      '-1e3',
      '1 - 0.995',
      '2 ^ 0.5',
      'NaN',
      '-Inf',
      '0x1f',
      '4w',
      'time()',
      '1 < bool 2',
    ]);
  }

  #earlier(): string {
    const { range } = this.#random.pick(this.#windows);
    return `${this.#random.pick(['', 'timestamp', 'sum by (job) '])}(${this.#selector()} offset ${range})`;
  }

  #selector(): string {
    const random = this.#random;
    const job = `job="j${random.between(0, 2)}"`;
    if (random.chance(0.08)) return `{__name__=~"requests_total|temp.*", ${job}}`;
    return `${random.pick([...Object.keys(METRICS), ...RECORDED.rules.map(({ record }) => record)])}{${job}}`;
  }

  #overRange(name: string): string {
    const { range, offset } = this.#random.pick(this.#windows);
    return this.#call(name, `${this.#selector()}[${range}]${offset}`);
  }

  #overSubquery(name: string, depth: number): string {
    const random = this.#random;
    const { range, offset } = random.pick(this.#windows);
    const step = random.pick(this.#steps);
    return this.#call(name, `(${this.#body(STABLE_FUNCTIONS.includes(name), depth)})[${range}:${step}]${offset}`);
  }

  /** A body has no result without samples, because Prometheus would compute its steps before the first evaluation. */
  #body(mayRound: boolean, depth: number): string {
    const random = this.#random;
    const exact = ['max_over_time', 'min_over_time', 'count_over_time', 'last_over_time', 'changes', 'resets'];
    const name = random.pick(mayRound ? [...exact, 'rate', 'increase', 'avg_over_time'] : exact);
    return random.pick([
      () => this.#selector(),
      () => `${this.#selector()} offset 90s`,
      () => `${this.#selector()} > 499`,
      () => `${random.pick(['max', 'count', 'min by (job)'])} (${this.#selector()})`,
      () => `${name}(${this.#selector()}[10m])`,
      () => this.#overRange(name),
      () => (depth > 1 ? this.#overSubquery(name, depth - 1) : this.#selector()),
    ])();
  }

  #call(name: string, range: string): string {
    const parameter = (...values: readonly number[]): string =>
      this.#random.pick([...values.map(String), `scalar(vector(${values.at(-1)}))`]);
    if (name === 'quantile_over_time') return `${name}(${parameter(0, 0.5, 0.99)}, ${range})`;
    return name === 'predict_linear' ? `${name}(${range}, ${parameter(60, 3600)})` : `${name}(${range})`;
  }
}
