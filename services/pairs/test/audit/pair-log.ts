import { createDedup, dedupTopics } from '@tandem/dedup';
import { MemoryLeaseStore } from '@tandem/leases/memory';
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { fingerprintOf, shardOf } from '@tandem/prometheus/series';
import { clusterKey, encodeDedupedHeaders, encodeSamplesHeaders, shardKey } from '@tandem/records';
import { compress, encode } from '@tandem/remote-write';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';
import { until } from '@tandem/testing';

import { auditCluster, type AuditRequest, type ClusterAudit } from '../../src/audit/audit-cluster.ts';
import { auditSettings } from '../../src/audit/settings.ts';
import { dedupSettingsOf } from '../../src/config.ts';
import { configWith } from '../config.ts';
import { T0, TOPICS } from '../ha-log.ts';
import { SamplesLog } from '../samples-log.ts';

/** A sample that a replica sends. Times are in seconds after T0. */
export interface Sent {
  readonly name: string;
  readonly replica: string;
  readonly time: number;
  readonly at: number;
  readonly value: number | 'stale';
  /** A series without an instance has no job either, like the result of a rule. */
  readonly instance?: string;
  readonly job?: string;
  /** For output that did not pass on arrival. */
  readonly isFill?: boolean;
  readonly epoch?: number;
  /** Whether dedup loses it, although its replica is elected. */
  readonly isLost?: boolean;
}

/** Replica a scrapes on the interval, and b a third of it later. */
export function scrapes(name: string, every: number, { end = 1200, delay = 0 } = {}): Sent[] {
  return Array.from({ length: end / every }, (_, index) => index * every).flatMap((time) =>
    [time, time + every / 3].map((at, second) => {
      return { name, replica: second === 0 ? 'a' : 'b', time: at - delay, at, value: at };
    }),
  );
}

/** Both replicas scrape these series of one target every 15 s, and report its `up`. */
export function target(names: readonly string[], instance = 'api:80', end = 1200): Sent[] {
  const all = ['up', ...names].flatMap((name) => scrapes(name, 15, { end }));
  return all.map((one) => ({ ...one, instance, value: one.name === 'up' ? 1 : one.value }));
}

/** Gives a target another phase. */
export function later(sent: readonly Sent[], seconds: number): Sent[] {
  return sent.map((one) => ({ ...one, time: one.time + seconds, at: one.at + seconds }));
}

/** A replica's scrapes of a target fail in a span of time. The first of them ends all series but `up`. */
export function failing(sent: readonly Sent[], replica: string, from: number, to = Infinity): Sent[] {
  return sent.flatMap((one): Sent[] => {
    if (one.replica !== replica || one.time < from || one.time >= to) return [one];
    if (one.name === 'up') return [{ ...one, value: 0 }];
    return one.time < from + 15 ? [{ ...one, value: 'stale' }] : [];
  });
}

/** A replica removes a target. Like Prometheus, it dates the markers at the next scrape and sends them after another. */
export function removed(sent: readonly Sent[], replica: string, from: number): Sent[] {
  return sent.flatMap((one): Sent[] => {
    if (one.replica !== replica || one.time < from) return [one];
    return one.time < from + 15 ? [{ ...one, value: 'stale', at: one.at + 16 }] : [];
  });
}

/** Each replica scrapes itself, and b has run for longer. */
export function selfScrape(end = 1200): Sent[] {
  return target(['appended_total', 'goroutines'], 'localhost:9090', end).map((one) => ({
    ...one,
    value: one.name === 'appended_total' ? one.at + (one.replica === 'b' ? 1e6 : 0) : 1,
  }));
}

/** Leaves out what a replica would have sent in a span of time. */
export function without(sent: readonly Sent[], replica: string, from: number, to = Infinity): Sent[] {
  return sent.filter((one) => one.replica !== replica || one.at < from || one.at >= to);
}

/** Makes dedup lose what replica a sends in a span of time. */
export function losing(sent: readonly Sent[], from: number, to = Infinity): Sent[] {
  return sent.map((one) => (one.replica === 'a' && one.at >= from && one.at < to ? { ...one, isLost: true } : one));
}

export const SETTINGS = auditSettings(configWith());

const EMPTY_HISTOGRAM = {
  sum: 0,
  schema: 0,
  zeroThreshold: 0,
  resetHint: 0,
  customValues: [],
  negativeSpans: [],
  negativeDeltas: [],
  negativeCounts: [],
  positiveSpans: [],
  positiveDeltas: [],
  positiveCounts: [],
};

export interface Shape {
  readonly protocol?: '1.0' | '2.0';
  readonly replicaLabel?: string;
  readonly shards?: number;
  readonly isHistogram?: boolean;
}

/** The cluster t/prod in a log in memory. */
export class PairLog extends SamplesLog {
  readonly #shape: Shape;

  constructor(shape: Shape = {}) {
    super();
    this.#shape = shape;
  }

