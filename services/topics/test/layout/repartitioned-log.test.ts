import { describe, expect, test } from '@jest/globals';
import {
  type Claim,
  layoutRecord,
  type LogLayout,
  type OutgoingRecord,
  partitionOf,
  type ReadRequest,
  topicSettings,
} from '@tandem/log';
import type { MemoryLog } from '@tandem/log/memory';
import { clusterKey, encodeWatermark, unpairedKey, watermarkOf } from '@tandem/records';

import { growPartitions } from '../../src/layout/change-layout.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, configOf, newLog, PREFIX, readAll, topic } from './layout-fixture.ts';

const DEDUPED = topic('deduped');
const KEYS = Array.from({ length: 16 }, (_, index) => clusterKey('t', `c${index}`));
const nameOf = (key: Uint8Array | null): string => (key === null ? '' : new TextDecoder().decode(key));

function record(key: Uint8Array, partitions: number, value: number): OutgoingRecord {
  return { topic: DEDUPED, partition: partitionOf(key, partitions), key, value: new Uint8Array([value]) };
}

const GROUP = 'tandem.forward.store';

/** Adds partitions using a configuration that has no targets. */
function growWithout(log: MemoryLog, partitions: number): Promise<LogLayout | undefined> {
  const config = configOf();
  const signal = new AbortController().signal;
  return growPartitions({ log, config, partitions, report: () => undefined, signal, quietMs: 50 });
}

/** Claims each partition once as the target's consumer group. */
async function eachClaim(log: MemoryLog, partitions: number, work: (claim: Claim) => Promise<void>): Promise<void> {
  const done = new Set<number>();
  let end: () => void = () => undefined;
  let fail: (error: unknown) => void = () => undefined;
  const ended = new Promise<void>((resolve, reject) => {
    end = resolve;
    fail = reject;
  });
  const membership = await withActiveLayout(log, CONFIG).join({
    group: GROUP,
    topics: [DEDUPED],
    onClaim: async (claim) => {
      await work(claim).catch(fail);
      done.add(claim.partition);
      if (done.size === partitions) end();
      if (claim.signal.aborted) return;
      await new Promise((resolve) => claim.signal.addEventListener('abort', resolve, { once: true }));
    },
  });
  await ended.finally(() => membership.leave());
}

async function grow(log: MemoryLog, partitions: number): Promise<LogLayout | undefined> {
  await readAll(log, 'tandem.forward.store', [DEDUPED]);
  const signal = new AbortController().signal;
  return growPartitions({ log, config: CONFIG, partitions, report: () => undefined, signal, quietMs: 50 });
}

/** Lists a partition of `deduped` as `key value offset`. */
async function contents(log: MemoryLog, partition: number, more: Partial<ReadRequest> = {}): Promise<string[]> {
  const view = withActiveLayout(log, CONFIG);
  const { start, end } = await view.bounds(DEDUPED, partition);
  const found: string[] = [];
  for await (const batch of view.read({ topic: DEDUPED, partition, from: start, until: end, ...more })) {
    for (const { key, value, offset } of batch.records) found.push(`${nameOf(key)} ${value?.[0]} ${offset}`);
  }
  return found;
}

