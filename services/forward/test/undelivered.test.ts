import { expect, test } from '@jest/globals';
import { targetGroup } from '@tandem/admin/log/target-registry';
import { topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { headersOf, replayRecord } from '@tandem/records';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../src/config/index.ts';
import { Registrar } from '../src/identity/registrar.ts';
import { readUndelivered, type Undelivered } from '../src/identity/undelivered.ts';
import { targetSettings } from '../src/index.ts';

const OLD = { name: 'old', url: 'http://old.invalid/write' };
const NEW = { name: 'new', url: 'http://new.invalid/write' };
const START_MS = 1_000_000;
const { signal } = new AbortController();

/** Nothing is forwarded here, so a store lacks every record that the test does not commit for it. */
class Installation {
  nowMs = START_MS;
  readonly log = new MemoryLog(new MemoryLogStorage(() => this.nowMs));

  static async withOldStore(): Promise<Installation> {
    const installation = new Installation();
    await installation.log.createTopics(topicSettings({ prefix: '', partitions: 1 }));
    await installation.configure([OLD]);
    return installation;
  }

  async configure(configured: readonly object[]): Promise<void> {
    const { targets } = forwardSection.parse({ targets: configured });
    const registrar = new Registrar({ log: this.log, groupPrefix: '', logger: NO_LOGGER, signal });
    await registrar.register(targets.map(targetSettings), this.nowMs);
  }

  /** Appends a body whose oldest sample is a second old, or a watermark, and lets some time pass. */
  async append(what: 'body' | 'watermark', thenMs: number): Promise<void> {
    const headers = headersOf(what === 'body' ? { minTimestampMs: this.nowMs - 1000 } : { kind: 'watermark' });
    await this.log.append([{ topic: 'deduped', partition: 0, key: null, value: new Uint8Array(), headers }]);
    this.nowMs += thenMs;
  }

  async deliverUpTo(offset: number): Promise<void> {
    const done = Promise.withResolvers<unknown>();
    const membership = await this.log.join({
      group: targetGroup('', OLD.name),
      topics: ['deduped'],
      onClaim: (claim) => claim.commit(offset, []).then(done.resolve),
      onError: done.reject,
    });
    await done.promise;
    await membership.leave();
  }

  undelivered(): Promise<readonly Undelivered[]> {
    return readUndelivered(this.log, '', 0, signal);
  }
}

test('a store that gets a new name and URL in an outage is listed with what it lacks, and with its successor', async () => {
  const installation = await Installation.withOldStore();
  await installation.append('body', 60_000);
  await installation.deliverUpTo(1);
  await installation.append('watermark', 60_000);
  await installation.append('body', 5000);
  await installation.configure([NEW]);
  await installation.append('body', 60_000);
  await installation.configure([NEW]);
  expect(await installation.undelivered()).toEqual([
    { target: 'old', successor: 'new', fromMs: START_MS + 119_000, untilMs: START_MS + 125_000 },
  ]);
});

test.each<[string, number, readonly (readonly object[])[], number]>([
  ['a store that is removed in an outage is listed', 30_000, [[]], 1],
  ['one that was keeping up is not', 29_000, [[]], 0],
  ['nor is one whose successor begins before the outage', 60_000, [[{ ...NEW, start_from: 'oldest' }]], 0],
  ['nor is one that is put back', 60_000, [[NEW], [NEW, OLD]], 0],
])('%s', async (_, waitedMs, configurations, count) => {
  const installation = await Installation.withOldStore();
  await installation.append('body', waitedMs);
  for (const targets of configurations) await installation.configure(targets);
  expect(await installation.undelivered()).toHaveLength(count);
});

test.each<[string, object, readonly unknown[], number]>([
  ['of the whole time ends the listing', {}, ['new', ''], 0],
  ['that is unfinished does not', { finished: false }, ['new', ''], 1],
  ['that begins later does not', { fromMs: START_MS }, ['new', ''], 1],
  ['that ends earlier does not', { toMs: START_MS }, ['new', ''], 1],
  ['of one tenant does not', {}, ['new', '', 'shop'], 1],
  ['to another store does not', {}, ['other', ''], 1],
])('a replay %s', async (_, change, command, count) => {
  const installation = await Installation.withOldStore();
  await installation.append('body', 60_000);
  await installation.configure([NEW]);
  const range = { fromMs: START_MS - 1000, toMs: installation.nowMs };
  const replay = { command: JSON.stringify(command), id: 'a', positions: {}, finished: true, ...range, ...change };
  await installation.log.append([{ topic: 'rejects', partition: 0, key: null, ...replayRecord.encode(replay) }]);
  expect(await installation.undelivered()).toHaveLength(count);
});
