export { type AggregatingTarget, isEnd, planAggregates, planEnds } from './plan-aggregates.ts';
