import { expect, test } from '@jest/globals';
import { type Log, type OutgoingRecord, partitionOf, readLayout } from '@tandem/log';
import { CARRIED_KIND, clusterKey, encodeDedupedHeaders, HEADER, unpairedKey } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { withActiveLayout } from '@tandem/topics/setup';

import { migrate, type MigrateOptions } from '../../../src/run/migrate.ts';
import { commitAll } from '../../../src/step/commit.ts';
import { type OldLog, oldLog } from '../../support/old-log.ts';

const DEDUPED = 'tandem.deduped';
const HOME = partitionOf(clusterKey('t', 'edge'), 2);
const AWAY = 1 - HOME;
const DAY_MS = 86_400_000;

/** A sample that an earlier release has put into the other partition than that of its cluster, if it has one. */
function scattered(cluster: string | undefined): OutgoingRecord {
  const timestampMs = Date.now();
  const labels = [
    { name: '__name__', value: 'up' },
    ...(cluster === undefined ? [] : [{ name: 'cluster', value: cluster }]),
  ];
  const headers = encodeDedupedHeaders({
    tenant: 't',
    protocol: '1.0',
    samples: 1,
    span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    receivedAtMs: timestampMs,
    sourcePartition: AWAY,
    sourceOffset: 0,
  });
  const value = compress(encode('v1', [{ labels, samples: [{ timestampMs, value: 1 }] }]));
  return { topic: DEDUPED, partition: AWAY, key: unpairedKey('t', AWAY), value, headers };
}

async function logWith(record: OutgoingRecord, now = Date.now): Promise<OldLog> {
  const forward = { targets: [{ name: 'store', aggregate: [], aggregate_interval: 30_000 }] };
  const old = await oldLog({ forward }, now);
  await old.log.append([record]);
  return old;
}

function run(old: OldLog, deliver: MigrateOptions['deliver'], stallMs = DAY_MS): Promise<unknown> {
  const consumers = (): Promise<string[]> => Promise.resolve([]);
  return migrate({ ...old, consumers, waitMs: 0, steps: [], quietMs: 10, unsealedMs: () => 0, deliver, stallMs });
}

function deliverTo(old: OldLog): MigrateOptions['deliver'] {
  return async (log) => {
    const { end: position } = await log.bounds(DEDUPED, AWAY);
    await commitAll({ ...old, log }, 'tandem.forward.store', [{ topic: DEDUPED, partition: AWAY, position }]);
    return () => Promise.resolve();
  };
}

const deliverNothing: MigrateOptions['deliver'] = () => Promise.resolve(() => Promise.resolve());

async function kindsIn(log: Log, partition: number): Promise<readonly string[]> {
  const { start, end } = await log.bounds(DEDUPED, partition);
  const batches = await Array.fromAsync(log.read({ topic: DEDUPED, partition, from: start, until: end }));
  return batches.flatMap(({ records }) => records.map(({ headers }) => headers[HEADER.kind] ?? 'body'));
}

test('the samples of a sender without a replica are delivered, and rules find them only in their cluster’s partition', async () => {
  const old = await logWith(scattered('edge'));
  await run(old, deliverTo(old));
  const log = withActiveLayout(old.driver, old.config);
  expect([await kindsIn(log, HOME), await kindsIn(log, AWAY)]).toEqual([[CARRIED_KIND], []]);
  expect(await log.isSealed('tandem.samples')).toBe(false);
});

test('series without a cluster stay where they are, and no store is needed', async () => {
  const old = await logWith(scattered(undefined));
  await run(old, deliverNothing);
  expect(await readLayout(old.driver, 'tandem.layout')).toMatchObject({ version: 0 });
});

test('a store that does not take its backlog, however old, ends the migration, and a later one succeeds', async () => {
  let ageMs = DAY_MS;
  const old = await logWith(scattered('edge'), () => Date.now() - ageMs);
  ageMs = 0;
  await old.log.append([scattered(undefined)]);
  await expect(run(old, deliverNothing, 50)).rejects.toThrow('it still waits for forward to store');
  await expect(readLayout(old.driver, 'tandem.layout')).rejects.toMatchObject({ reason: 'earlier-format' });
  expect(await old.log.isSealed('tandem.samples')).toBe(false);
  await run(old, deliverTo(old));
  expect(await readLayout(old.driver, 'tandem.layout')).toMatchObject({ version: 1 });
});
