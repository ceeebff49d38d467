import { describe, expect, test } from '@jest/globals';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { createIngest, type Ingest } from '../src/ingest.ts';
import { body, SETTINGS, T0 } from './requests.ts';

const MINUTE = 60_000;
const DAY = 1440 * MINUTE;

/** An ingest and its log on one machine, whose clock is `offMs` ahead. */
class Machine {
  offMs = 0;
  #elapsedMs = 0;
  readonly #now = (): number => T0 + this.#elapsedMs + this.offMs;
  readonly #storage = new MemoryLogStorage(this.#now);
  readonly #log = new MemoryLog(this.#storage);
  #ingest: Ingest | undefined;

  async start(): Promise<this> {
    await this.#log.createTopics([{ name: SETTINGS.topic, partitions: 1, policy: 'delete', maxRecordBytes: 1 << 16 }]);
    this.#ingest = createIngest({
      log: this.#log,
      reader: this.#log,
      settings: SETTINGS,
      logger: NO_LOGGER,
      now: this.#now,
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      clock: { now: () => this.#elapsedMs, schedule: () => () => undefined },
    });
    return this;
  }

  /** Lets 15 s pass, and sends a sample from a clock that is ahead. Returns the error of its arrival, or the status. */
  async send(aheadMs = 0): Promise<number | string> {
    this.#elapsedMs += 15_000;
    const trueMs = T0 + this.#elapsedMs;
    const bytes = Buffer.from(body([{ cluster: `c${aheadMs}`, replica: 'a', timestampMs: trueMs + aheadMs }]));
    const response = await this.#ingest?.routes[0]?.handler({
      method: 'POST',
      path: '',
      params: {},
      query: new URLSearchParams(),
      remoteAddress: '127.0.0.1',
      headers: { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' },
      signal: new AbortController().signal,
      readBody: () => Promise.resolve({ outcome: 'read', bytes }),
    });
    if (response?.status !== 204) return `status ${response?.status}`;
    return Number(this.#storage.partition(SETTINGS.topic, 0).records.at(-1)?.headers['received-at']) - trueMs;
  }

  async sendAll(aheadMs: readonly number[]): Promise<readonly (number | string)[]> {
    const results: (number | string)[] = [];
    for (const each of aheadMs) results.push(await this.send(each));
    return results;
  }
}

describe.each([-MINUTE, -20 * MINUTE, -3 * DAY])('a clock that goes back by %d ms', (offMs) => {
  test.each(['running', 'stopped'])('while ingest is %s loses nothing, and is believed again', async (when) => {
    const machine = await new Machine().start();
    await machine.send();
    machine.offMs = offMs;
    if (when === 'stopped') await machine.start();
    expect(new Set(await machine.sendAll(Array.from({ length: 100 }, () => 0)))).toEqual(new Set([0]));
    machine.offMs = 0;
    expect(await machine.sendAll([0, 15 * MINUTE])).toEqual([0, 'status 400']);
  });

  test('does not let in a sender that is ahead, or go by one that lags', async () => {
    const machine = await new Machine().start();
    await machine.send();
    machine.offMs = offMs;
    expect(await machine.sendAll([15 * MINUTE, 0, 0, DAY, offMs, -7 * DAY, 0])).toEqual([
      'status 400',
      0,
      0,
      'status 400',
      0,
      0,
      0,
    ]);
  });
});

test.each(['running', 'stopped'])(
  'a clock that was ahead and is put right while ingest is %s is believed, despite a sender that stays ahead',
  async (when) => {
    const machine = await new Machine().start();
    machine.offMs = DAY;
    await machine.send();
    machine.offMs = 0;
    if (when === 'stopped') await machine.start();
    expect(await machine.sendAll([15 * MINUTE, 0, 0, DAY, 0])).toEqual(['status 400', 0, 0, 'status 400', 0]);
  },
);
