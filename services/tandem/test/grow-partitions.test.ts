import { describe, expect, test } from '@jest/globals';
import {
  clusterKey,
  forgottenKey,
  forgottenRecord,
  HEADER,
  senderKey,
  senderRecord,
  settingsKey,
  tenantKey,
} from '@tandem/records';
import { LogError, partitionOf, topicSettings, type Claim, type OutgoingRecord } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';

import { laidOut } from '../src/compose/laid-out.ts';
import { configFromText } from '../src/config/load.ts';
import { currentLayout } from '../src/layout/current-layout.ts';
import { drained } from '../src/layout/drain.ts';
import { growPartitions } from '../src/layout/grow-partitions.ts';
import { openSamples } from '../src/layout/open-samples.ts';
import { electorOf } from '../src/layout/open-work.ts';
import { clusterOutput } from './ha-log.ts';
import { CONFIG, newLog, PREFIX, readAll, topic } from './layout-fixture.ts';

const VALUE = new Uint8Array([1]);

/** Begins to add partitions, and says what is told meanwhile. */
function growing(log: MemoryLog, partitions: number, config = CONFIG) {
  const told: string[] = [];
  const giveUp = new AbortController();
  const abandon = new AbortController();
  const grown = growPartitions({
    log,
    config,
    partitions,
    tell: (text) => told.push(text),
    signal: giveUp.signal,
    abandoned: abandon.signal,
    quietMs: 50,
  });
  grown.catch(() => undefined);
  return { told, grown, giveUp, abandon };
}

async function toldOf(told: readonly string[], text: string): Promise<void> {
  while (!told.some((one) => one.includes(text))) await new Promise(setImmediate);
}

function sample(key: Uint8Array): OutgoingRecord {
  return { topic: topic('samples'), partition: partitionOf(key, 2), key, value: VALUE };
}

async function keysIn(log: MemoryLog, partition: number): Promise<string[]> {
  const view = laidOut(log, CONFIG);
  const { start, end } = await view.bounds(topic('clusters'), partition);
  const keys: string[] = [];
  for await (const { records } of view.read({ topic: topic('clusters'), partition, from: start, until: end })) {
    for (const { key } of records) keys.push(new TextDecoder().decode(key ?? undefined));
  }
  return keys.sort();
}

