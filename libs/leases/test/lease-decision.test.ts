import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';

import { checkLeaseRequest, decideLease, type LeaseOperation, parseLease } from '../src/lease-decision.ts';
import type { Lease } from '../src/lease.ts';

// The contract suite checks every cell of the transition table on every store.

const name = fc.constantFrom('a', 'b', 'c');
const claim = fc.record({
  cluster: fc.constant('t/eu'),
  replica: name,
  owner: name,
  epoch: fc.nat(5),
  electedAtMs: fc.nat(9),
  receivedAtMs: fc.nat(9),
});
const step = fc.record({
  operation: fc.constantFrom<LeaseOperation>('acquire', 'renew', 'handOver'),
  claim,
  ttlMs: fc.integer({ min: 1, max: 20 }),
  passesMs: fc.nat(10),
});

function expectNoStepBack(before: Lease | undefined, after: Lease | undefined): void {
  if (before === undefined || after === undefined) return;
  expect(after.epoch).toBeGreaterThanOrEqual(before.epoch);
  if (after.epoch > before.epoch) return;
  expect(after.replica).toBe(before.replica);
  expect(after.receivedAtMs).toBeGreaterThanOrEqual(before.receivedAtMs);
}

describe('decideLease', () => {
  test('epochs never decrease or change replica, and receivedAtMs never decreases within one', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
        let stored: Lease | undefined;
        let nowMs = 1000;
        for (const { operation, claim, ttlMs, passesMs } of steps) {
          nowMs += passesMs;
          const outcome = decideLease({ operation, claim, ttlMs, stored, nowMs });
          const left = outcome.outcome === 'granted' ? outcome.lease : outcome.current;
          const added = { ...claim, receivedAtMs: left?.receivedAtMs, expiresAtMs: nowMs + ttlMs };
          expect(left).toEqual(outcome.outcome === 'granted' ? added : stored);
          expectNoStepBack(stored, left);
          stored = left;
        }
      }),
    );
  });

  test('only the owner of an unexpired lease can renew or hand over', async () => {
    await fc.assert(
      fc.property(step, claim, fc.nat(20), ({ operation, claim, ttlMs }, held, nowMs) => {
        const stored = { ...held, expiresAtMs: 10 };
        const outcome = decideLease({ operation, claim, ttlMs, stored, nowMs });
        const allowed = operation === 'acquire' || (claim.owner === stored.owner && nowMs < 10);
        expect(outcome.outcome === 'granted' && !allowed).toBe(false);
      }),
    );
  });
});

test('an invalid request is rejected with the name of the field', () => {
  const good = { cluster: 't/eu', replica: 'a', owner: 'x', epoch: 0, electedAtMs: 0, receivedAtMs: 0 };
  expect(() => checkLeaseRequest(good, 1)).not.toThrow();
  for (const ttlMs of [0, -1, 0.5, Number.NaN, Infinity]) {
    expect(() => checkLeaseRequest(good, ttlMs)).toThrow(`cannot grant a lease for ${ttlMs} ms`);
  }
  for (const part of ['cluster', 'replica', 'owner'] as const) {
    expect(() => checkLeaseRequest({ ...good, [part]: '' }, 1)).toThrow(`its ${part} is empty`);
  }
  for (const part of ['epoch', 'electedAtMs', 'receivedAtMs'] as const) {
    expect(() => checkLeaseRequest({ ...good, [part]: -1 }, 1)).toThrow(`its ${part} is -1`);
    expect(() => checkLeaseRequest({ ...good, [part]: 2 ** 53 }, 1)).toThrow(RangeError);
  }
});

describe('parseLease', () => {
  const lease = { cluster: 't', replica: 'a', epoch: 1, owner: 'x', electedAtMs: 1, receivedAtMs: 2, expiresAtMs: 3 };

  test('ignores unknown fields', () => {
    expect(parseLease(JSON.stringify({ ...lease, more: 1 }))).toEqual(lease);
  });

  test.each(['', '{', 'null', '1', '[]', '{}', '"t"'])('rejects %j', (text) => {
    expect(parseLease(text)).toBeUndefined();
  });

  test('rejects a lease with a missing or mistyped field', () => {
    for (const part of Object.keys(lease)) {
      expect(parseLease(JSON.stringify({ ...lease, [part]: undefined }))).toBeUndefined();
      expect(parseLease(JSON.stringify({ ...lease, [part]: {} }))).toBeUndefined();
    }
  });
});
