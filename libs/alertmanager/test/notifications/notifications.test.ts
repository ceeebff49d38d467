import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';

import { alertHash } from '../../src/labels/alert-hash.ts';
import { decideNotification } from '../../src/notifications/decide-notification.ts';
import {
  applyNotification,
  claimStatusOf,
  entryExpiresAtMs,
  isUncertain,
  newerEntry,
  type NotificationEntry,
  notificationKey,
  type NotificationRecord,
  type TargetState,
} from '../../src/notifications/notification-log.ts';
import { labels } from '../fixtures.ts';

const MINUTE = 60_000;
const NOW = 1_000 * MINUTE;
const target = { groupKey: '{}:{a="1"}', receiver: 'team', integration: 'webhook', index: 0 };
const set = (...hashes: readonly number[]): ReadonlySet<string> => new Set(hashes.map(String));
const entry = (own: Partial<NotificationEntry> = {}): NotificationEntry => ({
  target,
  timestampMs: NOW,
  firing: set(),
  resolved: set(),
  receiverData: new Map(),
  expiresAtMs: NOW + 1,
  ...own,
});

describe('deciding whether to notify', () => {
  const known = (firing: readonly number[], resolved: readonly number[], ageMinutes: number): NotificationEntry =>
    entry({ firing: set(...firing), resolved: set(...resolved), timestampMs: NOW - ageMinutes * MINUTE });

  it.each([
    { firing: [2, 3, 4], reason: 'first notification' },
    { resolved: [2, 3, 4], reason: 'nothing firing' },
    { resolved: [2, 3, 4], isUncertain: true, reason: 'all alerts resolved' },
    { before: known([], [1], 9), resolved: [2], isUncertain: true, reason: 'all alerts resolved' },
    { before: known([1], [], 9), firing: [1], isUncertain: true, reason: 'unchanged' },
    { before: known([1, 2, 3], [], 9), firing: [2, 3, 4], reason: 'new alerts added' },
    { before: known([], [1], 9), firing: [2], reason: 'first notification' },
    { before: known([1, 2, 3], [], 1000), firing: [1, 2, 3], reason: 'repeat interval elapsed' },
    { before: known([1, 2, 3], [], 9), firing: [1, 2, 3], reason: 'unchanged' },
    { before: known([1, 2, 3], [], 10), firing: [1, 2, 3], reason: 'unchanged' },
    { before: known([1, 2, 3], [], 11), firing: [1, 2, 3], reason: 'repeat interval elapsed' },
    { before: known([1, 2, 3], [], 9), firing: [1, 2], reason: 'unchanged' },
    { before: known([], [1, 2, 3], 11), resolved: [3, 4, 5], reason: 'already resolved' },
    { before: known([1, 2], [3], 9), firing: [1], resolved: [2, 3], sendResolved: false, reason: 'unchanged' },
    { before: known([1, 2], [3], 9), firing: [1], resolved: [2, 3], reason: 'some alerts resolved' },
    { before: known([1, 2], [3], 9), resolved: [1, 2, 3], sendResolved: false, reason: 'all alerts resolved' },
    { before: known([1, 2], [3], 9), resolved: [1, 2, 3], reason: 'all alerts resolved' },
  ])('$reason: $firing are firing, $resolved resolved', ({ before, firing = [], resolved = [], ...rest }) => {
    const flush = { firing: set(...firing), resolved: set(...resolved), sendResolved: rest.sendResolved ?? true };
    const decision = decideNotification(before, {
      ...flush,
      isUncertain: rest.isUncertain,
      repeatIntervalMs: 10 * MINUTE,
      nowMs: NOW,
    });
    expect(decision.reason).toBe(rest.reason);
    expect(decision.send).toBe(!['nothing firing', 'unchanged', 'already resolved'].includes(rest.reason));
  });
});

describe('uncertainty about an unlogged notification', () => {
  const claim = { owner: 'a', id: '1', untilMs: NOW };

  it('arises when an unfinished claim expires after the last entry', () => {
    expect(isUncertain({ claim })).toBe(true);
    expect(isUncertain({ claim, entry: entry({ timestampMs: NOW - 1 }) })).toBe(true);
  });

  it('does not arise without a claim, or with an entry from after the claim expired', () => {
    expect(isUncertain({})).toBe(false);
    expect(isUncertain({ entry: entry() })).toBe(false);
    expect(isUncertain({ claim, entry: entry() })).toBe(false);
  });

  it('ends with the claim’s entry or release', () => {
    const sent: NotificationRecord = { kind: 'entry', entry: entry({ timestampMs: NOW - 1 }), claimId: '1' };
    const released: NotificationRecord = { kind: 'release', owner: 'a' };
    for (const record of [sent, released]) {
      expect(isUncertain(applyNotification({ claim }, record, NOW))).toBe(false);
    }
  });
});

