import { describe, expect, test } from '@jest/globals';
import type { ReadRequest, RecordBatch } from '@tandem/log';
import { decodeDedupedHeaders } from '@tandem/records';
import { createMetrics } from '@tandem/runtime/telemetry';
import * as fc from 'fast-check';

import type { DedupSettings } from '../../src/index.ts';
import {
  bodiesOf,
  clockRecord,
  createInstance,
  emitted,
  recordOf,
  runToEnd,
  samplesOf,
  SETTINGS,
  type TestRequest,
  TOPICS,
} from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage } from '../support/simulated-log.ts';

const DAY = 86_400;
const PASS: DedupSettings = { ...SETTINGS, outOfOrder: { rule: 'pass', overrides: [] } };

/** Counts the passes over `deduped` that look for emitted samples. */
class CountingLog extends SimulatedLog {
  reads = 0;

  override read(read: ReadRequest): AsyncIterable<RecordBatch> {
    if (read.topic === TOPICS.deduped && read.isTransient === true) this.reads++;
    return super.read(read);
  }
}

/** Returns a request from replica a with samples of x at the given times. */
function request(at: number, times: readonly number[], more: Partial<TestRequest> = {}): TestRequest {
  return { at, replica: 'a', samples: times.map((seconds) => ['x', seconds]), ...more };
}

/** Returns one line per output record. A tilde marks out-of-order records. */
function outputOf(storage: SimulatedStorage): readonly string[] {
  return bodiesOf(storage).map((record) => {
    const decoded = decodeDedupedHeaders(record.headers);
    const mark = decoded.ok && decoded.headers.outOfOrder === true ? '~' : '';
    return mark + samplesOf(record).join(' ');
  });
}

async function runDedup(sent: readonly TestRequest[], settings: DedupSettings, storage = new SimulatedStorage()) {
  storage.append(TOPICS.samples, 0, sent.map(recordOf));
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const log = new SimulatedLog(storage);
  await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), metrics, settings }), log);
  return { storage, output: outputOf(storage), text: await metrics.render() };
}