describe('adding partitions', () => {
  test('is refused for a number that the partitions cannot become, before anything is closed', async () => {
    const log = await newLog();
    for (const partitions of [1, 3]) await expect(growing(log, partitions).grown).rejects.toThrow(RangeError);
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
  });

  test('takes nothing from senders, and waits until dedup and forward have read everything', async () => {
    const log = await newLog();
    await log.append([sample(clusterKey('t', 'c'))]);
    const { told, grown } = growing(log, 4);
    await toldOf(
      told,
      `waiting for dedup (1 unread in tandem.samples, partitions ${partitionOf(clusterKey('t', 'c'), 2)})`,
    );
    await expect(log.append([sample(clusterKey('t', 'c'))])).rejects.toMatchObject({ reason: 'unavailable' });
    expect((await currentLayout(log, CONFIG)).partitions).toBe(2);
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await expect(grown).resolves.toMatchObject({ version: 1, partitions: 4 });
    expect(await laidOut(log, CONFIG).partitions(topic('samples'))).toBe(4);
    // Whoever goes by the old layout is refused for ever.
    await expect(log.append([sample(clusterKey('t', 'c'))])).rejects.toMatchObject({ reason: 'unavailable' });
  });

  test('that is given up leaves the old layout in force, and takes from senders again', async () => {
    const log = await newLog();
    await log.append([sample(clusterKey('t', 'c'))]);
    const { told, grown, giveUp } = growing(log, 4);
    await toldOf(told, 'waiting');
    giveUp.abort(new Error('enough'));
    await expect(grown).rejects.toThrow('enough');
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 0, partitions: 2 });
  });

  test('writes down what is known of clusters where it belongs; what is of a whole partition, in each it becomes', async () => {
    const log = await newLog();
    const clusters = Array.from({ length: 12 }, (_, index) => clusterKey('t', `c${index}`));
    const sender = senderRecord.encode({ tenant: 't', cluster: 'x', replica: null, sinceMs: 0, heardAtMs: 0 });
    const at = (partition: number, key: Uint8Array, more: Partial<OutgoingRecord> = {}): OutgoingRecord => {
      return { topic: topic('clusters'), partition, key, value: VALUE, ...more };
    };
    await log.append([
      ...clusters.map((key) => at(partitionOf(key, 2), key)),
      at(0, settingsKey(), { headers: { [HEADER.kind]: 'settings' } }),
      at(1, forgottenKey('samples'), forgottenRecord.encode({ epoch: 7 })),
      at(partitionOf(tenantKey('t'), 2), senderKey('t', 'x', null), sender),
      at(partitionOf(clusterKey('t', 'gone'), 2), clusterKey('t', 'gone')),
      at(partitionOf(clusterKey('t', 'gone'), 2), clusterKey('t', 'gone'), { value: null }),
    ]);
    await growing(log, 6).grown;
    for (let partition = 0; partition < 6; partition++) {
      const own = clusters.filter((key) => partitionOf(key, 6) === partition);
      const expected = [
        ...own.map((key) => new TextDecoder().decode(key)),
        partition % 2 === 0 ? '//settings' : '//forgotten',
        ...(partitionOf(tenantKey('t'), 6) === partition ? ['t//sender/x/'] : []),
      ];
      expect(await keysIn(log, partition)).toEqual(expected.sort());
    }
  });

  test('can be done again and again', async () => {
    const log = await newLog();
    await growing(log, 4).grown;
    await expect(growing(log, 8).grown).resolves.toMatchObject({ version: 2, partitions: 8, past: [{}, {}] });
    expect(await laidOut(log, CONFIG).partitions(topic('deduped'))).toBe(8);
    expect(await laidOut(log, CONFIG).partitions(topic('rollups'))).toBe(2);
    expect(await laidOut(log, CONFIG).partitions(topic('silences'))).toBe(2);
  });

  test('does not wait for a target that was added between two times, and has nothing to read in a partition', async () => {
    const log = await newLog();
    const deduped = { topic: topic('deduped'), partition: 0, key: clusterKey('t', 'c'), value: VALUE };
    await log.append([deduped]);
    await growing(log, 4, configFromText('stream: { partitions: 2 }')).grown;
    await expect(growing(log, 8).grown).resolves.toMatchObject({ version: 2 });
  });

  test('is refused in a log from before there were layouts, before anything is closed', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    const topics = topicSettings({ prefix: PREFIX, partitions: 2 });
    await log.createTopics(topics.filter(({ name }) => name !== topic('layout')));
    await expect(growing(log, 4).grown).rejects.toThrow(/"tandem.layout" is missing: "tandem topics create" makes it/);
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
  });

  test('goes on trying to take from senders again when it was given up while the log is away, and says what else does it', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([sample(key)]);
    const { told, grown, giveUp } = growing(log, 4);
    await toldOf(told, 'waiting');
    const seal = log.seal.bind(log);
    let tries = 0;
    log.seal = (...of) => (++tries < 3 ? Promise.reject(new LogError('unavailable', 'timed out')) : seal(...of));
    giveUp.abort(new Error('enough'));
    await toldOf(told, '"tandem topics open"');
    await expect(grown).rejects.toThrow('enough');
    expect(tries).toBe(3);
    await expect(log.append([sample(key)])).resolves.toHaveLength(1);
  });

  test('says what opens the topics where even that is given up', async () => {
    const log = await newLog();
    const { told, grown, giveUp, abandon } = growing(log, 4);
    await toldOf(told, 'waiting');
    log.seal = () => Promise.reject(new LogError('unavailable', 'timed out'));
    giveUp.abort(new Error('enough'));
    await toldOf(told, 'senders are to be taken from again');
    abandon.abort();
    await expect(grown).rejects.toThrow('senders wait until "tandem topics open"');
  });

  test.each([
    [4, 8],
    [4, 4],
  ])('to %i and to %i at once happens one after the other', async (first, second) => {
    const log = await newLog();
    await Promise.all([growing(log, first).grown, growing(log, second).grown]);
    const layout = await currentLayout(log, CONFIG);
    expect(layout).toMatchObject({ partitions: second, version: second / first });
    await expect(laidOut(log, CONFIG).append([{ ...sample(clusterKey('t', 'c')) }])).resolves.toHaveLength(1);
  });

  test('cannot be cut across by a command that opens the topics', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([sample(key)]);
    const { told, grown } = growing(log, 4);
    await toldOf(told, 'waiting');
    const opened = openSamples({ log, config: CONFIG, tell: () => undefined, signal: new AbortController().signal });
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await grown;
    await opened;
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
  });

  test('lets an election through that cannot be written while the topics are closed', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([{ topic: topic('heartbeats'), partition: 0, key, value: VALUE }]);
    const { told, grown } = growing(log, 4);
    await toldOf(told, 'waiting for dedup (1 unread in tandem.heartbeats');
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
    await toldOf(told, 'elections wait');
    while (!(await log.append([sample(key)]).then(Boolean, () => false))) await new Promise(setImmediate);
    await readAll(log, electorOf(CONFIG).group, [topic('heartbeats')]);
    await toldOf(told, 'waiting for dedup (1 unread in tandem.samples');
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await expect(grown).resolves.toMatchObject({ partitions: 4 });
  });

  test('is done once where the answer to the last step was lost', async () => {
    const log = await newLog();
    const join = log.join.bind(log);
    let answers = 0;
    log.join = (request) => {
      const onClaim = (claim: Claim): Promise<void> => {
        const lost = new AbortController();
        const commit: Claim['commit'] = async (...of) => {
          await claim.commit(...of);
          if (answers++ > 0) return;
          lost.abort();
          throw new LogError('unavailable', 'timed out');
        };
        const { topic: name, partition, position } = claim;
        const signal = AbortSignal.any([claim.signal, lost.signal]);
        return request.onClaim({ topic: name, partition, position, signal, commit });
      };
      return join({ ...request, onClaim });
    };
    await expect(growing(log, 4).grown).resolves.toMatchObject({ version: 1 });
    expect(answers).toBe(1);
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 1, partitions: 4 });
  });

  test('keeps the list of spread clusters in force, whatever the configuration says; another one is put in force by itself', async () => {
    const log = await newLog();
    const listed = (shards: number) =>
      configFromText(`stream: { partitions: 2, spread: [{ cluster: big, shards: ${shards} }] }`);
    const spread = [{ tenant: 'anonymous', cluster: 'big', shards: 4 }];
    await growing(log, 4, listed(4)).grown;
    await growing(log, 8, listed(2)).grown;
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 2, spread });
    const signal = new AbortController().signal;
    await growPartitions({ log, config: CONFIG, spread: [], tell: () => undefined, signal, quietMs: 50 });
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 3, partitions: 8, spread: [] });
  });

  test('leaves clusters the shards they have where no list is in force yet', async () => {
    const log = await newLog();
    const name = { tenant: 'anonymous', cluster: 'big' };
    await log.append([clusterOutput({ ...name, shards: 4 }, partitionOf(clusterKey(name.tenant, name.cluster), 2))]);
    await growing(log, 4).grown;
    expect(await currentLayout(log, CONFIG)).toMatchObject({ spread: [{ ...name, shards: 4 }], past: [{ moved: [] }] });
  });
});

test('nobody counts as quiet for the time in which the log was away', async () => {
  const log = await newLog();
  const bounds = log.bounds.bind(log);
  const quietMs = 600;
  const beganAt = performance.now();
  let awayAt = 0;
  log.bounds = (...of) => {
    // Once, at the second look.
    if (awayAt > 0 || performance.now() - beganAt < quietMs / 2) return bounds(...of);
    awayAt = performance.now();
    return Promise.reject(new LogError('unavailable', 'timed out'));
  };
  const signal = new AbortController().signal;
  await drained({ log, config: CONFIG, tell: () => undefined, signal, quietMs });
  expect(awayAt).toBeGreaterThan(0);
  expect(performance.now() - awayAt).toBeGreaterThan(quietMs);
});
