import type { ScrapeTemplate } from '../paced/scrape-template.ts';
import type { Pod } from './pod.ts';
import type { Shard } from './shard.ts';

export interface ReplicaSettings {
  readonly cluster: number;
  readonly replica: number;
  readonly template: ScrapeTemplate;
  readonly intervalMs: number;
  /** Prometheus calls this `batch_send_deadline`. */
  readonly deadlineMs: number;
  readonly shards: readonly Shard[];
}

interface ScrapeLoop {
  readonly pod: Pod;
  nextMs: number;
  /** The outcome of the last scrape since the replica started. */
  last: 'none' | 'up' | 'down';
}

/** A Prometheus that scrapes pods and fills requests. It has no clock of its own. */
export class Replica {
  readonly settings: ReplicaSettings;
  readonly #loops = new Set<ScrapeLoop>();
  #runsFromMs = Infinity;

  constructor(settings: ReplicaSettings) {
    this.settings = settings;
  }

  /** The offset of a target's scrapes survives a restart. */
  discover(pod: Pod, offsetMs: number): void {
    this.#loops.add({ pod, nextMs: pod.startMs + offsetMs, last: 'none' });
  }

  start(atMs: number): void {
    this.#runsFromMs = atMs;
  }

  /** Sends what it has scraped. Like Prometheus, it writes no stale markers when it stops. */
  stop(nowMs: number): void {
    for (const shard of this.settings.shards) shard.flush(nowMs);
    for (const loop of this.#loops) loop.last = 'none';
    this.#runsFromMs = Infinity;
  }

  kill(nowMs: number): void {
    for (const shard of this.settings.shards) shard.drop();
    this.stop(nowMs);
  }

  /** Does all that is due. */
  advance(nowMs: number): void {
    const { intervalMs, deadlineMs, shards } = this.settings;
    for (const loop of this.#loops) {
      for (; loop.nextMs <= nowMs && loop.nextMs < loop.pod.endMs; loop.nextMs += intervalMs) {
        if (loop.nextMs >= this.#runsFromMs) this.#scrape(loop, nowMs);
      }
      // Prometheus stamps a removed target's stale markers with its next scrape time, and sends them 1.1 intervals later.
      if (loop.nextMs + 1.1 * intervalMs <= nowMs) this.#end(loop, nowMs);
    }
    for (const shard of shards) shard.flush(nowMs, deadlineMs);
  }

  #scrape(loop: ScrapeLoop, nowMs: number): void {
    const { template, cluster, replica } = this.settings;
    const { pod, nextMs, last } = loop;
    const isUp = pod.isUp(nextMs);
    template.set({ cluster, replica, pod: pod.number }, nextMs, isUp ? (nextMs - pod.startMs) / 1000 : 'stale');
    if (!isUp) template.reportFailure();
    else if (last !== 'up') template.reportNewSeries();
    this.#append(pod, isUp || last === 'up' ? 0 : template.reportFrom, nowMs);
    loop.last = isUp ? 'up' : 'down';
  }

  #end(loop: ScrapeLoop, nowMs: number): void {
    const { template, cluster, replica } = this.settings;
    this.#loops.delete(loop);
    if (loop.last === 'none') return;
    template.set({ cluster, replica, pod: loop.pod.number }, loop.nextMs, 'stale');
    this.#append(loop.pod, loop.last === 'up' ? 0 : template.reportFrom, nowMs);
  }

  /** The series are dealt out in turn, so every shard has a part of every scrape. */
  #append(pod: Pod, from: number, nowMs: number): void {
    const { template, shards } = this.settings;
    template.messages.forEach((series, index) => {
      if (index >= from) shards[(pod.number + index) % shards.length]?.add(series, nowMs);
    });
  }
}
