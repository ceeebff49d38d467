import type { Finding } from '@tandem/api/common';

import { type Facts, listed, seriesOf } from './facts.ts';

type Labels = Readonly<Record<string, string>>;

/** Names the rules, alerts and aggregated metrics that have given way to the memory budget, and tells of deaths in spite of it. */
export function memoryFindings({ instances }: Facts): readonly Finding[] {
  const all = seriesOf(instances, 'tandem_memory_over_budget').map(({ labels }) => labels);
  const byCause = Map.groupBy(all, ({ kind, tenant, label }) => JSON.stringify([kind, tenant, label]));
  const hasDied = seriesOf(instances, 'tandem_memory_budget_halvings').some(({ value }) => value > 0);
  return [...Array.from(byCause.values(), overBudgetFinding), ...(hasDied ? [RAN_OUT] : [])];
}

const RAN_OUT: Finding = {
  health: 'warning',
  problem: 'A process or one of its threads has run out of memory, and now runs with a smaller memory budget.',
  remedy: 'The budget doubles again after an hour. If this happens again, give Tandem more memory.',
  link: '#/system',
};

type Effect = Pick<Finding, 'health' | 'link'> & { readonly text: string };

const SENT_RAW: Effect = { text: 'these metrics are sent raw', health: 'warning', link: '#/system' };
const EFFECTS: Readonly<Record<string, Effect>> = {
  rule: { text: 'these rules fail', health: 'failing', link: '#/rules' },
  alert: { text: 'new alerts of these names are dropped', health: 'failing', link: '#/alerts' },
};

function overBudgetFinding(all: readonly Labels[]): Finding {
  const list = (name: string): string => listed(all.map((labels) => labels[name] ?? '').filter((text) => text !== ''));
  const places = ['cluster', 'tenant'].filter((name) => list(name) !== '').map((name) => `${name} ${list(name)}`);
  const place = places.length === 0 ? '' : ` in ${places.join(' of ')}`;
  const cause = list('label') === '' ? 'There are too many series' : `The label ${list('label')} has too many values`;
  const { text: effect, ...shown } = EFFECTS[list('kind')] ?? SENT_RAW;
  return {
    ...shown,
    isLimited: true,
    problem: `${cause}${place} for the memory budget, so ${effect}: ${list('name')}.`,
    remedy:
      'Drop the label or the series at the sender, or give Tandem more memory. They return by themselves once they fit.',
  };
}
