import { describe, expect, test } from '@jest/globals';
import { type Claim, LogError, type OutgoingRecord, partitionOf, storeFirstLayout, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import {
  agentKey,
  agentRecord,
  clusterKey,
  forgottenKey,
  forgottenRecord,
  HEADER,
  senderKey,
  senderRecord,
  settingsKey,
  tenantKey,
} from '@tandem/records';
import { WAIT_TIMEOUT_MS } from '@tandem/testing';

import { electorOf } from '../../src/lag/consumer-lag.ts';
import { endAbandonedPause } from '../../src/layout/abandoned-pause.ts';
import { growPartitions, openSamples } from '../../src/layout/change-layout.ts';
import { waitUntilDrained } from '../../src/layout/drain.ts';
import { currentLayout, sealSamples } from '../../src/layout/layout.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { CONFIG, configOf, newLog, PREFIX, readAll, topic } from './layout-fixture.ts';

const VALUE = new Uint8Array([1]);

/** Starts adding partitions and collects the progress messages. */
function growing(log: MemoryLog, partitions: number, config = CONFIG) {
  const messages: string[] = [];
  const giveUp = new AbortController();
  const abandon = new AbortController();
  const grown = growPartitions({
    log,
    config,
    partitions,
    report: (text) => messages.push(text),
    signal: giveUp.signal,
    abandoned: abandon.signal,
    quietMs: 50,
  });
  grown.catch(() => undefined);
  return { messages, grown, giveUp, abandon };
}

async function untilReported(messages: readonly string[], text: string): Promise<void> {
  await pollEveryTurn(text, () => messages.some((one) => one.includes(text)));
}

/** Catches states that are too brief for `until`. The deadline keeps a failed test from spinning for ever. */
async function pollEveryTurn(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_TIMEOUT_MS;
  while (!(await condition())) {
    if (performance.now() > deadlineMs) throw new Error(`gave up waiting for ${what}`);
    await new Promise(setImmediate);
  }
}

function sample(key: Uint8Array): OutgoingRecord {
  return { topic: topic('samples'), partition: partitionOf(key, 2), key, value: VALUE };
}

const FOR_STORE: OutgoingRecord = { topic: topic('deduped'), partition: 0, key: clusterKey('t', 'c'), value: VALUE };

function deliverAll(log: MemoryLog): Promise<void> {
  return readAll(log, 'tandem.forward.store', [topic('deduped')]);
}

async function keysIn(log: MemoryLog, partition: number): Promise<string[]> {
  const view = withActiveLayout(log, CONFIG);
  const { start, end } = await view.bounds(topic('clusters'), partition);
  const keys: string[] = [];
  for await (const { records } of view.read({ topic: topic('clusters'), partition, from: start, until: end })) {
    for (const { key } of records) keys.push(new TextDecoder().decode(key ?? undefined));
  }
  return keys.sort();
}

describe('adding partitions', () => {
  test('rejects an invalid count before sealing anything', async () => {
    const log = await newLog();
    for (const partitions of [1, 3]) await expect(growing(log, partitions).grown).rejects.toThrow(RangeError);
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
  });

  test('pauses ingestion and waits for dedup and forward to catch up', async () => {
    const log = await newLog();
    await log.append([sample(clusterKey('t', 'c'))]);
    const { messages, grown } = growing(log, 4);
    await untilReported(
      messages,
      `waiting for dedup (1 unread in tandem.samples, partitions ${partitionOf(clusterKey('t', 'c'), 2)})`,
    );
    await expect(log.append([sample(clusterKey('t', 'c'))])).rejects.toMatchObject({ reason: 'unavailable' });
    expect((await currentLayout(log, CONFIG)).partitions).toBe(2);
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await expect(grown).resolves.toMatchObject({ version: 1, partitions: 4 });
    expect(await withActiveLayout(log, CONFIG).partitions(topic('samples'))).toBe(4);
    // The old layout's topic stays sealed.
    await expect(log.append([sample(clusterKey('t', 'c'))])).rejects.toMatchObject({ reason: 'unavailable' });
  });

  test('does not pause ingestion while a store is down', async () => {
    const log = await newLog();
    await log.append([FOR_STORE]);

    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'forward to store');

    expect(await log.isSealed(topic('samples'))).toBe(false);
    await deliverAll(log);
    await expect(grown).resolves.toMatchObject({ partitions: 4 });
  });

  test('resumes ingestion if a store goes down during the pause, and goes on when it is back', async () => {
    const log = await newLog();
    await log.append([sample(clusterKey('t', 'c'))]);
    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'waiting for dedup');

    await log.append([FOR_STORE]);
    await readAll(log, 'tandem.dedup', [topic('samples')]);

    await pollEveryTurn('ingestion to resume', async () => !(await log.isSealed(topic('samples'))));
    await deliverAll(log);
    await expect(grown).resolves.toMatchObject({ partitions: 4 });
  });

  test('pauses ingestion for a store that takes samples but falls further behind', async () => {
    const log = await newLog();
    await log.append([FOR_STORE]);
    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'forward to store');

    await log.append([1, 2].map(() => ({ ...FOR_STORE, partition: 1 })));
    const committed = log.committed.bind(log);
    log.committed = (group, name, partition) =>
      name === topic('deduped') && partition === 0 ? Promise.resolve(1) : committed(group, name, partition);

    await untilReported(messages, 'ingestion is paused');
    await deliverAll(log);
    await expect(grown).resolves.toMatchObject({ partitions: 4 });
  });

  test('keeps the old layout and resumes ingestion when aborted', async () => {
    const log = await newLog();
    await log.append([sample(clusterKey('t', 'c'))]);
    const { messages, grown, giveUp } = growing(log, 4);
    await untilReported(messages, 'waiting');
    giveUp.abort(new Error('enough'));
    await expect(grown).rejects.toThrow('enough');
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 0, partitions: 2 });
  });

  test('copies cluster state to its new partition, and partition-wide state to every split', async () => {
    const log = await newLog();
    const clusters = Array.from({ length: 12 }, (_, index) => clusterKey('t', `c${index}`));
    const sender = senderRecord.encode({ tenant: 't', cluster: 'x', replica: null, sinceMs: 0, heardAtMs: 0 });
    const times = { sinceMs: 0, heardAtMs: 0, pausesMs: [], upAtMs: null, unheardMs: null };
    const agent = agentRecord.encode({ tenant: 't', cluster: 'x', standing: 'sending', ...times });
    const at = (partition: number, key: Uint8Array, more: Partial<OutgoingRecord> = {}): OutgoingRecord => {
      return { topic: topic('clusters'), partition, key, value: VALUE, ...more };
    };
    await log.append([
      ...clusters.map((key) => at(partitionOf(key, 2), key)),
      at(0, settingsKey(), { headers: { [HEADER.kind]: 'settings' } }),
      at(1, forgottenKey('samples'), forgottenRecord.encode({ epoch: 7 })),
      at(partitionOf(tenantKey('t'), 2), senderKey('t', 'x', null), sender),
      at(partitionOf(clusterKey('t', 'x'), 2), agentKey('t', 'x'), agent),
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
        ...(partitionOf(clusterKey('t', 'x'), 6) === partition ? ['t//agent/x'] : []),
      ];
      expect(await keysIn(log, partition)).toEqual(expected.sort());
    }
  });

  test('can be repeated', async () => {
    const log = await newLog();
    await growing(log, 4).grown;
    await expect(growing(log, 8).grown).resolves.toMatchObject({ version: 2, partitions: 8, past: [{}, {}] });
    expect(await withActiveLayout(log, CONFIG).partitions(topic('deduped'))).toBe(8);
    expect(await withActiveLayout(log, CONFIG).partitions(topic('rollups'))).toBe(2);
    expect(await withActiveLayout(log, CONFIG).partitions(topic('silences'))).toBe(2);
  });

  test('does not wait for a target added between two changes that has nothing to read', async () => {
    const log = await newLog();
    const deduped = { topic: topic('deduped'), partition: 0, key: clusterKey('t', 'c'), value: VALUE };
    await log.append([deduped]);
    await growing(log, 4, configOf()).grown;
    await expect(growing(log, 8).grown).resolves.toMatchObject({ version: 2 });
  });

  test('grows a log whose samples have had partitions added', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    const topics = topicSettings({ prefix: PREFIX, partitions: 2 });
    await storeFirstLayout(log, topics, { prefix: PREFIX });
    await log.createTopics(topics.map((one) => (one.name === topic('samples') ? { ...one, partitions: 4 } : one)));
    expect(await withActiveLayout(log, CONFIG).partitions(topic('samples'))).toBe(2);
    await expect(growing(log, 4).grown).resolves.toMatchObject({ partitions: 4, past: [{ partitions: 2 }] });
  });

  test('fails before sealing anything if the layout topic is missing', async () => {
    const log = new MemoryLog(new MemoryLogStorage());
    const topics = topicSettings({ prefix: PREFIX, partitions: 2 });
    await log.createTopics(topics.filter(({ name }) => name !== topic('layout')));
    await expect(growing(log, 4).grown).rejects.toThrow(/"tandem.layout" is missing: run "tandem topics create"/);
    await expect(log.append([sample(clusterKey('t', 'c'))])).resolves.toHaveLength(1);
  });

  test('keeps trying to resume ingestion when aborted during an outage, and names the manual command', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([sample(key)]);
    const { messages, grown, giveUp } = growing(log, 4);
    await untilReported(messages, 'waiting');
    const seal = log.seal.bind(log);
    let tries = 0;
    log.seal = (...of) => (++tries < 3 ? Promise.reject(new LogError('unavailable', 'timed out')) : seal(...of));
    giveUp.abort(new Error('enough'));
    await untilReported(messages, '"tandem topics open"');
    await expect(grown).rejects.toThrow('enough');
    expect(tries).toBe(3);
    await expect(log.append([sample(key)])).resolves.toHaveLength(1);
  });

  test('names the manual command if resuming ingestion is aborted too', async () => {
    const log = await newLog();
    const { messages, grown, giveUp, abandon } = growing(log, 4);
    await untilReported(messages, 'waiting');
    log.seal = () => Promise.reject(new LogError('unavailable', 'timed out'));
    giveUp.abort(new Error('enough'));
    await untilReported(messages, 'resuming ingestion');
    abandon.abort();
    await expect(grown).rejects.toThrow(
      'ingestion stays paused until ingest resumes it, or you run "tandem topics open"',
    );
  });

  test.each([
    [4, 8],
    [4, 4],
  ])('to %i and to %i concurrently runs in sequence', async (first, second) => {
    const log = await newLog();
    await Promise.all([growing(log, first).grown, growing(log, second).grown]);
    const layout = await currentLayout(log, CONFIG);
    expect(layout).toMatchObject({ partitions: second, version: second / first });
    await expect(withActiveLayout(log, CONFIG).append([{ ...sample(clusterKey('t', 'c')) }])).resolves.toHaveLength(1);
  });

  test('makes a concurrent "topics open" wait', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([sample(key)]);
    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'waiting');
    const opened = openSamples({ log, config: CONFIG, report: () => undefined, signal: new AbortController().signal });
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await grown;
    await opened;
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
  });

  test('keeps its pause while ingest watches it, whereas a pause without a command ends', async () => {
    const log = await newLog();
    const record = sample(clusterKey('t', 'c'));
    const options = { log, config: CONFIG, signal: new AbortController().signal };
    await sealSamples(options, true);
    expect(await endAbandonedPause(options)).toBe(true);
    await log.append([record]);
    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'waiting');
    const watched = endAbandonedPause(options);
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await grown;
    expect(await watched).toBe(false);
    await expect(log.append([record])).rejects.toMatchObject({ reason: 'unavailable' });
  });

  test('briefly unseals the topic for a pending election', async () => {
    const log = await newLog();
    const key = clusterKey('t', 'c');
    await log.append([{ topic: topic('heartbeats'), partition: 0, key, value: VALUE }]);
    const { messages, grown } = growing(log, 4);
    await untilReported(messages, 'waiting for dedup (1 unread in tandem.heartbeats');
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
    await untilReported(messages, 'pending elections');
    await pollEveryTurn('an accepted append', () => log.append([sample(key)]).then(Boolean, () => false));
    await readAll(log, electorOf(CONFIG).group, [topic('heartbeats')]);
    await untilReported(messages, 'waiting for dedup (1 unread in tandem.samples');
    await expect(log.append([sample(key)])).rejects.toMatchObject({ reason: 'unavailable' });
    await readAll(log, 'tandem.dedup', [topic('samples')]);
    await expect(grown).resolves.toMatchObject({ partitions: 4 });
  });

  test('commits only once if the commit’s response is lost', async () => {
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

  test('keeps the active spread list regardless of the configuration, until it is renewed', async () => {
    const listed = (shards: number) => configOf({ big: shards });
    const log = await newLog(2, listed(4).stream.spread);
    const spread = [{ tenant: 'anonymous', cluster: 'big', shards: 4 }];
    await growing(log, 4, listed(4)).grown;
    await growing(log, 8, listed(2)).grown;
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 2, spread });
    const signal = new AbortController().signal;
    await growPartitions({ log, config: CONFIG, spread: [], report: () => undefined, signal, quietMs: 50 });
    expect(await currentLayout(log, CONFIG)).toMatchObject({ version: 3, partitions: 8, spread: [] });
  });
});

test('an outage of the log does not count as idle time', async () => {
  const log = await newLog();
  const bounds = log.bounds.bind(log);
  const quietMs = 600;
  const beganAt = performance.now();
  let failedAt = 0;
  log.bounds = (...of) => {
    // Fail once, on the second poll.
    if (failedAt > 0 || performance.now() - beganAt < quietMs / 2) return bounds(...of);
    failedAt = performance.now();
    return Promise.reject(new LogError('unavailable', 'timed out'));
  };
  const signal = new AbortController().signal;
  await waitUntilDrained({ log, config: CONFIG, report: () => undefined, signal, quietMs });
  expect(failedAt).toBeGreaterThan(0);
  expect(performance.now() - failedAt).toBeGreaterThan(quietMs);
});
