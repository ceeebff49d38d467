import { describe, expect, it } from '@jest/globals';
import {
  type Alert,
  alertHash,
  decideNotification,
  type Notification,
  type NotificationEntry,
} from '@tandem/alertmanager';
import * as fc from 'fast-check';

import {
  type Delivery,
  FAILED,
  firing,
  Harness,
  type Instance,
  type InstanceOptions,
  SENT,
  START_MS,
} from './harness.ts';

const INTERVAL_MS = 20_000;
const STEP_MS = 5000;
const REPEAT_MS = 300_000;
const LENGTH_MS = 600_000;
/** A fault-free period follows, which lets pending notifications go out. */
const QUIET_MS = 250_000;

/**
 * A regression case. An instance that failed until its deadline released its claim just as it expired, so others
 * assumed it had died and sent a resolved notification without a firing one.
 */
const FAILS_UNTIL_THE_DEADLINE: Scenario = {
  instances: [
    { killedAtMs: undefined, latencyMs: 1, outage: undefined, skewMs: -200, wrongPosition: 0 },
    { killedAtMs: undefined, latencyMs: 20, outage: undefined, skewMs: 197, wrongPosition: 2 },
    { killedAtMs: undefined, latencyMs: 20, outage: undefined, skewMs: -102, wrongPosition: 0 },
  ],
  receiver: { fails: { fromMs: 14, toMs: 47_204 }, answerMs: [9000, 7000] },
  alerts: [
    { name: 'Y', n: '1', atMs: 5, lengthMs: 5001 },
    { name: 'Y', n: '2', atMs: 73_139, lengthMs: 199_992 },
  ],
};

/** A scenario of faults for the instances, the log and the receiver. */
interface Scenario {
  readonly instances: readonly {
    /** Time of the crash, in ms from the start. */
    readonly killedAtMs: number | undefined;
    readonly latencyMs: number;
    /** Periods in which the instance cannot reach the log. */
    readonly outage: Span | undefined;
    readonly skewMs: number;
    /** Overrides the position, to simulate a wrong view of the cluster. */
    readonly wrongPosition: number | undefined;
  }[];
  readonly receiver: {
    /** Periods in which the receiver returns 500. */
    readonly fails: Span | undefined;
    readonly answerMs: readonly [number, ...number[]];
  };
  readonly alerts: readonly {
    readonly name: string;
    readonly n: string;
    readonly atMs: number;
    readonly lengthMs: number;
  }[];
}

interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

const within = (span: Span | undefined, timeMs: number): boolean =>
  span !== undefined && timeMs - START_MS >= span.fromMs && timeMs - START_MS < span.toMs;

const span = fc
  .tuple(fc.integer({ min: 0, max: QUIET_MS - 80_000 }), fc.integer({ min: 1, max: 80_000 }))
  .map(([fromMs, length]) => ({ fromMs, toMs: fromMs + length }));
const sometimes = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.oneof({ weight: 2, arbitrary: fc.constant(undefined) }, { weight: 1, arbitrary });

const instance = fc.record({
  killedAtMs: sometimes(fc.nat(QUIET_MS)),
  latencyMs: fc.constantFrom(1, 20, 300),
  outage: sometimes(span),
  skewMs: fc.integer({ min: -200, max: 200 }),
  wrongPosition: sometimes(fc.nat(2)),
});
const world: fc.Arbitrary<Scenario> = fc.record({
  // The first instance survives, so that one is left to notify.
  instances: fc
    .tuple(instance, fc.array(instance, { maxLength: 4 }))
    .map(([first, others]) => [{ ...first, killedAtMs: undefined }, ...others]),
  receiver: fc.record({
    fails: sometimes(span),
    answerMs: fc.tuple(fc.constantFrom(1, 50, 4000, 9000), fc.constantFrom(1, 200, 7000)),
  }),
  alerts: fc.array(
    fc.record({
      name: fc.constantFrom('X', 'Y'),
      n: fc.constantFrom('1', '2', '3'),
      atMs: fc.nat(QUIET_MS - 30_000),
      lengthMs: fc.integer({ min: 5000, max: 200_000 }),
    }),
    { minLength: 1, maxLength: 6 },
  ),
});

async function play({
  instances,
  receiver,
  alerts,
}: Scenario): Promise<{ harness: Harness; alerts: readonly Alert[] }> {
  let requests = 0;
  const harness: Harness = new Harness({
    peerTimeoutMs: STEP_MS,
    route: { groupIntervalMs: INTERVAL_MS, repeatIntervalMs: REPEAT_MS },
    receiver: ({ beganMs }) => ({
      afterMs: receiver.answerMs[requests++ % receiver.answerMs.length] ?? 1,
      outcome: within(receiver.fails, beganMs) ? FAILED : SENT,
    }),
  });
  const actors: Instance[] = [];
  for (const [index, traits] of instances.entries()) {
    actors.push(await harness.instance(optionsOf(harness, traits, index)));
  }
  instances.forEach(({ killedAtMs }, index) => {
    if (killedAtMs !== undefined) harness.time.after(killedAtMs, () => actors[index]?.kill());
  });
  const posted: Alert[] = [];
  for (const { name, n, atMs, lengthMs } of alerts) {
    harness.time.after(atMs, () => {
      const endsAtMs = harness.time.nowMs + lengthMs;
      const alert = firing(harness.time, { alertname: name, n }, { endsAtMs });
      posted.push(alert);
      for (const actor of actors) deliver(harness, actor, alert);
    });
  }
  await harness.run(LENGTH_MS);
  for (const actor of actors) actor.kill();
  return { harness, alerts: posted };
}

