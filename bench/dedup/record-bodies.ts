import { decode, encode } from '@tandem/remote-write';
import { launchPrometheus, until } from '@tandem/testing';

import { inflateBody } from '@tandem/system-tests/harness/data/decode-body';
import { TimedBody } from '@tandem/system-tests/harness/data/timed-body';
import { KubernetesExporter } from '@tandem/system-tests/harness/servers/kubernetes-exporter';
import { BodyRecorder } from '@tandem/system-tests/harness/servers/recorder';
import { type WorkloadId, WORKLOADS } from '../workloads.ts';

/** The bodies that a real Prometheus sent, by workload. */
export interface RecordedBodies {
  readonly version: string;
  readonly series: number;
  readonly intervalMs: number;
  readonly scrapes: number;
  bodies(workload: WorkloadId): readonly TimedBody[];
}

const INTERVAL_MS = 1000;
const SCRAPES = 5;
/** Any present-day time has the same size on the wire. */
const START_MS = 1_764_000_000_000;
/** The first scrapes are skipped because connections and shards are still starting. */
const SKIPPED_SCRAPES = 2;

/** Runs a real Prometheus against the exporter and records its requests for all workloads at once. */
export async function recordBodies(seed: number, series: number): Promise<RecordedBodies> {
  const exporter = await new KubernetesExporter(seed, series).start();
  const recorder = await new BodyRecorder().start();
  try {
    const version = await record(exporter, recorder);
    const kept = new Map(WORKLOADS.map(({ id, protocol }) => [id, timedBodies(protocol, recorder.bodies(nameOf(id)))]));
    return {
      version,
      series: exporter.series,
      intervalMs: INTERVAL_MS,
      scrapes: SCRAPES,
      bodies: (workload) => kept.get(workload) ?? [],
    };
  } finally {
    await recorder.stop();
    await exporter.stop();
  }
}

async function record(exporter: KubernetesExporter, recorder: BodyRecorder): Promise<string> {
  const prometheus = await launchPrometheus({ config: configOf(exporter, recorder) });
  try {
    const enough = (SKIPPED_SCRAPES + SCRAPES + 2) * exporter.series;
    await until(() => WORKLOADS.every(({ id, samples }) => recorder.bodies(nameOf(id)).length * samples > enough), {
      what: 'enough bodies of Prometheus',
      timeoutMs: 60_000,
      intervalMs: 200,
      detail: () => prometheus.process.output.tail(),
    });
    return prometheus.version;
  } finally {
    await prometheus.stop();
  }
}

function nameOf(workload: WorkloadId): string {
  return workload.replaceAll(/[./]/g, '-');
}

/**
 * Keeps the same number of scrapes of every series, exactly one interval apart. A busy machine makes Prometheus miss
 * scrapes, and the replay would then measure holes.
 */
function timedBodies(protocol: 'v1' | 'v2', sent: readonly Uint8Array[]): readonly TimedBody[] {
  const seen = new Map<string, { readonly phaseMs: number; count: number }>();
  const regular = new Map<number, number>();
  const bodies: TimedBody[] = [];
  for (const raw of sent.map(inflateBody)) {
    const decoded = decode(protocol, raw);
    if (!decoded.ok) throw new Error(decoded.problem.message);
    const kept = decoded.series.filter(({ labels, samples: [sample] }) => {
      const name = JSON.stringify(labels);
      const recordedMs = sample?.timestampMs ?? 0;
      const series = seen.getOrInsertComputed(name, () => ({ phaseMs: recordedMs % INTERVAL_MS, count: 0 }));
      regular.set(recordedMs, START_MS + series.phaseMs + series.count++ * INTERVAL_MS);
      return series.count > SKIPPED_SCRAPES && series.count <= SKIPPED_SCRAPES + SCRAPES;
    });
    if (kept.length === 0) continue;
    const body = new TimedBody(protocol, kept.length < decoded.series.length ? encode(protocol, kept) : raw);
    bodies.push(new TimedBody(protocol, inflateBody(body.withTimestamps((ms) => regular.get(ms) ?? ms).value)));
  }
  return bodies;
}

function configOf(exporter: KubernetesExporter, recorder: BodyRecorder): string {
  const jobs = exporter.paths.map((path, i) => ({
    job_name: `target-${i}`,
    metrics_path: path,
    honor_labels: true,
    static_configs: [{ targets: [`127.0.0.1:${exporter.port}`] }],
  }));
  const queues = WORKLOADS.map(({ id, protocol, samples }) => ({
    url: `${recorder.url}/${nameOf(id)}`,
    name: nameOf(id),
    ...(protocol === 'v2' ? { protobuf_message: 'io.prometheus.write.v2.Request' } : {}),
    metadata_config: { send: false },
    queue_config: { min_shards: 1, max_shards: 1, max_samples_per_send: samples, capacity: 20_000 },
  }));
  const external = { cluster: 'prod-eu-west-1', prometheus: 'monitoring/k8s', __replica__: 'prometheus-k8s-0' };
  const interval = `${INTERVAL_MS}ms`;
  const global = { scrape_interval: interval, scrape_timeout: interval, external_labels: external };
  // JSON is YAML.
  return JSON.stringify({ global, scrape_configs: jobs, remote_write: queues });
}
