const words = (text: string): readonly string[] => text.split(' ');

const METRICS = words('requests_total errors_total temperature requests_total temperature sent_bytes latency');
const RANGE_FUNCTIONS = words(
  'rate increase irate delta idelta sum_over_time avg_over_time min_over_time max_over_time count_over_time ' +
    'first_over_time last_over_time present_over_time absent_over_time changes resets',
);
const EXACT_FUNCTIONS = words('abs ceil floor round sgn sqrt sort sort_desc timestamp deg rad absent');
const DATE_FUNCTIONS = words('minute hour day_of_week day_of_month day_of_year days_in_month month year');
const ROUNDING_FUNCTIONS = words('exp ln log2 log10 sin cos tan asin acos atan sinh cosh tanh asinh acosh atanh');
const HISTOGRAM_FUNCTIONS = words('histogram_count histogram_sum histogram_avg histogram_stddev histogram_stdvar');
const AGGREGATIONS = words('sum avg min max count group');
const ARITHMETIC = words('+ - * / %');
const COMPARISONS = words('== != > < >= <=');
const LABELS = words('job instance nothing');

/** Generates instant vector expressions deterministically from random numbers. */
export class RandomExpression {
  readonly #random: () => number;
  /** A matcher that is added to every selector. */
  readonly #matcher: string;

  constructor(random: () => number, matcher: string) {
    this.#random = random;
    this.#matcher = matcher;
  }

