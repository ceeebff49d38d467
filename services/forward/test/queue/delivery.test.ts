import { describe, expect, test } from '@jest/globals';
import { compress, encode } from '@tandem/remote-write';
import type { WriteOutcome } from '@tandem/remote-write/client';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { forwardSection } from '../../src/config/index.ts';
import { targetSettings } from '../../src/config/target.ts';
import type { PartitionObserver, WriteClient } from '../../src/observer.ts';
import type { Body } from '../../src/prepare/preparer.ts';
import type { Content } from '../../src/queue/after-failure.ts';
import { Delivery, type DeliveryOptions } from '../../src/queue/delivery.ts';
import { SetAside } from '../../src/queue/set-aside.ts';
import { TargetLimits } from '../../src/queue/target-limits.ts';

const DELIVERED: WriteOutcome = { outcome: 'delivered', status: 204 };
const ERROR_500 = { outcome: 'retry', reason: 'server-error', status: 500, message: 'it failed' } as const;

interface Case {
  readonly content?: Content;
  readonly failure?: WriteOutcome;
  /** A status that the target has already been shown to give to some data only. */
  readonly proven?: number;
}

function sampleOf(metric: string): Body {
  const series = { labels: [{ name: '__name__', value: metric }], samples: [{ value: 1, timestampMs: 1 }] };
  return { body: compress(encode('v1', [series])), protocol: 'v1', samples: 1 };
}

/** Each retry moves the clock on by a minute, and waits for nothing. */
function optionsFor(sender: WriteClient): DeliveryOptions {
  const { targets } = forwardSection.parse({ targets: [{ name: 'store', url: 'http://127.0.0.1/' }] });
  const [target] = targets.map(targetSettings);
  if (target === undefined) throw new Error('there is no target');
  let nowMs = 0;
  const now = (): number => nowMs;
  const observer: Partial<PartitionObserver> = {
    probed: () => undefined,
    settled: () => undefined,
    retry: () => {
      nowMs += 60_000;
    },
  };
  const { signal } = new AbortController();
  return {
    target: { ...target, queue: { ...target.queue, minBackoffMs: 0, maxBackoffMs: 0 } },
    sender,
    limits: new TargetLimits(target, NO_LOGGER, now),
    aside: new SetAside(now),
    observer: observer as PartitionObserver,
    stopping: signal,
    abandon: signal,
    now,
  };
}

/**
 * Sends a sample that fails once for each mark, and is accepted after the last. A mark says what the target does with
 * other samples after that failure: `+` takes them, `-` fails them, and `1` takes only the first.
 */
async function deliver(
  marks: string,
  { content = 'last', failure = ERROR_500, proven }: Case,
): Promise<{ readonly end: string; readonly attempts: number; readonly proven: readonly number[] }> {
  const request = sampleOf('suspect');
  let attempts = 0;
  let probes = 0;
  const takes = (body: Uint8Array): boolean => {
    if (body === request.body) {
      attempts++;
      probes = 0;
      return attempts > marks.length;
    }
    probes++;
    const mark = marks[attempts - 1];
    return mark === '+' || (mark === '1' && probes === 1);
  };
  const options = optionsFor({ send: ({ body }) => Promise.resolve(takes(body) ? DELIVERED : failure) });
  if (proven !== undefined) options.aside.proven.add(proven);
  const unsent = { bodies: () => [sampleOf('other')], tenants: () => [], isFull: () => false };
  const end = await new Delivery(undefined, unsent, options).send(request, content);
  return { end: typeof end === 'string' ? end : end.kind, attempts, proven: [...options.aside.proven] };
}

describe('a sample that keeps failing', () => {
  const always = '+'.repeat(20);

  // The first four failures get no probe, unless their status is proven.
  test.each<[string, string, Case]>([
    ['eight probes in a row have passed', '++++++++++++', {}],
    ['eight in a row have passed since one failed', '----+++-++++++++', {}],
    ['four have passed and its status is proven', '++++', { proven: 500 }],
    ['eight have passed and only another status is proven', '++++++++++++', { proven: 503 }],
  ])('is given up as soon as %s', async (_name, marks, given) => {
    const result = await deliver(marks, given);
    expect(result).toMatchObject({ end: 'unexplained', attempts: marks.length });
    expect(result.proven).toContain(500);
  });

  test.each<[string, string, Case]>([
    ['the target takes nothing', '-'.repeat(20), {}],
    ['only seven probes pass', '----+++++++', {}],
    ['many probes pass, but never eight in a row', '----+++++++-+++++++', {}],
    ['its status is proven, but never four pass in a row', '+++-+++-+++', { proven: 500 }],
    ['a balancer fails every other request', '1'.repeat(20), {}],
    ['the target asks for a pause', always, { failure: { ...ERROR_500, retryAfterMs: 1 } }],
    ['it times out', always, { failure: { outcome: 'retry', reason: 'timeout', message: 'no answer' } }],
    ['its connection breaks', always, { failure: { outcome: 'retry', reason: 'network', message: 'reset' } }],
  ])('is delivered in the end if %s', async (_name, marks, given) => {
    expect(await deliver(marks, given)).toMatchObject({ end: 'accepted-late', attempts: marks.length + 1 });
  });
});

describe('a request that can be divided', () => {
  test.each<[string, string, Content]>([
    ['at its fifth failure if a probe passes', '+++++', 'record'],
    ['only once a probe passes', '-------+', 'records'],
    ['at its first failure if it is a half already', '-', 'half'],
  ])('is halved %s', async (_name, marks, content) => {
    expect(await deliver(marks, { content })).toEqual({ end: 'stuck', attempts: marks.length, proven: [] });
  });
});
