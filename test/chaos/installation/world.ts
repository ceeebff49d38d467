// What the monitored systems do. Nearly all of it follows from the time, so exporters and questions share one truth.
import type { Plan } from './plan.ts';

export const NAMESPACES = ['shop', 'mail'] as const;
export const CONTAINERS = 6;
/** Pods live for two minutes if the interval is 15 s. */
const POD_LIFE_INTERVALS = 8;
const POD_BIRTH_INTERVALS = 2;
const ERROR_INTERVALS = 5;
const PODS_PER_NAMESPACE = 4;
/** Counters are this old at the start, so a false reset shows as a leap. */
const AGE_SECONDS = 86_400;

export interface Pod {
  readonly namespace: string;
  readonly pod: string;
  readonly ip: string;
}

export class World {
  readonly plan: Plan;
  readonly originMs: number;

  constructor(plan: Plan, originMs: number) {
    this.plan = plan;
    this.originMs = originMs;
  }

  /** The value of every clock and counter. It grows by one a second, so it tells how old an answer is. */
  clock(atMs: number): number {
    return AGE_SECONDS + (atMs - this.originMs) / 1000;
  }

  /** The short-lived pods that run. Each is a target. */
  workers(atMs: number): string[] {
    const newest = Math.floor(this.#intervals(atMs) / POD_BIRTH_INTERVALS);
    const count = POD_LIFE_INTERVALS / POD_BIRTH_INTERVALS;
    return Array.from({ length: count }, (_, older) => `worker-${100 + newest - older}`);
  }

  /** The long-lived pods. In `shop`, one gets a new address between any two scrapes. */
  pods(atMs: number): Pod[] {
    return NAMESPACES.flatMap((namespace, subnet) =>
      Array.from({ length: PODS_PER_NAMESPACE }, (_, index) => {
        const moves = namespace === 'shop' ? Math.floor((this.#intervals(atMs) + index) / PODS_PER_NAMESPACE) : 0;
        return { namespace, pod: `${namespace}-${index}`, ip: `10.${subnet}.${index}.${100 + moves}` };
      }),
    );
  }

  /** The kinds of errors that have occurred so far. */
  errors(atMs: number): string[] {
    const count = Math.max(0, Math.floor(this.#intervals(atMs) / ERROR_INTERVALS));
    return Array.from({ length: count }, (_, index) => `E${index}`);
  }

  /** cAdvisor measures each container at its own uneven pace, which is at times slower than the scrapes. */
  measuredAtMs(container: number, atMs: number): number {
    const periodMs = this.plan.intervalMs * (0.7 + container / 20);
    const timeOf = (round: number): number =>
      Math.floor(this.originMs + periodMs * (round + 0.25 * (1 + Math.sin(round * 7 + container))));
    const round = Math.floor((atMs - this.originMs) / periodMs);
    return timeOf(round) <= atMs ? timeOf(round) : timeOf(round - 1);
  }

  #intervals(atMs: number): number {
    return (atMs - this.originMs) / this.plan.intervalMs;
  }
}
