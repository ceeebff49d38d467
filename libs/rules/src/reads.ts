// What rules read and record, and what their results are worth if some of that is missing.

export {
  isLong,
  readsPast,
  type RuleReads,
  shortKeyOf,
  textsOfMatchers,
  type Window,
  windowsOf,
} from './plan/rule-reads.ts';
export { collectSelectors, isSubqueryMetric, mayRecord, metricsOf, recordElements } from './plan/rule.ts';
export { rulesReadBy } from './plan/rules-read.ts';
export { hideName } from './plan/subqueries.ts';
export { ALERT_NAME, ALERTS, ALERTS_FOR_STATE } from './plan/alerting.ts';
export { type Certainty, certaintyOf, EXACT, exactFrom, type Selected, weakest } from './plan/certainty.ts';
export { type Lack, lackOf, type LostTime, RETURN_MS, spanning } from './plan/losses.ts';
