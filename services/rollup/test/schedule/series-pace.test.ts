import { expect, test } from '@jest/globals';

import { SenderClock } from '../../src/schedule/sender-clock.ts';
import { SeriesPace } from '../../src/schedule/series-pace.ts';

/** A request has the samples of some series at one time, in seconds. */
type Request = readonly [at: number, ...series: number[]];

/** Returns the time in seconds before which neither of two series has another sample to come. */
function expectedAfter(requests: readonly Request[], cluster: string): number {
  const sender = new SenderClock({ tenant: 't', cluster });
  const selection = sender.selections.of([]);
  const pace = new SeriesPace();
  for (const series of [0, 1]) pace.open(series, series, selection);
  for (const [at, ...all] of requests) {
    const timeMs = at * 1000;
    sender.note({ oldestMs: timeMs, newestMs: timeMs, receivedAtMs: timeMs, heldFromMs: undefined });
    for (const series of all) pace.add(series, timeMs, 1);
  }
  selection.nextMs = Infinity;
  pace.survey();
  return selection.nextMs / 1000;
}

const TOGETHER: readonly Request[] = [0, 15, 30].map((at) => [at, 0, 1]);
const APART: readonly Request[] = [0, 15, 30].flatMap((at): Request[] => [
  [at, 0],
  [at, 1],
]);

test.each<[string, string, readonly Request[], number]>([
  ['is over if the sender makes one request per interval', '', [...TOGETHER, [45, 0]], 58.5],
  ['is waited for until that request has come', '', TOGETHER, 43.5],
  ['is waited for if the sender has several queues', '', [...APART, [45, 0], [60, 0], [75, 0], [90, 0]], 43.5],
  ['is waited for in a pair', 'eu', [...TOGETHER, [45, 0]], 36.75],
])('a series that stops without a stale marker %s', (_, cluster, requests, expectedFrom) => {
  expect(expectedAfter(requests, cluster)).toBe(expectedFrom);
});

test.each<[string, string, readonly number[], number, boolean]>([
  ['is not silent once that request would have come here too', '', [0, 15, 30, 45], 46, false],
  ['is waited for until then', '', [0, 15, 30, 45], 45.5, true],
  ['is waited for if the requests there are those of another sender', '', [1, 16, 31, 46], 50, true],
  ['is waited for if it has several queues', '', [0, 15, 15, 30, 45], 50, true],
  ['is waited for if it is a pair', 'eu', [0, 15, 30, 45], 50, true],
])('a sender that goes on only in another partition %s', (_, cluster, elsewhere, horizon, isWaitedFor) => {
  const senderOf = (times: readonly number[]): SenderClock => {
    const sender = new SenderClock({ tenant: 't', cluster });
    for (const timeMs of times.map((at) => at * 1000)) {
      sender.note({ oldestMs: timeMs, newestMs: timeMs, receivedAtMs: timeMs, heldFromMs: undefined });
    }
    return sender;
  };
  const nextRequest = senderOf([0, 15, 30]).nextRequestIn(senderOf(elsewhere), horizon * 1000);
  expect(nextRequest?.newestMs).toBe(isWaitedFor ? undefined : 45_000);
});