function optionsOf(harness: Harness, traits: Scenario['instances'][number], index: number): InstanceOptions {
  return {
    name: `instance-${index}`,
    position: () => traits.wrongPosition ?? index,
    skewMs: traits.skewMs,
    network: {
      reachable: () => !within(traits.outage, harness.time.nowMs),
      latencyMs: () => traits.latencyMs,
    },
  };
}

/** An instance reads an alert some time after it was appended. */
function deliver(harness: Harness, actor: Instance, alert: Alert): void {
  harness.time.after(3, () => actor.put(alert));
}

/** Finds deliveries that were redundant given the earlier ones. */
function duplicates(deliveries: readonly Delivery[]): readonly Delivery[] {
  const notified = new Map<string, NotificationEntry>();
  const found: Delivery[] = [];
  for (const delivery of deliveries.toSorted((a, b) => a.endedMs - b.endedMs)) {
    const known = notified.get(delivery.key);
    const entry = entryOf(delivery.notification, delivery.endedMs);
    const flush = { firing: entry.firing, resolved: entry.resolved, sendResolved: true };
    // Tick times are unknown here, so a repeat is judged by its delivery time.
    if (!decideNotification(known, { ...flush, repeatIntervalMs: REPEAT_MS, nowMs: delivery.endedMs }).send) {
      found.push(delivery);
    }
    notified.set(delivery.key, entry);
  }
  return found;
}

function entryOf({ target, alerts }: Notification, timestampMs: number): NotificationEntry {
  const hashes = (resolved: boolean): ReadonlySet<string> =>
    new Set(alerts.filter((alert) => alert.resolved === resolved).map(({ labels }) => alertHash(labels)));
  const expiresAtMs = Number.MAX_SAFE_INTEGER;
  return { target, timestampMs, firing: hashes(false), resolved: hashes(true), receiverData: new Map(), expiresAtMs };
}

/** Finds groups whose final state was never delivered. */
function unnotified(deliveries: readonly Delivery[], alerts: readonly Alert[], nowMs: number): readonly string[] {
  const last = new Map<string, Delivery>();
  for (const delivery of deliveries) last.set(delivery.key, delivery);
  const expected = new Map<string, Set<string>>();
  for (const { labels, endsAtMs } of alerts) {
    const key = `{}:{alertname="${labels.get('alertname') ?? ''}"}`;
    const firingNow = expected.get(key) ?? new Set();
    if (endsAtMs > nowMs) firingNow.add(alertHash(labels));
    expected.set(key, firingNow);
  }
  return [...expected].flatMap(([key, firingNow]) => {
    const delivery = last.get(key);
    const notified = delivery === undefined ? new Set<string>() : entryOf(delivery.notification, 0).firing;
    const missing = [...firingNow].filter((hash) => !notified.has(hash));
    const unresolved = firingNow.size === 0 && notified.size > 0;
    return missing.length > 0 || unresolved
      ? [`${key}: ${missing.length} missing, ${unresolved ? 'not' : ''} resolved`]
      : [];
  });
}

describe('under random instance, log and receiver faults', () => {
  it('every group is eventually notified, with duplicates only around outages and crashes', async () => {
    const seen = { worlds: 0, deliveries: 0, doubles: 0, calm: 0 };
    await fc.assert(
      fc.property(world, async (setting) => {
        const { harness, alerts } = await play(setting);
        const calm = setting.instances.every(
          ({ killedAtMs, outage }) => killedAtMs === undefined && outage === undefined,
        );
        const failedOpen = harness.flushes.some(({ outcome }) => 'failOpen' in outcome && outcome.failOpen);
        seen.worlds += 1;
        seen.deliveries += harness.deliveries.length;
        seen.calm += calm ? 1 : 0;
        seen.doubles += duplicates(harness.deliveries).length;
        expect(harness.errors).toEqual([]);
        expect(unnotified(harness.deliveries, alerts, harness.time.nowMs)).toEqual([]);
        expect(calm && failedOpen).toBe(false);
        const excused = duplicates(harness.deliveries).filter((double) => !calm && isExcused(harness, setting, double));
        expect(duplicates(harness.deliveries)).toEqual(excused);
      }),
      { numRuns: 120, examples: [[FAILS_UNTIL_THE_DEADLINE]], endOnFailure: true },
    );
    // Check that the scenarios produced deliveries, including unavoidable duplicates.
    expect(seen.deliveries).toBeGreaterThan(seen.worlds);
    expect(seen.calm).toBeGreaterThan(3);
    expect(seen.doubles).toBeGreaterThan(0);
  });
});

/** A duplicate is acceptable if an instance lost the log or crashed around that time. */
function isExcused(harness: Harness, { instances }: Scenario, { key, beganMs }: Delivery): boolean {
  const failedOpen = harness.flushes.some(
    ({ flush, outcome }) => flush.target.groupKey === key && 'failOpen' in outcome && outcome.failOpen,
  );
  const died = instances.some(({ killedAtMs }) => killedAtMs !== undefined && START_MS + killedAtMs <= beganMs);
  const outage = instances.some((traits) => traits.outage !== undefined && START_MS + traits.outage.fromMs <= beganMs);
  return failedOpen || died || outage;
}
