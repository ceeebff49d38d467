import { describe, expect, test } from '@jest/globals';
import { VirtualClock } from '@tandem/testing';

import { ResponseReader } from '../../load/generator/connection.ts';
import { type ChannelEvents, type LoopResult, type Pace, runLoop } from '../../load/generator/loop.ts';

const ANSWER_MS = 25;

/** A server that takes the same time for every request, on one connection. */
class SlowServer {
  readonly clock = new VirtualClock(0);
  readonly sentAtMs: number[] = [];

  async load(pace: Pace, answer = ({ answered }: ChannelEvents) => answered()): Promise<LoopResult> {
    const open = (events: ChannelEvents) =>
      Promise.resolve({
        send: () => {
          this.sentAtMs.push(this.clock.now());
          this.clock.schedule(() => answer(events), ANSWER_MS);
        },
        close: () => undefined,
      });
    const ended: { is?: true } = {};
    const result = runLoop(open, 1, pace, this.clock).finally(() => (ended.is = true));
    result.catch(() => undefined);
    while (ended.is === undefined) {
      await new Promise(setImmediate);
      this.clock.advance(ANSWER_MS);
    }
    return result;
  }

  get gapsMs(): readonly number[] {
    return this.sentAtMs.slice(1).map((at, i) => at - (this.sentAtMs[i] ?? 0));
  }
}

describe('an open loop', () => {
  test('counts queueing time as latency', async () => {
    const { latencyMs } = await new SlowServer().load({ until: { requests: 3 }, requestsPerSecond: 100 });
    // Due after 0, 10 and 20 ms, answered after 25, 50 and 75.
    expect(latencyMs).toEqual({ p50: 40, p99: 55, max: 55 });
  });

  test('does not blame the generator for a slow server', async () => {
    const { lateMs } = await new SlowServer().load({ until: { requests: 3 }, requestsPerSecond: 100 });
    expect(lateMs?.max).toBe(0);
  });

  test('waits until a request is due even if a channel is free', async () => {
    const server = new SlowServer();
    const { latencyMs } = await server.load({ until: { requests: 4 }, requestsPerSecond: 10 });
    expect(server.gapsMs).toEqual([100, 100, 100]);
    expect(latencyMs.max).toBe(ANSWER_MS);
  });

  test('stops sending when its time is up', async () => {
    const { requests } = await new SlowServer().load({ until: { seconds: 1 }, requestsPerSecond: 10 });
    expect(requests).toBe(10);
  });
});

describe('a closed loop', () => {
  test('sends after each response and measures latency from sending', async () => {
    const server = new SlowServer();
    const { latencyMs, wallSeconds } = await server.load({ until: { requests: 3 } });
    expect(server.gapsMs).toEqual([ANSWER_MS, ANSWER_MS]);
    expect(latencyMs.max).toBe(ANSWER_MS);
    expect(wallSeconds).toBeGreaterThanOrEqual(0.075);
  });

  test('has no result when a request fails', async () => {
    const refused = new SlowServer().load({ until: { requests: 3 } }, ({ failed }) =>
      failed(new Error('answered 503')),
    );
    await expect(refused).rejects.toThrow('answered 503');
  });
});

describe('HTTP responses', () => {
  const push = (reader: ResponseReader, text: string) => reader.push(Buffer.from(text));

  test('are complete after the head if they have no body', () => {
    expect(push(new ResponseReader(), 'HTTP/1.1 204 No Content\r\nDate: now\r\n\r\n')).toEqual({
      status: 204,
      body: '',
    });
  });

  test('are assembled from several chunks', () => {
    const reader = new ResponseReader();
    expect(push(reader, 'HTTP/1.1 503 Service Unav')).toBeUndefined();
    expect(push(reader, 'ailable\r\nContent-Length: 5\r\n\r\nno')).toBeUndefined();
    expect(push(reader, 'pe\n')).toEqual({ status: 503, body: 'nope\n' });
    expect(push(reader, 'HTTP/1.1 204 No Content\r\n\r\n')).toEqual({ status: 204, body: '' });
  });

  test('are rejected if they are malformed', () => {
    expect(() => push(new ResponseReader(), 'SSH-2.0-x\r\n\r\n')).toThrow('cannot parse the response');
  });
});
