// A sender's URL may give it another name than the cluster label of its series.
import { expect, test } from '@jest/globals';

import { type Agent, Agents, SCRAPE_INTERVAL, scraped } from './agents.ts';
import { Pager } from './pager.ts';
import { Stage } from './stage.ts';

const CUT_AT = 100;
/** Its requests keep the time of all partitions going. */
const BYSTANDER: Agent = { scrape: (at) => [scraped(at, { cluster: 'edge' }, ['up'])] };
const ACROSS = { name: 'fleet', alert: 'Across' };
const OWN = { name: 'own alerts', alert: 'Own' };

/** A pair whose `x` has the value of the second. The label `instance` has its name. */
function pair(name: string, label: string, isCut: boolean): readonly Agent[] {
  return ['a', 'b'].map((replica) => ({
    query: `cluster=${name}&replica=${replica}`,
    scrape: (at) => (isCut && at > CUT_AT ? [] : [scraped(at, { cluster: label, instance: name }, ['up', 'x'])]),
  }));
}

/** Each pair has an alert. That of the live one ends after the cut, and the other would once its series are stale. */
async function pagesOf(senders: readonly Agent[], { name, alert }: typeof OWN): Promise<readonly string[]> {
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const rules = [
    { alert: `${alert}Cut`, expr: 'x{instance="prod-0"} > 0' },
    { alert: `${alert}Live`, expr: 'x{instance="prod-1"} < 200' },
  ];
  const { arrivals } = new Agents([...senders, BYSTANDER]);
  const groups = [{ name, interval, rules }];
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
  await stage.run(() => stage.passTo(CUT_AT + 420, SCRAPE_INTERVAL));
  return pager.pages.map((page) => `${page.name} ${page.isFiring ? 'fires' : 'ends'}`).toSorted();
}

test.each([
  ['across clusters', 'shares its label with another', ACROSS, 'prod'],
  ['for each cluster', 'has its label to itself', OWN, 'other'],
])('a rule %s holds the alerts of a cut-off pair that %s', async (_rule, _pair, group, liveLabel) => {
  const senders = [...pair('prod-0', 'prod', true), ...pair('prod-1', liveLabel, false)];
  const { alert } = group;
  expect(await pagesOf(senders, group)).toEqual([
    `${alert}Cut fires`,
    `${alert}Live ends`,
    `${alert}Live fires`,
    'TandemClusterSilent fires',
  ]);
});
