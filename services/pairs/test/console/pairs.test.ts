import { describe, expect, it } from '@jest/globals';
import type { Caller } from '@tandem/admin/console/handlers';
import { limitedLog } from '@tandem/admin/console/limited-log';
import type { AdminContext } from '@tandem/admin/context';
import type { Instances } from '@tandem/admin/status/instances';
import { partitionOf } from '@tandem/log';
import { clusterKey, commandRecord } from '@tandem/records';

import type { PairsConfig } from '../../src/config.ts';
import { pairsHandlers } from '../../src/console/handlers.ts';
import { configWith } from '../config.ts';
import { clusterOutput, emptyLog, T0, TOPICS } from '../ha-log.ts';

const { signal } = new AbortController();
const CALLER: Caller = { user: 'oncall', maySteer: true, request: { headers: {}, remoteAddress: '127.0.0.1', signal } };

/** Has 120 clusters, of which `c110` is pinned and `c119` has long not been heard. */
async function stage() {
  const log = await emptyLog();
  await log.append(
    Array.from({ length: 120 }, (_, index) => {
      const cluster = `c${String(index).padStart(3, '0')}`;
      const heardAtMs = index === 119 ? 0 : T0;
      return clusterOutput({ cluster, pinned: index === 110, heardAtMs, receivedAtMs: heardAtMs });
    }),
  );
  const config = configWith();
  const instances = (): Promise<Instances> => Promise.resolve({ instances: [], problem: null, recent: () => [] });
  const context = {
    log,
    config: () => config,
    instances,
    now: () => T0,
    stopping: signal,
  } as unknown as AdminContext<PairsConfig>;
  const { views, actions } = pairsHandlers(context);
  return { log, views, actions, list: async (query: string) => views.pairs(new URLSearchParams(query), CALLER) };
}

describe('the server of the page of HA pairs', () => {
  it('lists problems first, a page at a time', async () => {
    const { list } = await stage();
    const { pairs, verdicts } = await list('');
    expect([pairs.length, ...pairs.slice(0, 3).map(({ cluster }) => cluster)]).toEqual([50, 'c119', 'c110', 'c000']);
    expect(verdicts.map(({ verdict, count }) => `${verdict} ${count}`)).toEqual(['unwatched 1', 'pinned 1', 'ok 118']);
    expect(await list('page=9')).toMatchObject({ page: 3, pairs: { length: 20 } });
    expect(await list('q=T/+C11&verdict=ok')).toMatchObject({ matching: 8 });
    await expect(list('page=0')).rejects.toThrow('page');
  });

  it('refuses a filter that is too long to try on every cluster', async () => {
    const { list } = await stage();
    expect(await list(`q=${'c+'.repeat(500)}`)).toMatchObject({ matching: 120 });
    await expect(list(`q=${'c+'.repeat(501)}`)).rejects.toThrow('The filter is too long');
  });

  it('refuses a range that it does not offer', async () => {
    const query = new URLSearchParams('tenant=t&cluster=c000&range=30d');
    await expect((await stage()).views.pairHistory(query, CALLER)).rejects.toThrow('range');
  });

  it('records a command in the name of the caller', async () => {
    const { log, actions } = await stage();
    const partition = partitionOf(clusterKey('t', 'c110'), 4);
    const answer = actions.steerPair({ tenant: 't', cluster: 'c110', command: 'release', why: ' done ' }, CALLER);
    const sent = [];
    for await (const { records } of log.read({ topic: TOPICS.samples, partition, from: 0 })) {
      sent.push(
        ...records.map((record) => commandRecord.decode(record)).flatMap((each) => (each.ok ? each.value : [])),
      );
      break;
    }
    expect(sent).toMatchObject([{ by: 'oncall@127.0.0.1 (console)', why: 'done' }]);
    const outcomes = sent.map((command) => commandRecord.encode({ ...command, outcome: 'released' }));
    await log.append(outcomes.map((outcome) => ({ topic: TOPICS.commands, partition, key: null, ...outcome })));
    expect(await answer).toEqual({ outcome: 'cluster c110: released: automatic elections resume' });
  });

  it('fails a cancelled read instead of answering from a part of the records', async () => {
    const cancel = new AbortController();
    const read = limitedLog(await emptyLog(), [cancel.signal]).read({ topic: TOPICS.samples, partition: 0, from: 0 });
    const next = read[Symbol.asyncIterator]().next();
    cancel.abort();
    await expect(next).rejects.toThrow('cancelled');
  });
});
