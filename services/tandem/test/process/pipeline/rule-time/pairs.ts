// Pairs whose metrics `x` and `y` are each summed by a group of its own.
import { expectRight, sum } from './expected.ts';
import { type Queue, requestsOf, type Target } from './senders.ts';
import { Stage } from './stage.ts';

export const EVERY = 5;
const RULES = { xs: 'sum(x)', ys: 'sum(y)' };
export const XS = { rule: 'xs', metric: 'x', oracle: sum };
export const YS = { rule: 'ys', metric: 'y', oracle: sum };

export const atOnce = (at: number): number => at;
/** Prometheus' default queue sends what it has every five seconds. */
export const batched = (at: number): number => Math.floor(at / 5) * 5 + 5;
export const stalled =
  (from: number, until: number): Queue['arrival'] =>
  (at) =>
    at >= from && at < until ? until : batched(at);

export function pair(
  cluster: string,
  partition: number,
  targets: readonly Target[],
  arrival: Queue['arrival'],
): Queue[] {
  return ['a', 'b'].map((replica) => ({ cluster, partition, replica, targets, until: 600, arrival }));
}

export function targets(metric: string, every: number, ...offsets: number[]): Target[] {
  return offsets.map((offset) => ({ metric, every, offset }));
}

export function stageOf(queues: readonly Queue[], dedup = {}): Stage {
  return new Stage({ rules: RULES, interval: `${EVERY}s`, requests: requestsOf(queues), dedup });
}

/** Returns a step that waits for all evaluations of a rule that are older than a bound. */
export function within(stage: Stage, rule: string, seconds: number): () => Promise<void> {
  return () => stage.untilRecorded(rule, Math.floor((stage.now - seconds) / EVERY) * EVERY);
}

export const [ELECTED, STANDBY] = pair('c', 0, targets('x', 15, 0, 4, 11), batched) as [Queue, Queue];

/** Expects prompt results before and after a disturbance in the second and third minute, and right ones throughout. */
export async function expectRightThrough(queues: readonly Queue[]): Promise<void> {
  const stage = stageOf(queues);
  await stage.run(async () => {
    await stage.passTo(55, 5);
    await within(stage, 'xs', 15)();
    await stage.passTo(220, 5);
    await within(stage, 'xs', 20)();
    await expectRight(stage, XS, { from: 5, until: 200, every: EVERY });
  });
}
