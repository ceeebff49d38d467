// Which results of a rule may exist only because samples are lost (rollup's SPEC.md, "Lost samples").
import { childrenOf, type Expression, type Selector } from '@tandem/promql/syntax';

import { type Certainty, certaintyOf, EXACT, type Selected, weakest } from './certainty.ts';
import { type LostTime, RETURN_MS, wholeAfter } from './losses.ts';
import { collectSelectors } from './rule.ts';
import type { RuleReads } from './rule-reads.ts';

/** On a part of their window, these give a value that leans neither way. */
const ESTIMATES =
  /^(?:(?:avg|quantile|stddev|stdvar)_over_time|histogram_(?:quantile|fraction|avg)|deriv|predict_linear)$/u;
/** These need only the two ends of their window. */
const BRIDGING = /^(?:rate|increase|delta)$/u;

/**
 * Judges the results of rules at one evaluation. If the samples before 12:00 are lost, `increase(x[1h]) > 0` is sure at
 * 12:10, and `increase(x[1h]) == 0` only at 13:00. A ratio or an average of the remaining samples is taken for the true
 * one, because a page for a high share of errors must not wait an hour.
 */
export class SureDespiteLoss {
  readonly #lost: LostTime;
  readonly #timeMs: number;
  readonly #known = new Map<RuleReads, Certainty>();

  constructor(lost: LostTime, timeMs: number) {
    this.#lost = lost;
    this.#timeMs = timeMs;
  }

  /** Returns the evaluation from which the loss causes no result of a part of a rule, Unix ms. */
  readonly sureFrom = (rule: RuleReads, expression: Expression): number => this.#of(rule, expression).sureMs;

  #of(rule: RuleReads, expression: Expression): Certainty {
    const haveSeriesReturned = this.#timeMs >= this.#lost.toMs + RETURN_MS;
    const trusted = new Set(haveSeriesReturned ? this.#trustedIn(rule, expression) : []);
    return certaintyOf(expression, (selector): Selected => {
      if (trusted.has(selector)) return { wholeMs: -Infinity, samples: EXACT };
      const sources = (rule.selectors.get(selector)?.sources ?? []).map((source) => this.#ofRule(source));
      const { rangeMs = 0, offsetMs = 0 } = selector;
      return { wholeMs: this.#wholeMs(rule, selector), samples: weakest(sources, rangeMs + offsetMs) };
    });
  }

  #ofRule(rule: RuleReads): Certainty {
    const known = this.#known.get(rule);
    if (known !== undefined) return known;
    // A cycle of rules ends here.
    this.#known.set(rule, EXACT);
    const certainty = this.#of(rule, rule.expression);
    this.#known.set(rule, certainty);
    return certainty;
  }

  #wholeMs(rule: RuleReads, selector: Selector): number {
    const reads = rule.selectors.get(selector);
    return reads === undefined ? -Infinity : wholeAfter(this.#lost, selector, reads);
  }

  /** Lists the selectors whose remaining samples are good enough. */
  #trustedIn(rule: RuleReads, expression: Expression): readonly Selector[] {
    if (this.#isTrusted(rule, expression)) return collectSelectors(expression);
    return childrenOf(expression).flatMap((child) => this.#trustedIn(rule, child));
  }

  #isTrusted(rule: RuleReads, expression: Expression): boolean {
    if (expression.kind === 'binary' && expression.operator === '/') {
      const wholeMsOf = (side: Expression): number =>
        Math.max(...collectSelectors(side).map((selector) => this.#wholeMs(rule, selector)));
      return wholeMsOf(expression.left) === wholeMsOf(expression.right);
    }
    if (expression.kind !== 'call') return false;
    const spansLoss = ({ rangeMs = 0, offsetMs = 0 }: Selector): boolean =>
      offsetMs === 0 && this.#timeMs - rangeMs + RETURN_MS <= this.#lost.fromMs;
    return (
      ESTIMATES.test(expression.name) ||
      (BRIDGING.test(expression.name) && collectSelectors(expression).every(spansLoss))
    );
  }
}
