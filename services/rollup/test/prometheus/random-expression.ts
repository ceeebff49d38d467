const METRICS = ['requests_total', 'errors_total', 'temperature'];
const RANGE_FUNCTIONS = (
  'rate increase irate delta idelta sum_over_time avg_over_time min_over_time max_over_time count_over_time ' +
  'last_over_time present_over_time changes resets'
).split(' ');
const MATH_FUNCTIONS = 'abs ceil floor sgn sqrt sort timestamp'.split(' ');
const AGGREGATIONS = 'sum avg min max count group'.split(' ');
const ARITHMETIC = ['+', '-', '*', '/', '%'];
const COMPARISONS = ['==', '!=', '>', '<', '>=', '<='];
const LABELS = ['job', 'instance', 'nothing'];

/** Generates instant vector expressions deterministically from random numbers. */
export class RandomExpression {
  readonly #random: () => number;
  /** A matcher that is added to every selector. */
  readonly #matcher: string;

  constructor(random: () => number, matcher: string) {
    this.#random = random;
    this.#matcher = matcher;
  }

  /** Generates an expression of at most this depth. */
  vector(depth: number): string {
    if (depth <= 0) return this.#leaf();
    const below = (): string => this.vector(depth - 1 - Math.floor(this.#random() * 2));
    return this.#oneOf([
      () => this.#leaf(),
      () => `${this.#oneOf(AGGREGATIONS)} ${this.#grouping()} (${below()})`,
      () => `${this.#oneOf(AGGREGATIONS)} ${this.#grouping()} (${below()})`,
      () => `${this.#oneOf(MATH_FUNCTIONS)}(${below()})`,
      () => `(${below()}) ${this.#operator()} ${this.#number()}`,
      () => `${this.#number()} ${this.#operator()} (${below()})`,
      () => `(${below()}) ${this.#operator()} ${this.#matching()} (${below()})`,
      () =>
        `(${below()}) ${this.#operator()} ${this.#matching()} ${this.#oneOf(['group_left', 'group_right'])} () (${below()})`,
      () => `(${below()}) ${this.#oneOf(['and', 'or', 'unless'])} ${this.#matching()} (${below()})`,
      () => `-(${below()})`,
      () => `label_replace(${below()}, "${this.#oneOf(LABELS)}", "$1", "${this.#oneOf(LABELS)}", "(.).*")`,
      () => `absent(${below()})`,
      () => `(${below()}) + scalar(${below()})`,
    ])();
  }

  #leaf(): string {
    const job = this.#oneOf(['', '', ', job="api"', ', instance=~".*-[01]"']);
    const selector = `${this.#oneOf(METRICS)}{${this.#matcher}${job}}`;
    const offset = this.#oneOf(['', '', ' offset 1m', ' offset 90s']);
    if (this.#random() < 0.4) return `${selector}${offset}`;
    return `${this.#oneOf(RANGE_FUNCTIONS)}(${selector}[${this.#oneOf(['1m', '2m', '5m', '75s'])}]${offset})`;
  }

  #grouping(): string {
    return this.#oneOf(['', 'by (job)', 'by (job, instance)', 'without (instance)', 'without (job)', 'by (nothing)']);
  }

  #matching(): string {
    return this.#oneOf(['', 'on (job)', 'on (job, instance)', 'ignoring (instance)', 'on ()', 'ignoring (nothing)']);
  }

  #operator(): string {
    if (this.#random() < 0.6) return this.#oneOf(ARITHMETIC);
    return `${this.#oneOf(COMPARISONS)}${this.#oneOf(['', ' bool'])}`;
  }

  #number(): string {
    return this.#oneOf(['0', '1', '2', '-3', '10.5', '100', 'Inf', 'time()']);
  }

  #oneOf<T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#random() * choices.length)];
    if (choice === undefined) throw new Error('there is no choice');
    return choice;
  }
}
