import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { launchVictoriaMetrics, type PrometheusPeer, type VictoriaMetricsPeer } from '@tandem/testing';

import type { Recording } from '../../harness/data/recording.ts';
import type { ClockTarget } from '../../harness/servers/clock-target.ts';
import { RecordingProxy } from '../../harness/servers/recording-proxy.ts';
import { KafkaAndRedis } from '../../harness/stage/backend.ts';
import { runAllSteps } from '../../harness/stage/cleanup.ts';
import type { Instance } from '../../harness/stage/instance.ts';
import { forwardTo, launchAlternating } from '../../harness/stage/pipeline.ts';
import { launchReplica } from '../../harness/stage/prometheus.ts';
import { untilElected } from '../../harness/stage/tandem-api.ts';
import { type Plan, UPDATE_TIMEOUT_MS } from './plan.ts';

/** Three Tandem processes on Kafka and Redis, and a store. All pairs share them, each as its own cluster. */
export interface Stage {
  readonly ingest: Instance;
  readonly dedup: Instance;
  readonly store: VictoriaMetricsPeer;
  stop(): Promise<void>;
}

export async function launchStage(plans: readonly Plan[]): Promise<Stage> {
  const [source, store] = await Promise.all([KafkaAndRedis.shared(), launchVictoriaMetrics()]);
  const ends: (() => unknown)[] = [() => store.stop(), () => source.stop()];
  const stop = (): Promise<void> => runAllSteps(ends);
  try {
    const config = `
dedup:
  update_timeout: ${UPDATE_TIMEOUT_MS}ms
  update_timeout_jitter: 1s
  overrides:
${plans.map(overrideOf).join('\n')}
${forwardTo({ victoria: store })}
`;
    const pipeline = await launchAlternating(await source.open(), config);
    ends.unshift(() => pipeline.stop());
    return { ingest: pipeline.fleet.first('ingest'), dedup: pipeline.fleet.first('dedup'), store, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

function overrideOf({ id, interval }: Plan): string {
  return `    - { cluster: ${id}, failover_timeout: ${interval.failoverTimeoutMs}ms }`;
}

/** The distribution's Prometheus sends remote write 1.0, and the newer one sends 2.0. */
type Version = 'packaged' | 'newer';

interface ReplicaOptions {
  readonly plan: Plan;
  readonly version: Version;
  readonly target: ClockTarget;
  readonly recording: Recording;
  readonly ingestUrl: string;
  /** The replica's clock error. */
  readonly offsetMs: number;
}

/** A real Prometheus that writes to ingest through a recording proxy. */
export class Replica {
  /** The value of its replica label. */
  readonly name: Version;
  readonly proxy: RecordingProxy;
  readonly #peer: PrometheusPeer;

  private constructor(name: Version, proxy: RecordingProxy, peer: PrometheusPeer) {
    this.name = name;
    this.proxy = proxy;
    this.#peer = peer;
  }

  static async launch({ plan, version, target, recording, ingestUrl, offsetMs }: ReplicaOptions): Promise<Replica> {
    const proxy = await new RecordingProxy({ replica: version, ingestUrl, offsetMs, recording }).start();
    try {
      const peer = await launchReplica({
        packaged: version === 'packaged',
        protobufMessage: version === 'newer' ? 'io.prometheus.write.v2.Request' : undefined,
        externalLabels: { cluster: plan.id, __replica__: version },
        jobs: { target: target.port },
        intervalMs: plan.interval.intervalMs,
        remoteWrite: [{ url: proxy.writeUrl, queue_config: { batch_send_deadline: plan.interval.batchDeadline } }],
      });
      return new Replica(version, proxy, peer);
    } catch (error) {
      await proxy.stop();
      throw error;
    }
  }

  get version(): string {
    return this.#peer.version;
  }

  async kill(): Promise<void> {
    await this.#peer.process.kill();
  }

  pause(): void {
    this.#peer.process.pause();
  }

  resume(): void {
    this.#peer.process.resume();
  }

  /** Restarts the killed process with an empty disk. */
  async startEmpty(): Promise<void> {
    await rm(join(this.#peer.dir, 'data'), { recursive: true, force: true });
    await this.#peer.process.start();
  }

  async stop(): Promise<void> {
    await this.proxy.stop();
    await this.#peer.stop();
  }
}

export interface Pair {
  readonly plan: Plan;
  readonly target: ClockTarget;
  readonly recording: Recording;
  /** The replica that is elected first and suffers the fault. */
  readonly elected: Replica;
  readonly standby: Replica;
}

export async function untilReplicaElected(stage: Stage, plan: Plan, replica: Replica): Promise<void> {
  const { intervalMs, failoverTimeoutMs } = plan.interval;
  await untilElected(stage.dedup.url, plan.id, replica.name, {
    timeoutMs: 60_000 + 4 * intervalMs + 3 * failoverTimeoutMs,
    intervalMs: 250,
  });
}
