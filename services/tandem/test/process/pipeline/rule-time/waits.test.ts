// What `tandem rules why` finds in the log while rules wait. The trouble of the cluster `edge` begins in second 60.
import { expect, test } from '@jest/globals';
import { readWaits } from '@tandem/rollup/offline';

import { batched, pair, targets } from './pairs.ts';
import { type Queue, requestsOf } from './senders.ts';
import { Stage } from './stage.ts';

const RULES = [
  { record: 'total', expr: 'sum(x)' },
  { alert: 'Any', expr: 'count(x) > 0' },
];
const GROUPS = ['fleet', 'own'].map((name) => ({ name, interval: '15s', rules: RULES.slice(name === 'own' ? 1 : 0) }));
const XS = targets('x', 15, 0, 7);
const edgeWith = (arrival: (at: number) => number): Queue[] => pair('edge', 0, XS, (at) => batched(arrival(at)));
/** One target stops without a stale marker. */
const ENDING = pair('edge', 0, targets('x', 15, 3), batched).map((queue) => ({ ...queue, until: 60 }));

test.each<readonly [string, readonly Queue[], readonly string[]]>([
  ['is calm', edgeWith((at) => at), []],
  [
    'dies',
    edgeWith((at) => (at < 60 ? at : Infinity)),
    ['records of fleet: silence of edge', 'rules of own: silence of edge'],
  ],
  [
    'falls behind',
    edgeWith((at) => (at < 60 ? at : at + (at - 60) * 1.5)),
    ['records of fleet: backlog of edge', 'rules of own: backlog of edge'],
  ],
  ['loses a series without a marker', [...edgeWith((at) => at), ...ENDING], ['records of fleet: series of edge']],
])('rules say what they wait for while a cluster %s', async (_, edge, expected) => {
  const requests = requestsOf([...pair('prod', 0, XS, batched), ...edge]).filter(({ at }) => at < Infinity);
  const stage = new Stage({ rules: {}, groups: GROUPS, interval: '15s', requests });
  await stage.run(async () => {
    await stage.passTo(135, 5);
    const source = { topic: 'tandem.rollups', signal: new AbortController().signal };
    const waits = (await readWaits(stage.log, source)).map(({ group, isOnlyRecording, reason, cluster }) => {
      return `${isOnlyRecording ? 'records' : 'rules'} of ${group.split(';').at(-1)}: ${reason} of ${cluster}`;
    });
    expect(waits.toSorted()).toEqual(expected);
  });
});