describe('out-of-order samples', () => {
  test('are dropped with the rule drop, and counted separately from repeats', async () => {
    const sent = [request(10, [10]), request(30, [30]), request(31, [30, 20]), request(32, [20])];
    const { output, text } = await runDedup(sent, SETTINGS);
    expect(output).toEqual(['x@10', 'x@30']);
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="repeat"} 1');
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="out-of-order"} 2');
  });

  test('are emitted once if allowed, in a separate record after the rest of their request', async () => {
    const sent = [request(10, [10]), request(30, [30]), request(40, [20, 40, 15]), request(41, [20, 40, 15])];
    const { output, text, storage } = await runDedup(sent, PASS);
    expect(output).toEqual(['x@10', 'x@30', 'x@40', '~x@20 x@15']);
    expect(text).toContain('tandem_dedup_out_of_order_samples_total 2');
    expect(text).toContain('tandem_dedup_emitted_samples_total 5');
    expect(text).toContain('tandem_dedup_dropped_samples_total{reason="repeat"} 3');
    const last = bodiesOf(storage).at(-1)?.headers;
    expect(last).toMatchObject({ samples: '2', 'source-offset': '2', epoch: '1', replica: 'a' });
  });

  test.each([
    ['a pair', (sent: TestRequest): TestRequest => sent],
    ['a single sender', ({ at, samples }: TestRequest): TestRequest => ({ at, samples })],
  ])('of %s are emitted once, however old they are', async (_, sentBy) => {
    const late = [-40 * DAY, -9000, 99, 200];
    const first = [request(3700, [10, 200, 3670, 3680, 3690, 3700]), request(3701, late), request(3702, late)];
    const { storage } = await runDedup(first.map(sentBy), PASS);
    const { output } = await runDedup([sentBy(request(3703, [...late, 3700]))], PASS, storage);
    expect(output.slice(1)).toEqual([`~x@${-40 * DAY} x@-9000 x@99`]);
    expect(storage.records(TOPICS.rejects)).toEqual([]);
  });

  test('from before a failover are emitted, unless the other replica has supplied them', async () => {
    const ofB = (at: number, times: readonly number[]): TestRequest => request(at, times, { replica: 'b' });
    const before = [request(10, [-7200, 10]), request(30, [30])];
    const failover = [33, 48, 63, 78, 93].map((at) => ofB(at + 2, [at]));
    const { output, storage } = await runDedup([...before, ...failover, ofB(200, [-9000, -7200, -900])], PASS);
    expect(output.at(-1)).toBe('~x@-9000 x@-900');
    expect(storage.records(TOPICS.rejects)).toEqual([]);
  });

  test('of a long past do not cost a pass over the log for each request', async () => {
    const readsOf = async (requests: number): Promise<number> => {
      const past = Array.from({ length: requests }, (_, at) => request(11 + at, [(at - 50) * DAY]));
      const storage = new SimulatedStorage();
      storage.append(TOPICS.samples, 0, [request(10, [10]), ...past].map(recordOf));
      const log = new CountingLog(storage);
      await runToEnd(storage, createInstance({ log, leases: new ScriptedLeases(), settings: PASS }), log);
      expect(emitted(storage)).toHaveLength(1 + requests);
      return log.reads;
    };
    expect(await readsOf(30)).toBe(await readsOf(5));
  });

  test('are emitted once regardless of order, retries and restarts', async () => {
    const requests = fc.array(
      fc.array(
        fc.nat(40).map((step) => 15 * step),
        { minLength: 1, maxLength: 8 },
      ),
      { maxLength: 8 },
    );
    await fc.assert(
      fc.property(requests, requests, async (before, after) => {
        const { storage } = await runDedup(
          before.map((times, i) => request(600 + 50 * i, times)),
          PASS,
        );
        await runDedup(
          after.map((times, i) => request(1000 + 50 * i, times)),
          PASS,
          storage,
        );
        // What waits at a hole leaves once time has passed.
        storage.append(TOPICS.samples, 0, [clockRecord(1500)]);
        await runDedup([], PASS, storage);
        const sent = new Set([...before, ...after].flat().map((seconds) => `x@${seconds}`));
        expect(emitted(storage).toSorted()).toEqual([...sent].toSorted());
      }),
      { numRuns: 40 },
    );
  });

  test('are recognised as repeats after a restart', async () => {
    const { storage } = await runDedup([request(10, [10]), request(30, [30]), request(31, [20])], PASS);
    const { output } = await runDedup([request(32, [20]), request(33, [25]), request(34, [25])], PASS, storage);
    expect(output).toEqual(['x@10', 'x@30', '~x@20', '~x@25']);
  });

  test('count as repeats if they precede the seam, even after a restart', async () => {
    const dead = [request(10, [10]), request(30, [30])];
    const next = (at: number, times: readonly number[]): TestRequest => request(at, times, { replica: 'b' });
    const taken = [next(35, [33]), next(50, [48]), next(65, [63])];
    const late = [next(200, [63, 78]), next(201, [20]), next(202, [70])];
    const once = await runDedup([...dead, ...taken, ...late], PASS);
    expect(once.output.slice(-2)).toEqual(['x@78', '~x@70']);
    const { storage } = await runDedup([...dead, ...taken, ...late.slice(0, 1)], PASS);
    const twice = await runDedup(late.slice(1), PASS, storage);
    expect(twice.output).toEqual(once.output);
  });

  test('are dropped if they were already suppressed at a seam', async () => {
    const scrapes = [10, 20, 30].map((at) => request(at + 1, [at]));
    const next = [13, 23, 33, 43, 53, 63, 73].map((at) => request(at + 1, [at], { replica: 'b' }));
    const { output } = await runDedup(
      [...scrapes, ...next, request(65, [33], { replica: 'b' })].toSorted((a, b) => a.at - b.at),
      PASS,
    );
    expect(output).toEqual(['x@10', 'x@20', 'x@30', 'x@43', 'x@53', 'x@63', 'x@73']);
  });

  test('follow the cluster’s rule, then the tenant’s', async () => {
    const overrides = [
      { tenant: 't', rule: 'pass' as const },
      { tenant: 't', cluster: 't/strict', rule: 'drop' as const },
    ];
    const settings: DedupSettings = { ...SETTINGS, outOfOrder: { rule: 'drop', overrides } };
    const all = (more: Partial<TestRequest>): readonly TestRequest[] => [
      request(30, [30], more),
      request(31, [20], more),
    ];
    const { cluster, replica, ...unpaired } = { cluster: 'x', ...request(31, [20]) };
    expect([cluster, replica]).toEqual(['x', 'a']);
    const sent = [
      ...all({ cluster: 'easy' }),
      ...all({ cluster: 'strict' }),
      ...all({ tenant: 'u', cluster: 'easy' }),
      { ...unpaired, samples: [['x', 30]] as const },
      unpaired,
    ];
    const { output } = await runDedup(sent, settings);
    expect(output).toEqual(['x@30', '~x@20', 'x@30', 'x@30', 'x@30', '~x@20']);
  });
});
