// Pairs with the labels of the Prometheus Operator, whose names are not the value of any one label.
import { describe, expect, test } from '@jest/globals';

import { type Agent, Agents, type Labels, SCRAPE_INTERVAL, scraped } from './agents.ts';
import { Pager } from './pager.ts';
import { Stage } from './stage.ts';

const DIES_AT = 100;
/** This is after the last samples have left the lookback. */
const ENDS_AT = 480;
const interval = `${SCRAPE_INTERVAL}s`;

function pair(own: Labels, diesAt = Infinity): Agent {
  const labels = { prometheus: 'monitoring/k8s', prometheus_replica: 'prometheus-k8s-0', job: 'j', instance: 'i' };
  return { scrape: (at) => (at > diesAt ? [] : [scraped(at, { ...labels, ...own }, ['up', 'x'])]) };
}

/** Every partition hears of a single agent, which keeps the time going in those whose pair has died. */
const BYSTANDER: Agent = { scrape: (at) => [scraped(at, { prometheus: 'edge', cluster: 'edge' }, ['up'])] };

/** The value of `x` is the second of its scrape, so these alerts end by themselves in a cluster that goes on. */
const EARLY = 'x < 200';

/** Returns each alert as its name and labels, with the states that it has gone through. */
async function alertsOf(agents: readonly Agent[], dedup: object, groups: readonly { name: string }[]): Promise<object> {
  const pager = new Pager();
  const { arrivals } = new Agents([...agents, BYSTANDER], dedup);
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager, dedup });
  await stage.run(() => stage.passTo(ENDS_AT, SCRAPE_INTERVAL));
  const states: Record<string, string[]> = {};
  for (const { name, cluster = '-', prometheus = '-', isFiring } of pager.posts) {
    const own = (states[`${name} ${cluster} ${prometheus}`] ??= []);
    const state = isFiring ? 'fires' : 'ends';
    if (own.at(-1) !== state) own.push(state);
  }
  return states;
}

const HELD = ['fires'];
const ENDED = ['fires', 'ends'];

describe.each([
  ['without settings', {}, '-'],
  ['with labels: prometheus-operator', { labels: 'prometheus-operator' }, 'monitoring/k8s'],
])('%s', (_title, dedup, ofOwnRules) => {
  test('a dead Kubernetes cluster pages and keeps its alerts, while those of another go on', async () => {
    const recorded = { record: 'cluster:x', expr: 'max by (cluster) (x)' };
    const fleet = [
      { alert: 'Series', expr: EARLY },
      { alert: 'Total', expr: `sum by (cluster) (${EARLY})` },
      recorded,
      { alert: 'Recorded', expr: 'last_over_time(cluster:x[1m]) < 200' },
    ];
    const own = [
      { alert: 'Own', expr: `sum(${EARLY})` },
      { alert: 'Absent', expr: 'absent(up)' },
    ];
    const groups = [
      { name: 'fleet', interval, rules: fleet },
      { name: 'own', interval, rules: own },
    ];
    expect(await alertsOf([pair({ cluster: 'eu' }, DIES_AT), pair({ cluster: 'us' })], dedup, groups)).toEqual({
      'TandemClusterSilent eu monitoring/k8s': HELD,
      'Series eu monitoring/k8s': HELD,
      'Series us monitoring/k8s': ENDED,
      'Total eu -': HELD,
      'Total us -': ENDED,
      'Recorded eu -': HELD,
      'Recorded us -': ENDED,
      [`Own eu ${ofOwnRules}`]: HELD,
      [`Own us ${ofOwnRules}`]: ENDED,
    });
  });
});

test('pairs without a label cluster have rules of their own, and two of one Kubernetes cluster their own alerts', async () => {
  const fleet = [{ alert: 'Series', expr: EARLY }];
  const own = [{ alert: 'Own', expr: `sum(x{cluster=""} < 200)` }];
  const groups = [
    { name: 'fleet', interval, rules: fleet },
    { name: 'own', interval, rules: own },
  ];
  const inEurope = [pair({ cluster: 'eu' }), pair({ cluster: 'eu', prometheus: 'db/k8s' }, DIES_AT)];
  const agents = [pair({}, DIES_AT), pair({ prometheus: 'apps/k8s' }), ...inEurope];
  expect(await alertsOf(agents, {}, groups)).toEqual({
    'TandemClusterSilent monitoring/k8s -': HELD,
    'TandemClusterSilent eu db/k8s': HELD,
    'Series - monitoring/k8s': HELD,
    'Series - apps/k8s': ENDED,
    'Series eu monitoring/k8s': ENDED,
    'Series eu db/k8s': HELD,
    'Own - monitoring/k8s': HELD,
    'Own - apps/k8s': ENDED,
  });
});
