// What a pod exposes. It follows from the time alone, so both replicas see the same process.
import { classicHistogram, family, nativeHistogram, type Observations, plain, summary } from './exposition.ts';

export const SUMMARY = 'gc_pause_seconds';
/** The traffic of each route rises and falls by this share of its mean. */
export const SWING = 0.25;
export const PERIOD_MS = 600_000;

/** Requests per second and route, by status code. */
const CODES = { 200: 200, 404: 30, 500: 10 };
/** The same by latency bucket, for two kinds of requests. Their mix changes, and so do the quantiles. */
const FAST = [20, 50, 70, 40, 15, 5, 0, 0, 0, 0];
const SLOW = [0, 0, 0, 2, 5, 10, 12, 7, 3, 1];
const FIRST_BUCKET = -8;

export interface Pod {
  /** How busy it is, compared with others. */
  readonly weight: number;
  readonly startedMs: number;
}

export function metricsOf({ weight, startedMs }: Pod, routes: number, nowMs: number): Buffer {
  const angle = (timeMs: number, shift: number): number => (2 * Math.PI * timeMs) / PERIOD_MS + shift;
  const load = (shift: number): number => weight * (1 + SWING * Math.cos(angle(nowMs, shift)));
  /** The integral of the load since the start, in seconds. */
  const work = (shift: number): number => {
    const swung = (Math.sin(angle(nowMs, shift)) - Math.sin(angle(startedMs, shift))) / (2 * Math.PI);
    return (weight * (nowMs - startedMs + SWING * PERIOD_MS * swung)) / 1000;
  };
  const latencies = (route: number): Observations => ({
    first: FIRST_BUCKET,
    counts: FAST.map((fast, at) => Math.floor(fast * work(route) + (SLOW[at] ?? 0) * work(route + 2))),
  });
  const all = Array.from({ length: routes }, (_, route) => route);
  const byRoute = <Value>(valueOf: (route: number) => Value) =>
    all.map((route) => [{ route: `/${route}` }, valueOf(route)] as const);
  const requests = all.flatMap((route) =>
    Object.entries(CODES).map(
      ([code, perSecond]) => [{ route: `/${route}`, code }, plain(Math.floor(perSecond * work(route)))] as const,
    ),
  );
  const classic = byRoute((route) => classicHistogram(latencies(route)));
  const native = byRoute((route) => nativeHistogram(latencies(route)));
  const inFlight = byRoute((route) => plain(Math.round(50 * load(route))));
  const pauses = Math.floor(20 * work(0));
  const quantiles = [0.5, 0.99].map((rank) => [rank, rank * load(0)] as const);
  return Buffer.concat([
    family('requests_total', 'counter', requests),
    family('request_seconds', 'histogram', classic),
    family('backend_seconds', 'histogram', native),
    family('requests_in_flight', 'gauge', inFlight),
    family(SUMMARY, 'summary', [[{}, summary(pauses, pauses / 100, quantiles)]]),
  ]);
}
