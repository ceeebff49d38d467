import { type OutgoingRecord, partitionOf, type RecordAppender, type RecordReader } from '@tandem/log';
import { clusterKey, headersOf, type Heartbeat, heartbeatRecord, type SamplesHeaders, spreadOf } from '@tandem/records';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

import type { IngestMetrics } from './metrics.ts';
import type { Part, Writable } from './plan/records.ts';
import type { IngestSettings } from './settings.ts';

export const HEARTBEAT_INTERVAL_MS = 1000;
/** Maximum replicas per heartbeat interval. Samples of further replicas are still appended. */
export const MAX_TALLIES = 1024;

interface HeartbeatOptions {
  readonly log: RecordAppender & Pick<RecordReader, 'partitions'>;
  readonly settings: Pick<IngestSettings, 'heartbeatsTopic' | 'spread'>;
  readonly metrics: IngestMetrics;
  readonly logger: Logger;
  readonly supervisor: Supervisor;
}

/** A replica's totals since its last heartbeat. */
type Tally = Writable<Omit<Heartbeat, 'shards' | 'perShard'>> & {
  perShard: Writable<Heartbeat['perShard'][number]>[];
  isGuest?: true;
  isLabel?: true;
};

/**
 * Reports once a second how much this instance has appended for each replica of a spread cluster. Dedup elects from
 * these heartbeats.
 *
 * Memory is bounded by one tally per replica and one pending batch. A failed batch is resent unchanged before newer
 * heartbeats. If the process is killed, unreported samples are still in the log, and the replica only looks silent until
 * its next heartbeat.
 */
export class Heartbeats implements Component {
  readonly name = 'heartbeats';
  readonly #options: HeartbeatOptions;
  readonly #logger: Logger;
  readonly #tallies = new Map<string, Tally>();
  /** Heartbeats whose append has not been acknowledged. */
  #pending: readonly OutgoingRecord[] = [];
  readonly #stopped = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: HeartbeatOptions) {
    this.#options = options;
    this.#logger = throttleLogger(options.logger);
  }

  /** Counts the shard records of a request that has been appended. */
  observe(parts: readonly Part[]): void {
    for (const { headers } of parts) {
      const { tenant, pair, shard } = headers;
      if (shard === undefined) continue;
      const name = JSON.stringify([tenant, pair?.cluster, pair?.replica, pair?.isGuest]);
      if (this.#tallies.has(name) || this.#tallies.size < MAX_TALLIES) {
        this.#tallies.set(name, count(headers, this.#tallies.get(name)));
      } else this.#options.metrics.heartbeats.inc({ outcome: 'dropped' });
    }
  }

  start(): void {
    const task = { name: 'heartbeats', problem: 'cannot send heartbeats', signal: this.#stopped.signal, isVital: true };
    this.#running = this.#options.supervisor.repeat(task, { intervalMs: HEARTBEAT_INTERVAL_MS }, () => this.#flush());
  }

  /** Stops the timer and makes one last attempt to flush. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#running;
    await this.#flush();
  }

  async #flush(): Promise<void> {
    const { log, settings, metrics } = this.#options;
    const { heartbeatsTopic: topic, spread } = settings;
    if (this.#pending.length + this.#tallies.size === 0) return;
    try {
      await this.#appendPending();
      const partitions = await log.partitions(topic);
      this.#pending = Array.from(this.#tallies.values(), ({ isGuest, isLabel, ...tally }) => {
        const key = clusterKey(tally.tenant, tally.cluster);
        const { shards } = spreadOf(spread, tally.tenant, tally.cluster);
        const perShard = tally.perShard.toSorted((a, b) => a.shard - b.shard);
        const { value, headers } = heartbeatRecord.encode({ ...tally, shards, perShard });
        return {
          topic,
          partition: partitionOf(key, partitions),
          key,
          value,
          headers: { ...headers, ...headersOf({ guest: isGuest, isLabel }) },
        };
      });
      this.#tallies.clear();
      await this.#appendPending();
    } catch (error) {
      metrics.heartbeats.inc({ outcome: 'failed' }, this.#pending.length + this.#tallies.size);
      this.#logger.warn({ error }, 'cannot append heartbeats of spread clusters; retrying');
    }
  }

  async #appendPending(): Promise<void> {
    if (this.#pending.length === 0) return;
    await this.#options.log.append(this.#pending);
    this.#options.metrics.heartbeats.inc({ outcome: 'appended' }, this.#pending.length);
    this.#pending = [];
  }
}

/** Adds a record to a tally. A resent one only extends the time ranges, so that it counts once towards the health. */
function count(headers: SamplesHeaders, tally = emptyTally(headers)): Tally {
  const { span, receivedAtMs, samples, upSamples = 0, downSamples = 0, shard = 0 } = headers;
  if (span !== undefined) {
    tally.minTimestampMs = Math.min(tally.minTimestampMs ?? Infinity, span.minTimestampMs);
    tally.maxTimestampMs = Math.max(tally.maxTimestampMs ?? -Infinity, span.maxTimestampMs);
  }
  tally.receivedFromMs = Math.min(tally.receivedFromMs, receivedAtMs);
  tally.receivedUntilMs = Math.max(tally.receivedUntilMs, receivedAtMs);
  tally.samples += samples;
  tally.upSamples += upSamples;
  tally.downSamples += downSamples;
  let ofShard = tally.perShard.find((other) => other.shard === shard);
  if (ofShard === undefined) tally.perShard.push((ofShard = { shard, samples: 0, downTargets: 0 }));
  ofShard.samples += samples;
  ofShard.downTargets += headers.downTargets.length;
  return tally;
}

function emptyTally({ tenant, pair, isLabel }: SamplesHeaders): Tally {
  const times = { minTimestampMs: null, maxTimestampMs: null, receivedFromMs: Infinity, receivedUntilMs: -Infinity };
  return {
    tenant,
    cluster: '',
    replica: '',
    ...pair,
    ...(isLabel && { isLabel }),
    samples: 0,
    upSamples: 0,
    downSamples: 0,
    perShard: [],
    ...times,
  };
}
