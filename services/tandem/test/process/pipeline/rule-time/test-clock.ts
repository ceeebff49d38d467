import type { Log, ReadRequest, RecordBatch } from '@tandem/log';
import { delay } from '@tandem/testing';

import { START_MS } from './senders.ts';

/** The clock of a test. A real log stamps records by the machine's clock, so their times are translated. */
export class TestClock {
  nowMs = START_MS;
  /** The machine's time at which each of the test's times began. It is empty unless a log is translated. */
  readonly #steps: { readonly machineMs: number; readonly testMs: number }[] = [];

  async set(nowMs: number): Promise<void> {
    if (this.#steps.length > 0) {
      for (const beforeMs = Date.now(); Date.now() === beforeMs;) await delay(1);
      this.#steps.push({ machineMs: Date.now(), testMs: nowMs });
    }
    this.nowMs = nowMs;
  }

  translate(log: Log): Log {
    const steps = this.#steps;
    if (steps.length === 0) steps.push({ machineMs: 0, testMs: this.nowMs });
    const testMsOf = (ms: number): number => steps.findLast(({ machineMs }) => machineMs <= ms)?.testMs ?? START_MS;
    const machineMsOf = (ms: number): number => steps.find(({ testMs }) => testMs >= ms)?.machineMs ?? Date.now() + 1;
    return replacing(log, {
      offsetAt: (topic, partition, timeMs) => log.offsetAt(topic, partition, machineMsOf(timeMs)),
      async *read(request: ReadRequest): AsyncGenerator<RecordBatch> {
        for await (const batch of log.read(request)) {
          const records = batch.records.map((record) => {
            const { offset, key, value, headers, timestampMs } = record;
            return { offset, key, value, headers, timestampMs: testMsOf(timestampMs) };
          });
          yield { ...batch, records };
        }
      },
    });
  }
}

/** Returns a log with some of its methods replaced. */
export function replacing(log: Log, methods: Partial<Log>): Log {
  return new Proxy(log, {
    get: (_, name: keyof Log) =>
      methods[name] ?? (log[name] as ((...all: unknown[]) => unknown) | undefined)?.bind(log),
  });
}
