// cAdvisor stamps each container's samples itself, so Prometheus writes no stale marker when a container ends.
import { expect, test } from '@jest/globals';

import { type Agent, Agents, scraped } from './agents.ts';
import { expectRight } from './expected.ts';
import { EVERY, within, XS } from './pairs.ts';
import { Stage } from './stage.ts';

const END = 270;
const NODES = ['node-0', 'node-1'];
/** The second at which each container of a node ends. */
const ENDS = [Infinity, Infinity, 97, 128, 160, 193, 224];

/** Each container is measured every 9 to 15 s. */
function measuredAt(container: number, at: number): number {
  const timeOf = (round: number): number => 12 * round + container + Math.round(2 * Math.sin(2 * round + container));
  let round = Math.ceil(at / 12);
  while (timeOf(round) > at) round--;
  return timeOf(round);
}

/** @param isScraped whether the replica scrapes a node at a second */
function replicaOf(name: string, from: number, isScraped: (at: number, node: string) => boolean = () => true): Agent[] {
  return NODES.map((instance, index) => ({
    from: from + 5 * index,
    scrape: (at) => {
      const labels = { cluster: 'c', job: 'kubelet', instance, ...(name !== '' && { __replica__: name }) };
      const containers = ENDS.flatMap((end, container) =>
        at < end ? scraped(measuredAt(container, at), { ...labels, container: `c${container}` }, ['x']) : [],
      );
      return isScraped(at, instance) ? [[...containers, ...scraped(at, labels, ['up'])]] : [];
    },
  }));
}

const STANDBY = replicaOf('b', 10);

/** Plays the senders, expects every result to be right, and calls `each` at every step once containers end. */
async function expectRightResults(senders: readonly Agent[], each?: (stage: Stage) => Promise<void>): Promise<void> {
  const { arrivals } = new Agents(senders);
  const stage = new Stage({ rules: { xs: 'sum(x)' }, interval: `${EVERY}s`, requests: [], arrivals });
  await stage.run(async () => {
    await stage.passTo(90, 5);
    await stage.passTo(END, 5, each && (() => each(stage)));
    await stage.untilRecorded('xs', END - 35);
    await expectRight(stage, XS, { from: 45, until: END - 35, every: EVERY });
    expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
}

test('containers that end delay no result, before or after a failover', () =>
  expectRightResults([...replicaOf('a', 1, (at) => at < 150), ...STANDBY], (stage) => within(stage, 'xs', 35)()));

test('results wait for the containers of a node that the elected replica misses', () =>
  expectRightResults([...replicaOf('a', 1, (at, node) => node === 'node-0' || at < 140 || at > 180), ...STANDBY]));
