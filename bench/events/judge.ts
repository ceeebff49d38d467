import type { DecodedSample } from '@tandem/remote-write';

import type { Clusters } from './clusters.ts';
import { PROBES } from './exporter.ts';
import { INTERVAL_MS, type Pod } from './pod.ts';

export interface ProbeSample extends Omit<DecodedSample, 'value'> {
  readonly pod: number;
  /** Its place in `PROBES`. */
  readonly probe: number;
}

export interface Faults {
  /** A pod was up for over 1.5 intervals without a sample, or has a stale marker from a time at which it was up. */
  gaps: number;
  /** A new sample is less than half an interval after the newest one, or before it. */
  doubles: number;
  /** A timestamp came again, as when a request is sent twice. */
  repeats: number;
}

interface History {
  readonly timestamps: Set<number>;
  newestMs: number;
  isStale: boolean;
}

/** Compares the probes that a store receives with what has happened to their pods. */
export class Judge {
  readonly #pods: Clusters['pods'];
  readonly #neighbour: Pod;
  readonly #histories = new Map<Pod, readonly History[]>();
  #neighbourMs: number;
  #faults: Faults = { gaps: 0, doubles: 0, repeats: 0 };

  constructor({ pods, neighbour }: Pick<Clusters, 'pods' | 'neighbour'>) {
    this.#pods = pods;
    this.#neighbour = neighbour;
    this.#neighbourMs = neighbour.startMs;
  }

  see(sample: ProbeSample): void {
    if (sample.pod === this.#neighbour.number) {
      this.#neighbourMs = Math.max(this.#neighbourMs, sample.timestampMs);
      return;
    }
    const pod = this.#pods.get(sample.pod);
    const history = pod && this.#historiesOf(pod)[sample.probe];
    if (pod === undefined || history === undefined) throw new Error(`nobody has sent ${JSON.stringify(sample)}`);
    const fault = faultOf(sample, pod, history);
    if (fault !== undefined) this.#faults[fault]++;
    history.timestamps.add(sample.timestampMs);
    if (sample.timestampMs <= history.newestMs) return;
    history.newestMs = sample.timestampMs;
    history.isStale = sample.stale;
  }

  /** Returns the faults since the last call. */
  takeFaults(): Faults {
    const faults = this.#faults;
    this.#faults = { gaps: 0, doubles: 0, repeats: 0 };
    return faults;
  }

  /** Returns the longest time for which a pod has been up since its newest sample. */
  oldestPodMs(nowMs: number): number {
    let oldestMs = 0;
    for (const pod of this.#pods.values()) {
      if (!pod.isUp(nowMs)) continue;
      for (const history of this.#historiesOf(pod)) oldestMs = Math.max(oldestMs, unseenMs(pod, history, nowMs));
    }
    return oldestMs;
  }

  neighbourAgeMs(nowMs: number): number {
    return nowMs - this.#neighbourMs;
  }

  /** Counts the probes of failed and ended pods that no stale marker has ended. */
  unended(nowMs: number): number {
    const gone = [...this.#pods.values()].filter((pod) => pod.startMs <= nowMs && !pod.isUp(nowMs));
    return gone.flatMap((pod) => this.#historiesOf(pod)).filter(({ isStale }) => !isStale).length;
  }

  #historiesOf(pod: Pod): readonly History[] {
    let histories = this.#histories.get(pod);
    if (histories === undefined) {
      histories = PROBES.map(() => ({ timestamps: new Set(), newestMs: -Infinity, isStale: false }));
      this.#histories.set(pod, histories);
    }
    return histories;
  }
}

function faultOf({ timestampMs, stale }: ProbeSample, pod: Pod, history: History): keyof Faults | undefined {
  if (history.timestamps.has(timestampMs)) return 'repeats';
  if ((stale && pod.isUp(timestampMs)) || unseenMs(pod, history, timestampMs) > 1.5 * INTERVAL_MS) return 'gaps';
  const leastStepMs = stale || history.isStale ? 0 : INTERVAL_MS / 2;
  return timestampMs - history.newestMs < leastStepMs ? 'doubles' : undefined;
}

/** Returns for how long the pod has been up without a sample at the store, as of a given time. */
function unseenMs(pod: Pod, { newestMs }: History, atMs: number): number {
  const uptime = pod.lastUptime(atMs);
  return uptime === undefined ? 0 : Math.min(atMs, uptime.toMs) - Math.max(newestMs, uptime.fromMs);
}
