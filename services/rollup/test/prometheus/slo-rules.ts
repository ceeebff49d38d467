// The recording rules that common tools generate for an objective over 30 days, in their shapes and intervals.
import type { Group, Rule } from '@tandem/rules/test/prometheus/recording';

import { MINUTE } from '../pipeline.ts';

export interface SloRule extends Rule {
  /** For a rule that reads a later one: the query that gives its result once both have recorded everything. */
  readonly afterwards?: string;
}

const ALL = 'orders_total{job="shop"}';
const FAILED = 'orders_total{code=~"5..",job="shop"}';

function sloth(): readonly Group<SloRule>[] {
  const labels = { sloth_id: 'shop-orders', sloth_service: 'shop', sloth_slo: 'orders' };
  const own = '{sloth_id="shop-orders", sloth_service="shop", sloth_slo="orders"}';
  const ratios = ['5m', '30m', '1h', '2h', '6h', '1d', '3d'].map((window) => ({
    record: `slo:sli_error:ratio_rate${window}`,
    expr: `(sum(rate(${FAILED}[${window}]))) / (sum(rate(${ALL}[${window}])))`,
    labels: { ...labels, sloth_window: window },
  }));
  const month = `slo:sli_error:ratio_rate5m${own}[30d]`;
  const period = {
    record: 'slo:sli_error:ratio_rate30d',
    expr: `sum_over_time(${month}) / ignoring (sloth_window) count_over_time(${month})`,
    labels: { ...labels, sloth_window: '30d' },
  };
  const perBudget = `/ on(sloth_id, sloth_slo, sloth_service) group_left slo:error_budget:ratio${own}`;
  const meta = Object.entries({
    'slo:objective:ratio': 'vector(0.98)',
    'slo:error_budget:ratio': 'vector(1-0.98)',
    'slo:time_period:days': 'vector(30)',
    'slo:current_burn_rate:ratio': `slo:sli_error:ratio_rate5m${own} ${perBudget}`,
    'slo:period_burn_rate:ratio': `slo:sli_error:ratio_rate30d${own} ${perBudget}`,
    'slo:period_error_budget_remaining:ratio': `1 - slo:period_burn_rate:ratio${own}`,
    sloth_slo_info: 'vector(1)',
  }).map(([record, expr]) => ({ record, expr, labels }));
  return [
    { name: 'sloth-slo-sli-recordings-shop-orders', intervalMs: MINUTE, rules: [...ratios, period] },
    { name: 'sloth-slo-meta-recordings-shop-orders', intervalMs: MINUTE, rules: meta },
  ];
}

function pyrra(): readonly Group<SloRule>[] {
  const labels = { job: 'shop', slo: 'orders' };
  const increase = { record: 'orders:increase30d', expr: `sum by (code) (increase(${ALL}[30d]))`, labels };
  const burnRates = ['5m', '32m', '1h4m', '2h9m', '6h26m', '1d1h43m', '4d6h51m'].map((window) => ({
    record: `orders:burnrate${window}`,
    expr: `sum(rate(${FAILED}[${window}])) / sum(rate(${ALL}[${window}]))`,
    labels,
  }));
  const increased = (matcher: string): string => `orders:increase30d{${matcher}job="shop",slo="orders"}`;
  const generic = Object.entries({
    pyrra_objective: '0.98',
    pyrra_window: '2592000',
    pyrra_availability: `1 - sum(${increased('code=~"5..",')} or vector(0)) / sum(${increased('')})`,
    pyrra_requests_total: `sum(${ALL})`,
    pyrra_errors_total: `sum(${FAILED} or vector(0))`,
  }).map(([record, expr]) => ({ record, expr, labels: { slo: 'orders' } }));
  return [
    { name: 'orders-increase', intervalMs: 2.5 * MINUTE, rules: [increase] },
    { name: 'orders', intervalMs: MINUTE / 2, rules: burnRates },
    { name: 'orders-generic', intervalMs: MINUTE / 2, rules: generic },
  ];
}

/** As in kube-prometheus, the month is an average of hourly increases, which later rules of the group record. */
function kubePrometheus(): readonly Group<SloRule>[] {
  const month = {
    record: 'code:orders:increase30d',
    expr: 'avg_over_time(code:orders:increase1h[30d]) * 24 * 30',
    afterwards: 'avg_over_time(code:orders:increase1h[29d23h59m59s999ms] offset 1ms) * 24 * 30',
  };
  const availability = {
    record: 'orders:availability30d',
    expr: '1 - sum(code:orders:increase30d{code=~"5.."} or vector(0)) / sum(code:orders:increase30d)',
    labels: { verb: 'all' },
  };
  const hours = ['2..', '5..'].map((codes) => ({
    record: 'code:orders:increase1h',
    expr: `sum by (code) (increase(orders_total{job="shop",code=~"${codes}"}[1h]))`,
  }));
  return [{ name: 'orders-availability.rules', intervalMs: 3 * MINUTE, rules: [month, availability, ...hours] }];
}

export const SLO_RULES = { Sloth: sloth(), Pyrra: pyrra(), 'kube-prometheus': kubePrometheus() };