  /** Appends the input, and as its output at once what `emit` returns for it. All of it counts as committed. */
  async write(sent: readonly Sent[], emit?: (one: Sent) => readonly Sent[]): Promise<this> {
    const requests = Map.groupBy(
      sent.toSorted((a, b) => a.at - b.at),
      (one) => `${one.at} ${one.replica} ${this.#shardOf(one)}`,
    );
    for (const request of requests.values()) {
      const atMs = Math.round((request[0]?.at ?? 0) * 1000);
      const offset = await this.at(atMs, this.#record(request));
      const output = request.flatMap((one) => emit?.(one) ?? []);
      for (const part of Map.groupBy(output, ({ replica, isFill }) => `${replica} ${isFill}`).values())
        await this.at(atMs, this.#record(part, offset));
    }
    if (emit !== undefined) await this.commit();
    return this;
  }

  async commit(untilSeconds = Infinity): Promise<void> {
    let left = await this.log.partitions(TOPICS.samples);
    const member = await this.log.join({
      group: SETTINGS.group,
      topics: [TOPICS.samples],
      onClaim: async (claim) => {
        await claim.commit(await this.log.offsetAt(claim.topic, claim.partition, T0 + untilSeconds * 1000));
        left--;
        await new Promise((resolve) => claim.signal.addEventListener('abort', resolve));
      },
    });
    await until(() => left === 0, { what: 'the commits', intervalMs: 0 });
    await member.leave();
  }

  /** Runs the real dedup over all input of partition 0. */
  async dedup(dedup: object): Promise<this> {
    const now = (): number => this.nowMs;
    const service = createDedup({
      log: this.log,
      leases: new MemoryLeaseStore(),
      topics: dedupTopics('tandem.'),
      instance: 'one',
      now,
      settings: dedupSettingsOf(configWith({ commit_interval: '1ms', ...dedup })),
      logger: NO_LOGGER,
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      clock: SYSTEM_CLOCK,
    });
    const { end } = await this.log.bounds(TOPICS.samples, 0);
    await service.start(new AbortController().signal);
    const isDone = async (): Promise<boolean> =>
      ((await this.log.committed(SETTINGS.group, TOPICS.samples, 0)) ?? 0) >= end;
    await until(isDone, { what: 'dedup to process the log' });
    await service.stop();
    return this;
  }

  audit(request: Partial<AuditRequest> = {}): Promise<ClusterAudit> {
    return auditCluster({
      ...SETTINGS,
      log: this.log,
      topics: TOPICS,
      signal: new AbortController().signal,
      maxListed: 100,
      tenant: 't',
      cluster: 'prod',
      shards: this.#shape.shards ?? 1,
      fromMs: T0,
      toMs: this.nowMs,
      ...request,
    });
  }

  #shardOf({ name }: Sent): number {
    return shardOf(fingerprintOf([{ name: '__name__', value: name }]), this.#shape.shards ?? 1);
  }

  /** With a source offset the record is one of `deduped`. */
  #record(sent: readonly Sent[], sourceOffset?: number): OutgoingRecord {
    const { protocol = '1.0', replicaLabel, shards = 1, isHistogram = false } = this.#shape;
    const [first] = sent;
    if (first === undefined) throw new Error('a request needs a sample');
    const series = sent.map(({ name, replica, time, value, instance, job = 'api' }) => {
      const own = sourceOffset === undefined ? { [replicaLabel ?? '__replica__']: replica } : {};
      const target = instance === undefined ? {} : { instance, job };
      const labels = Object.entries({ __name__: name, ...own, ...target }).map(([label, text]) => ({
        name: label,
        value: text,
      }));
      const timestampMs = T0 + Math.round(time * 1000);
      if (value === 'stale') return { labels, samples: [{ timestampMs, value: NaN, stale: true }] };
      if (!isHistogram) return { labels, samples: [{ timestampMs, value }] };
      return { labels, samples: [], histograms: [{ timestampMs, message: { ...EMPTY_HISTOGRAM, countFloat: value } }] };
    });
    const times = sent.map(({ time }) => T0 + Math.round(time * 1000));
    const key = shards === 1 ? clusterKey('t', 'prod') : shardKey('t', 'prod', this.#shardOf(first));
    const partition = partitionOf(key, this.storage.partitions(TOPICS.samples));
    const common = {
      tenant: 't',
      pair: { cluster: 'prod', replica: first.replica },
      protocol,
      samples: sent.length,
      span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) },
      receivedAtMs: T0 + Math.round(first.at * 1000),
      ...(shards === 1 ? {} : { shard: this.#shardOf(first) }),
    };
    const headers =
      sourceOffset === undefined
        ? encodeSamplesHeaders({ ...common, downTargets: [], ...(replicaLabel === undefined ? {} : { replicaLabel }) })
        : encodeDedupedHeaders({
            ...common,
            epoch: first.epoch ?? 1,
            sourcePartition: partition,
            sourceOffset,
            ...(first.isFill === true ? { fill: sourceOffset } : {}),
          });
    const value = compress(encode(protocol === '1.0' ? 'v1' : 'v2', series));
    return { topic: sourceOffset === undefined ? TOPICS.samples : TOPICS.deduped, partition, key, value, headers };
  }
}

/** Emits what replica a sends, unless it is lost, and nothing else. */
export function onlyA(one: Sent): readonly Sent[] {
  return one.replica === 'a' && one.isLost !== true ? [one] : [];
}

/** Lists faults as `kind series from-to`, in seconds after T0. */
export function faultsOf({ faults }: { readonly faults: ClusterAudit['faults'] }): string[] {
  const seconds = (timeMs: number | null): string => (timeMs === null ? '' : String((timeMs - T0) / 1000));
  return faults
    .map(
      ({ kind, series, fromMs, toMs }) => `${kind} ${series?.replace(/\{.*/u, '')} ${seconds(fromMs)}-${seconds(toMs)}`,
    )
    .sort();
}