/** These come from a notification log that Alertmanager 0.34 wrote. */
const HASHES: readonly (readonly [Readonly<Record<string, string>>, string])[] = [
  [{ alertname: 'X', cluster: 'y' }, '7b5c6048e9a025fe'],
  [{ alertname: 'ü', 'grafana.x': 'z ', a: 'b' }, '8cff7d1effa48763'],
];

describe('the notification log', () => {
  const entries = fc.nat(50).map((timestampMs) =>
    // Each timestamp stands for one notification, so entries with equal timestamps are equal.
    entry({ timestampMs, firing: set(timestampMs) }),
  );

  it('merges idempotently, commutatively and associatively', async () => {
    await fc.assert(
      fc.property(entries, entries, entries, (a, b, c) => {
        expect(newerEntry(a, a)).toEqual(a);
        expect(newerEntry(a, b)).toEqual(newerEntry(b, a));
        expect(newerEntry(newerEntry(a, b), c)).toEqual(newerEntry(a, newerEntry(b, c)));
      }),
    );
  });

  it('keeps the existing entry when timestamps are equal', () => {
    const known = entry({ firing: set(1) });
    const other = entry({ firing: set(2) });
    expect(newerEntry(known, other)).toBe(known);
  });

  it('keeps an entry for twice the repeat interval, and no longer than the retention', () => {
    expect(entryExpiresAtMs(10, { repeatIntervalMs: 100, groupIntervalMs: 5 }, 1000)).toBe(210);
    expect(entryExpiresAtMs(10, { repeatIntervalMs: 600, groupIntervalMs: 5 }, 1000)).toBe(1010);
  });

  it('keys a target by group, receiver, integration and index', () => {
    expect(notificationKey(target)).toBe('{}:{a="1"}:team/webhook/0');
  });

  it.each(HASHES)('hashes the labels %j like Alertmanager', (pairs, hash) => {
    expect(alertHash(labels(pairs))).toBe(hash);
    expect(alertHash(new Map([...labels(pairs)].toReversed()))).toBe(hash);
  });
});

describe('claims', () => {
  const claim = (id: string, untilMs: number): NotificationRecord => ({
    kind: 'claim',
    claim: { owner: `owner of ${id}`, id, untilMs },
  });
  const after = (...records: readonly (readonly [number, NotificationRecord])[]): TargetState =>
    records.reduce<TargetState>((state, [atMs, record]) => applyNotification(state, record, atMs), {});

  it('are active from their append until they expire', () => {
    const state = after([10, claim('a', 100)]);
    expect(claimStatusOf(state, 'a', 99)).toEqual({ kind: 'mine' });
    expect(claimStatusOf(state, 'b', 99)).toEqual({ kind: 'held', owner: 'owner of a', untilMs: 100 });
    expect(claimStatusOf(state, undefined, 99).kind).toBe('held');
    expect(claimStatusOf(state, 'a', 100)).toEqual({ kind: 'free' });
  });

  it('are ignored while another is active, and succeed after it expires', () => {
    expect(claimStatusOf(after([10, claim('a', 100)], [11, claim('b', 200)]), 'b', 50).kind).toBe('held');
    expect(claimStatusOf(after([10, claim('a', 100)], [100, claim('b', 200)]), 'b', 150)).toEqual({ kind: 'mine' });
  });

  it('can be renewed by their owner', () => {
    const state = after([10, claim('a', 100)], [50, claim('a', 200)], [150, claim('b', 300)]);
    expect(claimStatusOf(state, 'a', 199)).toEqual({ kind: 'mine' });
  });

  it('are ended only by their own entry or their owner’s release', () => {
    const sent: NotificationRecord = { kind: 'entry', entry: entry(), claimId: 'a' };
    const release: NotificationRecord = { kind: 'release', owner: 'owner of a' };
    expect(claimStatusOf(after([10, claim('a', 100)], [20, sent]), 'b', 30).kind).toBe('free');
    expect(claimStatusOf(after([10, claim('a', 100)], [20, release]), 'b', 30).kind).toBe('free');
    expect(claimStatusOf(after([10, claim('a', 100)], [20, { ...sent, claimId: 'b' }]), 'b', 30).kind).toBe('held');
    const other: NotificationRecord = { kind: 'release', owner: 'owner of b' };
    expect(claimStatusOf(after([10, claim('a', 100)], [20, other]), 'b', 30).kind).toBe('held');
  });

  it('have at most one holder for any sequence of records', async () => {
    const step = fc.record({
      id: fc.constantFrom('a', 'b', 'c'),
      gap: fc.nat(20),
      length: fc.integer({ min: 1, max: 60 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
        let state: TargetState = {};
        let nowMs = 0;
        for (const { id, gap, length } of steps) {
          nowMs += gap;
          const before = ['a', 'b', 'c'].find((other) => claimStatusOf(state, other, nowMs).kind === 'mine');
          state = applyNotification(state, claim(id, nowMs + length), nowMs);
          const holders = ['a', 'b', 'c'].filter((other) => claimStatusOf(state, other, nowMs).kind === 'mine');
          expect(holders).toEqual([before ?? id]);
        }
      }),
    );
  });
});
