import { describe, expect, test } from '@jest/globals';

import { Sender } from '../../src/engine/leaves/sender.ts';

/** Notes a record whose samples lie between two seconds. */
function deliver(sender: Sender, at: number, oldest: number, newest = oldest): void {
  sender.note({ oldestMs: oldest * 1000, newestMs: newest * 1000, receivedAtMs: at * 1000, heldFromMs: undefined });
}

/** Returns a sender whose samples have taken a second, and which pauses after second 21. */
function punctual(): Sender {
  const sender = new Sender({ tenant: 't', cluster: 'c' });
  for (let second = 0; second <= 20; second += 2) deliver(sender, second + 1, second);
  return sender;
}

function completeAt(sender: Sender, second: number): number {
  sender.settle(second * 1000);
  return sender.completeMs(second * 1000) / 1000;
}

describe('a sender that has paused', () => {
  test('is as fast as before once no more of its backlog comes', () => {
    const sender = punctual();
    deliver(sender, 121, 22, 120);
    const complete = [123, 125, 127].map((second) => {
      deliver(sender, second, second - 1);
      return completeAt(sender, second);
    });
    expect(complete).toEqual([23, 25, 125]);
  });

  test('is so too after a backlog that took minutes', () => {
    const sender = punctual();
    for (let at = 621; at <= 921; at++) deliver(sender, at, Math.min(at - 1, 22 + 3 * (at - 621)));
    deliver(sender, 923, 922);
    expect(completeAt(sender, 923)).toBe(921);
  });

  test('is waited for while one of its queues still delivers old samples', () => {
    const sender = punctual();
    for (let at = 121; at <= 141; at += 4) {
      deliver(sender, at, at - 99);
      deliver(sender, at + 1, at);
    }
    expect(completeAt(sender, 144)).toBeLessThan(45);
  });

  test('is waited for if its backlog stalls', () => {
    const sender = punctual();
    deliver(sender, 121, 22, 70);
    expect(completeAt(sender, 140)).toBeLessThan(70);
  });

  test('is waited for while a selected series has not come back', () => {
    const sender = punctual();
    Object.assign(sender.selectionOf([]), { intervalMs: 2000, nextMs: 21_000 });
    deliver(sender, 121, 22, 120);
    deliver(sender, 131, 130);
    expect(completeAt(sender, 131)).toBe(31);
  });
});

test('a sender that always holds its samples for long has no backlog', () => {
  const sender = new Sender({ tenant: 't', cluster: 'c' });
  for (let at = 30; at <= 300; at += 30) deliver(sender, at, at - 29, at);
  expect(completeAt(sender, 320)).toBe(290);
});