  /**
   * Generates the expression of a rule. Functions whose last digit or order of results differs between programs are
   * only used here, because a comparison or a remainder above them would magnify that.
   */
  rule(): string {
    if (this.#random() < 0.6) return this.#vector(3);
    const below = (): string => this.#vector(1);
    const buckets = (): string =>
      this.#oneOf([this.#histograms(), `sum by (le, job) (rate(${this.#range('latency_bucket')}))`]);
    const ofSmall = (): string => `${this.#oneOf(ROUNDING_FUNCTIONS)}(${this.#leaf('temperature')} % 1.5)`;
    return this.#oneOf([
      ofSmall,
      ofSmall,
      ofSmall,
      () => `(${below()}) ${this.#oneOf(['^', 'atan2'])} ${this.#oneOf(['2', '-1', '0.5', `(${below()})`])}`,
      () => `${this.#oneOf(['stddev', 'stdvar'])} ${this.#grouping()} (${this.#selector('temperature')})`,
      () => `${this.#oneOf(['stddev_over_time', 'stdvar_over_time', 'deriv'])}(${this.#range()})`,
      () => `predict_linear(${this.#range()}, 600 * ${this.#share()})`,
      () => `count_values ${this.#grouping()} ("${this.#oneOf(LABELS)}", ${this.#selector()})`,
      () => `${this.#oneOf(HISTOGRAM_FUNCTIONS)}(${this.#histograms()})`,
      () => `histogram_quantile(${this.#share()}, ${buckets()})`,
      () => `histogram_fraction(${this.#limit()}, ${this.#oneOf(['0.7', '3', 'Inf'])}, ${buckets()})`,
      () => `(${this.#histograms()}) ${this.#oneOf(['</', '>/'])} ${this.#limit()}`,
    ])();
  }

  /** Generates an expression of at most this depth. */
  #vector(depth: number): string {
    if (depth <= 0) return this.#leaf();
    const below = (): string => this.#vector(depth - 1 - Math.floor(this.#random() * 2));
    const aggregation = (): string => `${this.#oneOf(AGGREGATIONS)} ${this.#grouping()} (${below()})`;
    const call = (): string => `${this.#oneOf(EXACT_FUNCTIONS)}(${below()})`;
    return this.#oneOf([
      () => this.#leaf(),
      aggregation,
      aggregation,
      call,
      call,
      () => `${this.#oneOf(DATE_FUNCTIONS)}(${this.#oneOf(['', `(${below()}) * 1e6`])})`,
      () => `${this.#oneOf(['clamp_min', 'clamp_max', 'round'])}(${below()}, ${this.#number()})`,
      () => `clamp(${below()}, ${this.#number()}, ${this.#number()})`,
      () => `(${below()}) ${this.#operator()} ${this.#number()}`,
      () => `${this.#number()} ${this.#operator()} (${below()})`,
      () => `(${below()}) ${this.#operator()} ${this.#matching()} (${below()})`,
      () =>
        `(${below()}) ${this.#operator()} ${this.#matching() || 'ignoring ()'} ${this.#oneOf(['group_left', 'group_right'])} () (${below()})`,
      () => `(${below()}) ${this.#oneOf(['and', 'or', 'unless'])} ${this.#matching()} (${below()})`,
      () => `-(${below()})`,
      () => `label_replace(${below()}, "${this.#oneOf(LABELS)}", "$1", "${this.#oneOf(LABELS)}", "(.).*")`,
      () => `label_join(${below()}, "${this.#oneOf(LABELS)}", "/", "instance", "${this.#oneOf(LABELS)}")`,
      () => `(${below()}) + scalar(${below()})`,
      () => `(${below()}) or vector(${this.#number()})`,
      () => `quantile ${this.#grouping()} (${this.#share()}, ${below()})`,
      // Prometheus breaks ties by the order of its storage, so only the values are compared.
      () => `sum(${this.#oneOf(['topk', 'bottomk'])} ${this.#grouping()} (3 * ${this.#share()}, ${below()}))`,
    ])();
  }

  #leaf(metric?: string): string {
    const kind = this.#random();
    if (kind < 0.4) return `${this.#selector(metric)}${this.#offset()}`;
    if (kind < 0.44) return `quantile_over_time(${this.#share()}, ${this.#range(metric)})`;
    return `${this.#oneOf(RANGE_FUNCTIONS)}(${this.#range(metric)})`;
  }

  #histograms(): string {
    const each = this.#oneOf([this.#selector('latency'), `rate(${this.#range('latency')})`]);
    return this.#oneOf([each, `${this.#oneOf(['sum', 'avg'])} ${this.#grouping()} (${each})`]);
  }

  #selector(metric = this.#oneOf(METRICS)): string {
    return `${metric}{${this.#matcher}${this.#oneOf(['', '', ', job="api"', ', instance=~".*-[01]"'])}}`;
  }

  #range(metric?: string): string {
    return `${this.#selector(metric)}[${this.#oneOf(['1m', '2m', '5m', '75s', '2m * 2 - 10'])}]${this.#offset()}`;
  }

  #offset(): string {
    return this.#oneOf(['', '', '', ' offset 1m', ' offset 90s', ' offset min_of(1h, 3m / 4)']);
  }

  #grouping(): string {
    return this.#oneOf([
      '',
      'by (job)',
      'by (job, instance)',
      'without (instance)',
      'without (job)',
      'by (nothing)',
      'by (__name__, __type__)',
    ]);
  }

  #matching(): string {
    return this.#oneOf(['', 'on (job)', 'on (job, instance)', 'ignoring (instance)', 'on ()', 'ignoring (nothing)']);
  }

  #operator(): string {
    if (this.#random() < 0.5) return this.#oneOf(ARITHMETIC);
    return `${this.#oneOf(COMPARISONS)}${this.#oneOf(['', ' bool'])}`;
  }

  #number(): string {
    return this.#oneOf(['0', '1', '2.', '-3', '10.5', '- -100', 'Inf', 'time()', 'pi()']);
  }

  /** Generates a number from 0 to 1, which may depend on series. */
  #share(): string {
    return this.#oneOf(['0', '0.5', '0.9', '1', 'scalar(vector(0.75))', `scalar(count(${this.#selector()})) / 8`]);
  }

  /** Generates a value on, between or beyond the bounds of the histograms' buckets. */
  #limit(): string {
    return this.#oneOf(['-Inf', '-1.2', '-0.1', '0', '0.1', '0.8', '1', '1.3', '5', 'Inf']);
  }

  #oneOf<T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#random() * choices.length)];
    if (choice === undefined) throw new Error('there is no choice');
    return choice;
  }
}