describe('a repartitioned log', () => {
  test('serves a key’s old and new records from its partition, in order and at their original offsets', async () => {
    const log = await newLog();
    const places = new Map<string, number>();
    for (const value of [1, 2]) {
      const written = await log.append(KEYS.map((key) => record(key, 2, value)));
      for (const [index, { offset }] of written.entries())
        places.set(`${nameOf(KEYS[index] ?? null)} ${value}`, offset);
    }
    await grow(log, 4);
    const view = withActiveLayout(log, CONFIG);
    const after = await view.append(KEYS.map((key) => record(key, 4, 3)));
    for (const [index, { offset }] of after.entries()) places.set(`${nameOf(KEYS[index] ?? null)} 3`, offset);
    await grow(log, 8);
    const last = await withActiveLayout(log, CONFIG).append(KEYS.map((key) => record(key, 8, 4)));
    for (const [index, { offset }] of last.entries()) places.set(`${nameOf(KEYS[index] ?? null)} 4`, offset);
    for (let partition = 0; partition < 8; partition++) {
      const found = await contents(log, partition);
      const offsets = found.map((one) => Number(one.split(' ')[2]));
      expect(offsets).toEqual(offsets.toSorted((a, b) => a - b));
      const own = KEYS.filter((key) => partitionOf(key, 8) === partition).map(nameOf);
      const expected = own.flatMap((name) => [1, 2, 3, 4].map((value) => `${name} ${value}`));
      expect(found.toSorted()).toEqual(expected.map((one) => `${one} ${places.get(one)}`).toSorted());
    }
  });

  test('keeps unpaired series in place and gives each split the old watermarks, marked as past', async () => {
    const log = await newLog();
    await log.append([
      { topic: DEDUPED, partition: 1, key: unpairedKey('t', 1), value: new Uint8Array([1]) },
      { topic: DEDUPED, partition: 1, key: null, value: null, headers: encodeWatermark(5) },
    ]);
    await grow(log, 4);
    expect(await contents(log, 1)).toEqual(['t//1 1 0', ' undefined 1']);
    expect(await contents(log, 3)).toEqual([' undefined 1']);
    for await (const { records } of withActiveLayout(log, CONFIG).read({
      topic: DEDUPED,
      partition: 3,
      from: 0,
      until: 2,
    })) {
      for (const { headers } of records) expect(watermarkOf(headers)).toBeUndefined();
    }
  });

  test('resumes groups at their committed offsets, even those that start at the end', async () => {
    const log = await newLog();
    await log.append(KEYS.map((key) => record(key, 2, 1)));
    await grow(log, 4);
    const view = withActiveLayout(log, CONFIG);
    await view.append(KEYS.map((key) => record(key, 4, 2)));
    for (const initial of ['start', 'end'] as const) {
      const positions = new Map<number, number>();
      let end: () => void = () => undefined;
      const done = new Promise<void>((resolve) => (end = resolve));
      const membership = await view.join({
        group: 'tandem.forward.store',
        topics: [DEDUPED],
        initial,
        onClaim: ({ partition, position, signal }) => {
          positions.set(partition, position);
          if (positions.size === 4) end();
          return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
        },
      });
      await done;
      await membership.leave();
      for (const [partition, position] of positions) {
        expect(await view.committed('tandem.forward.store', DEDUPED, partition)).toBe(position);
        const unread = await contents(log, partition, { from: position });
        expect(unread.map((one) => one.split(' ')[1])).toEqual(unread.map(() => '2'));
        expect(unread).toHaveLength(KEYS.filter((key) => partitionOf(key, 4) === partition).length);
      }
    }
  });

  test('delivers the backlog of a target that was not drained, even across restarts', async () => {
    const log = await newLog();
    await log.append(KEYS.map((key) => record(key, 2, 1)));
    await readAll(log, GROUP, [DEDUPED]);
    await log.append(KEYS.map((key) => record(key, 2, 2)));
    await growWithout(log, 4);
    await withActiveLayout(log, CONFIG).append(KEYS.map((key) => record(key, 4, 3)));
    const expected = KEYS.flatMap((key) => [2, 3].map((value) => `${nameOf(key)} ${value}`)).toSorted();
    // The target stops partway through the old layout, committing a record with its offset.
    const rejects = { topic: topic('rejects'), partition: 0, key: null, value: new Uint8Array([7]) };
    await eachClaim(log, 4, (claim) => claim.commit(claim.position + 1, [rejects]));
    const end = await withActiveLayout(log, CONFIG).bounds(topic('rejects'), 0);
    expect(end.end).toBe(4);
    const found: string[] = [];
    await eachClaim(log, 4, async (claim) => {
      const { partition, position } = claim;
      found.push(...(await contents(log, partition, { from: position })));
      await claim.commit((await withActiveLayout(log, CONFIG).bounds(DEDUPED, partition)).end);
    });
    expect(found.map((one) => one.split(' ').slice(0, 2).join(' ')).toSorted()).toEqual(expected);
    await eachClaim(log, 4, async ({ partition, position }) => {
      expect(await contents(log, partition, { from: position })).toEqual([]);
    });
  });

  test('keeps progress in the current layout only', async () => {
    const log = await newLog();
    await readAll(log, GROUP, [DEDUPED]);
    await log.append(KEYS.map((key) => record(key, 2, 1)));
    await eachClaim(log, 2, (claim) => claim.commit(1, [], 'before the change'));
    await growWithout(log, 4);
    const expectProgress = (expected: string | undefined, next: (claim: Claim) => Promise<void>): Promise<void> =>
      eachClaim(log, 4, async (claim) => {
        expect(claim.progress).toBe(expected);
        await next(claim);
      });
    await expectProgress(undefined, (claim) => claim.commit(1, [], 'in the old layout'));
    await expectProgress(undefined, async (claim) => {
      const { end } = await withActiveLayout(log, CONFIG).bounds(DEDUPED, claim.partition);
      await claim.commit(end, [], 'in the new layout');
    });
    await expectProgress('in the new layout', () => Promise.resolve());
  });

  test('lets readers reach the end of the old layout even if its last offsets hold no records', async () => {
    const log = await newLog();
    await log.append([record(clusterKey('t', 'c'), 2, 1)]);
    const partition = partitionOf(clusterKey('t', 'c'), 2);
    // This simulates trailing transaction markers.
    const read = log.read.bind(log);
    log.read = (request) => read(request.topic === DEDUPED ? { ...request, until: 1 } : request);
    const ends = { deduped: [5, 5] };
    const layout = {
      version: 1,
      partitions: 2,
      spread: [],
      fixedPartitions: {},
      past: [{ version: 0, partitions: 2, ends }],
    };
    await eachClaim(log, 2, (claim) => claim.commit(1));
    await log.append([layoutRecord(topic('layout'), layout)]);
    const view = withActiveLayout(log, CONFIG);
    await view.createTopics(topicSettings({ prefix: PREFIX, partitions: 2 }));
    for await (const { nextOffset } of view.read({ topic: DEDUPED, partition, from: 0 })) if (nextOffset === 5) break;
    await eachClaim(log, 2, async (claim) => {
      expect(claim.position).toBe(5);
      await claim.commit(5);
    });
    expect(await view.committed(GROUP, DEDUPED, partition)).toBe(5);
  });

  test('accepts the current or an earlier partition count, and no other', async () => {
    const log = await newLog();
    await grow(log, 4);
    const view = withActiveLayout(log, CONFIG);
    for (const partitions of [2, 4]) {
      expect(await view.checkTopics(topicSettings({ prefix: PREFIX, partitions }))).toEqual([]);
    }
    const [mismatch] = await view.checkTopics(topicSettings({ prefix: PREFIX, partitions: 8 }));
    expect(mismatch).toMatchObject({ setting: 'stream.partitions', expected: '8', actual: '4' });
  });

  test('notifies users of the old layout about the new one', async () => {
    const log = await newLog();
    const view = withActiveLayout(log, CONFIG);
    await view.partitions(DEDUPED);
    let isOutdated = false;
    const outdated = view.waitUntilOutdated(new AbortController().signal).then((is) => (isOutdated = is));
    await new Promise(setImmediate);
    expect(isOutdated).toBe(false);
    await log.append([
      layoutRecord(topic('layout'), { version: 1, partitions: 4, past: [], spread: [], fixedPartitions: {} }),
    ]);
    await expect(outdated).resolves.toBe(true);
  });
});
