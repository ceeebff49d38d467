import * as fc from 'fast-check';

import { FAILED, type Process, SENT, SimulatedCluster, START_MS } from './simulated-cluster.ts';

const CONFIG = `
route: { receiver: team, group_by: [alertname], group_wait: 1s, group_interval: 12s, repeat_interval: 1h }
receivers: [{ name: team }]
`;
/** All events happen within this time. */
const EVENTS_MS = 60_000;
/** A fault-free period of two flush deadlines, which lets pending notifications go out. */
const LENGTH_MS = 230_000;
/** The alerts of an instance that has died are resolved after this time. */
const PATIENCE_MS = 3_600_000;
const HEARTBEAT_MS = 2500;
const REPOST_MS = 10_000;

interface Span {
  readonly fromMs: number;
  readonly forMs: number;
}

/** A scenario of faults for the instances, the log and the receiver. */
export interface Scenario {
  readonly instances: readonly {
    readonly killedAtMs: number | undefined;
    /** Delay between the kill and the restart. Absent if the instance stays down. */
    readonly backAfterMs: number | undefined;
    readonly latencyMs: number;
    readonly skewMs: number;
    /** Periods in which the instance cannot reach the log. */
    readonly outage: Span | undefined;
  }[];
  readonly mode: 'all' | 'owners';
  readonly fails: Span | undefined;
  readonly answerMs: number;
  readonly posts: readonly {
    readonly to: number;
    readonly name: string;
    readonly n: string;
    readonly atMs: number;
    readonly lengthMs: number;
  }[];
}

const sometimes = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
  fc.option(arbitrary, { nil: undefined });
const span = fc.record({ fromMs: fc.nat(EVENTS_MS), forMs: fc.integer({ min: 1000, max: 20_000 }) });
const instance = fc.record({
  killedAtMs: sometimes(fc.nat(EVENTS_MS)),
  backAfterMs: sometimes(fc.integer({ min: 100, max: 20_000 })),
  latencyMs: fc.constantFrom(1, 20, 150),
  skewMs: fc.constantFrom(0, 0, 200, -200, 3000, -3000),
  outage: sometimes(span),
});
/** Random scenarios, a quarter of them without faults. */
export const world: fc.Arbitrary<Scenario> = fc.record({
  // The first instance always restarts, so that one is left to notify.
  instances: fc
    .tuple(instance, fc.array(instance, { maxLength: 4 }), fc.nat(3))
    .map(([first, others, calm]) =>
      [{ ...first, backAfterMs: first.backAfterMs ?? 1000 }, ...others].map((one) =>
        calm === 0 ? { ...one, killedAtMs: undefined, outage: undefined } : one,
      ),
    ),
  mode: fc.constantFrom('all' as const, 'owners' as const),
  fails: sometimes(span),
  answerMs: fc.constantFrom(1, 50, 4000),
  posts: fc.array(
    fc.record({
      to: fc.nat(4),
      name: fc.constantFrom('X', 'Y'),
      n: fc.constantFrom('1', '2'),
      atMs: fc.integer({ min: 2000, max: EVENTS_MS }),
      lengthMs: fc.oneof(
        { weight: 4, arbitrary: fc.integer({ min: 3000, max: 40_000 }) },
        { weight: 1, arbitrary: fc.constant(110_000) },
      ),
    }),
    { minLength: 1, maxLength: 6 },
  ),
});

function within(one: Span | undefined, nowMs: number): boolean {
  const ms = nowMs - START_MS;
  return one !== undefined && ms >= one.fromMs && ms < one.fromMs + one.forMs;
}

export interface Played {
  readonly world: SimulatedCluster;
  readonly alive: readonly Process[];
  /** True if there was no log outage and no crash. */
  readonly isCalm: boolean;
}

/** Returns the end of the last fault, in ms from the start. */
export function endOfTrouble({ instances, fails }: Scenario): number {
  const spans = [fails, ...instances.map(({ outage }) => outage)].map((one) =>
    one === undefined ? 0 : one.fromMs + one.forMs,
  );
  const lives = instances.map(({ killedAtMs, backAfterMs }) =>
    killedAtMs === undefined ? 0 : killedAtMs + (backAfterMs ?? 0),
  );
  return Math.max(...spans, ...lives);
}

export async function play({ instances, mode, fails, answerMs, posts }: Scenario): Promise<Played> {
  const cluster: SimulatedCluster = new SimulatedCluster({
    config: CONFIG,
    heartbeatMs: HEARTBEAT_MS,
    settings: { mode, peerTimeoutMs: 2000, alertsGcIntervalMs: 20_000 },
    receiver: ({ beganMs }) => ({ afterMs: answerMs, outcome: within(fails, beganMs) ? FAILED : SENT }),
  });
  const actors = new Map<number, Process>();
  instances.forEach((traits, index) => live(cluster, actors, { ...traits, index }));
  const takers = new Set<string>();
  for (const post of posts) postUntilOver(cluster, actors, post, takers);
  await cluster.run(LENGTH_MS);
  for (const { name } of actors.values()) takers.delete(name);
  if (takers.size > 0) await cluster.run(PATIENCE_MS);
  const isCalm = instances.every(({ killedAtMs, outage }) => killedAtMs === undefined && outage === undefined);
  return { world: cluster, alive: [...actors.values()], isCalm };
}

/** Starts an instance and schedules its faults. */
function live(
  cluster: SimulatedCluster,
  actors: Map<number, Process>,
  { index, killedAtMs, backAfterMs, outage, ...traits }: Scenario['instances'][number] & { readonly index: number },
): void {
  const reachable = (): boolean => !within(outage, cluster.time.nowMs);
  const start = (): void => {
    actors.set(index, cluster.start({ name: `instance-${index}`, ...traits, reachable }));
  };
  start();
  if (killedAtMs === undefined) return;
  cluster.time.after(killedAtMs, () => {
    actors.get(index)?.kill();
    actors.delete(index);
  });
  if (backAfterMs !== undefined) cluster.time.after(killedAtMs + backAfterMs, start);
}

/** Posts an alert again and again until it resolves, as Prometheus does. Adds each instance that takes it to `takers`. */
function postUntilOver(
  cluster: SimulatedCluster,
  actors: ReadonlyMap<number, Process>,
  { to, name, n, atMs, lengthMs }: Scenario['posts'][number],
  takers: Set<string>,
): void {
  const startsAtMs = START_MS + atMs;
  const endsAtMs = START_MS + atMs + lengthMs;
  for (let againMs = 0; againMs < lengthMs; againMs += REPOST_MS) {
    cluster.time.after(atMs + againMs, () => {
      const alive = [...actors.values()];
      const taker = alive[to % Math.max(1, alive.length)];
      if (taker !== undefined) takers.add(taker.name);
      void taker?.post({ labels: { alertname: name, n }, startsAtMs, endsAtMs });
    });
  }
}
