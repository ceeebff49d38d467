import type { LeaseStore } from '@tandem/leases';
import type { Log, LogRecord } from '@tandem/log';
import {
  type BodyProtocol,
  clusterKey,
  decodeDedupedHeaders,
  encodeSamplesHeaders,
  isWatermark,
  tenantKey,
  unpairedKey,
  watermarkOf,
} from '@tandem/records';
import { compress, decode, decompress, encode } from '@tandem/remote-write';
import { createMetrics, type Logger, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import { createDedup, type DedupService, type DedupSettings, dedupTopics } from '../../src/index.ts';
import { CountingClock } from './counting-clock.ts';
import type { SimulatedLog, SimulatedStorage, TestRecord } from './simulated-log.ts';

export const TOPICS = dedupTopics('');
export const T0 = 1_700_000_000_000;

export const SETTINGS: DedupSettings = {
  group: 'dedup',
  elections: {
    updateTimeoutMs: 15_000,
    updateTimeoutJitterMs: 5_000,
    failoverTimeoutMs: 30_000,
    learned: null,
    failoverSampleTimeoutMs: 0,
    maxClusters: 100,
    maxReplicas: 16,
    idleTimeoutMs: 1_800_000,
    forgetAfterMs: 86_400_000,
    handover: { enabled: true, margin: 0.25, evaluations: 4, coolDownMs: 600_000 },
  },
  outOfOrder: { rule: 'drop', overrides: [] },
  watermark: { delayMs: 70_000, timeoutMs: 120_000 },
  replicaLabel: '__replica__',
  replayWindowMs: 60_000,
  commitIntervalMs: 1,
  commitSpacingMs: 0,
  commitBytes: 65_536,
  maxDecodedBytes: 1_000_000,
  maxRecordBytes: 100_000,
  leaseTtlMs: 60_000,
};

/** A series name and a time in seconds from T0. */
export type Sample = readonly [series: string, seconds: number];

/** A remote write request. Times are in seconds from T0. */
export interface TestRequest {
  readonly at: number;
  readonly tenant?: string;
  /** Non-HA requests have no replica. */
  readonly replica?: string;
  /** The tenant's own replica label, which is also written to the record's headers. */
  readonly replicaLabel?: string;
  readonly cluster?: string;
  /** Whether its series have the cluster label without a replica label. */
  readonly isAgent?: boolean;
  readonly isGuest?: true;
  /** The cluster whose sender has scraped the guests. */
  readonly host?: string;
  /** The header `up-labels`, such as `2,region=eu,pod`. */
  readonly upLabels?: string;
  readonly samples: readonly Sample[];
  readonly protocol?: BodyProtocol;
  /** The instance of all its series. Without it, each series is a target of its own. */
  readonly instance?: string | undefined;
}

/** Returns a sample value that identifies the replica by the length of its name. */
export function valueOf(replica: string | undefined, seconds: number): number {
  return (replica ?? '').length * 1000 + seconds;
}

/** `up of db` stands for the `up` series of target `db`. */
function isUp(series: string): boolean {
  return series.startsWith('up of ');
}

/** Returns the record that ingest would write for a request. */
export function recordOf({ at, replica, replicaLabel, samples, ...more }: TestRequest): TestRecord {
  const { tenant = 't', cluster = 'c', protocol = '1.0' } = more;
  const labels = (name: string) => [
    { name: '__name__', value: isUp(name) ? 'up' : name },
    ...(isUp(name) || more.instance !== undefined
      ? [
          { name: 'instance', value: more.instance ?? name },
          { name: 'job', value: 'j' },
        ]
      : []),
    ...(more.isAgent === true ? [{ name: 'cluster', value: cluster }] : []),
    ...(replica === undefined
      ? []
      : [
          { name: replicaLabel ?? '__replica__', value: replica },
          { name: 'cluster', value: cluster },
        ]),
  ];
  const body = encode(
    protocol === '1.0' ? 'v1' : 'v2',
    samples.map(([name, seconds]) => ({
      labels: labels(name),
      samples: [{ value: valueOf(replica, seconds), timestampMs: T0 + seconds * 1000 }],
    })),
  );
  const times = samples.map(([, seconds]) => T0 + seconds * 1000);
  return {
    timestampMs: T0 + at * 1000,
    key: replica === undefined ? unpairedKey(tenant, 0) : clusterKey(tenant, cluster),
    value: compress(body),
    headers: encodeSamplesHeaders({
      tenant,
      ...(replica === undefined ? {} : { pair: { cluster, replica, ...(more.isGuest && { isGuest: true }) } }),
      protocol,
      samples: samples.length,
      ...(times.length === 0
        ? {}
        : { span: { minTimestampMs: Math.min(...times), maxTimestampMs: Math.max(...times) } }),
      receivedAtMs: T0 + at * 1000,
      downTargets: [],
      upSamples: samples.filter(([name]) => isUp(name) || name === 'up').length,
      ...(replicaLabel === undefined ? {} : { replicaLabel }),
      ...(more.host === undefined ? {} : { host: more.host }),
      ...(more.upLabels === undefined ? {} : { upLabels: more.upLabels }),
    }),
  };
}

const CLOCK_KEY = tenantKey('t');
const EMPTY_BODY = compress(new Uint8Array());

/** Returns the empty request with which dedup moves the time of an idle partition on. */
export function clockRecord(at: number): TestRecord {
  const timestampMs = Math.round(T0 + at * 1000);
  const headers = encodeSamplesHeaders({
    tenant: 't',
    protocol: '1.0',
    samples: 0,
    receivedAtMs: timestampMs,
    downTargets: [],
  });
  return { timestampMs, key: CLOCK_KEY, value: EMPTY_BODY, headers };
}

/** Returns the samples of a `deduped` record as `series@seconds`. */
export function samplesOf(record: LogRecord): readonly string[] {
  const headers = decodeDedupedHeaders(record.headers);
  if (!headers.ok || record.value === null) throw new Error(headers.ok ? 'no value' : headers.problem);
  const body = decompress(record.value, 1_000_000);
  const decoded = body.ok ? decode(headers.headers.protocol === '1.0' ? 'v1' : 'v2', body.data) : body;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.flatMap(({ labels, samples }) => {
    if (labels.some(({ name }) => name === '__replica__')) throw new Error('a replica label was left');
    const name = labels.find((label) => label.name === '__name__')?.value ?? '';
    return samples.map(({ timestampMs }) => `${name}@${(timestampMs - T0) / 1000}`);
  });
}

/** Returns all `deduped` records except watermarks. */
export function bodiesOf(storage: SimulatedStorage, partition = 0, from = 0): readonly LogRecord[] {
  return storage
    .records(TOPICS.deduped, partition)
    .slice(from)
    .filter(({ headers }) => !isWatermark(headers));
}

/** Returns the watermarks in `deduped`, in seconds from T0. */
export function watermarksOf(storage: SimulatedStorage, partition = 0): readonly number[] {
  return storage
    .records(TOPICS.deduped, partition)
    .filter(({ headers }) => isWatermark(headers))
    .map(({ headers }) => ((watermarkOf(headers) ?? NaN) - T0) / 1000);
}

/** Returns all samples in `deduped` as `series@seconds`. */
export function emitted(storage: SimulatedStorage, partition = 0): readonly string[] {
  return bodiesOf(storage, partition).flatMap(samplesOf);
}

/** Groups the emitted samples by cluster. Non-HA series use the empty string as their key. */
export function emittedByCluster(storage: SimulatedStorage): ReadonlyMap<string, readonly string[]> {
  const output = new Map<string, string[]>();
  for (const record of bodiesOf(storage)) {
    const { cluster } = record.headers;
    const name = cluster === undefined ? '' : `t/${cluster}`;
    output.set(name, [...(output.get(name) ?? []), ...samplesOf(record)]);
  }
  return output;
}

export interface InstanceOptions {
  readonly clock?: Clock;
  readonly log: Log;
  readonly leases: LeaseStore;
  readonly settings?: DedupSettings;
  readonly instance?: string;
  readonly metrics?: Metrics;
  readonly logger?: Logger;
  /** The wall clock, in Unix ms. */
  readonly now?: () => number;
  readonly isAbandoned?: (hash: string) => Promise<boolean>;
}

/** The default wall clock increases with every reading and stays before all test records. */
let ticks = 0;
const tick = (): number => T0 - 1_000_000 + ticks++;

export function createInstance({
  log,
  leases,
  settings = SETTINGS,
  instance = 'd1',
  ...more
}: InstanceOptions): DedupService {
  return createDedup({
    log,
    leases,
    topics: TOPICS,
    settings,
    instance,
    logger: more.logger ?? NO_LOGGER,
    metrics: more.metrics ?? createMetrics({ version: 'test', processMetrics: false }),
    clock: more.clock ?? new CountingClock(),
    now: more.now ?? tick,
    isAbandoned: more.isAbandoned,
  });
}

/** Polls a condition on every turn of the event loop. */
export async function waitFor(holds: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const deadline = performance.now() + 90_000;
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(`timed out waiting for ${what}`);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Returns whether the instance owns all partitions and has committed all their records. */
export function isSettled(storage: SimulatedStorage, service: DedupService): boolean {
  const { partitions, electors } = service.status();
  return (
    storage.drained(TOPICS.samples) &&
    storage.drained(TOPICS.heartbeats) &&
    partitions.length === storage.partitions &&
    partitions.every(({ phase }) => phase === 'running') &&
    electors.every(({ phase }) => phase === 'running')
  );
}

/** Runs an instance until it commits everything or crashes, then stops it. Returns false after a crash. */
export async function runToEnd(storage: SimulatedStorage, service: DedupService, log: SimulatedLog): Promise<boolean> {
  await service.start(new AbortController().signal);
  const done = (): boolean => isSettled(storage, service);
  await waitFor(() => log.dead || done(), 'everything to be committed');
  const ended = !log.dead && done();
  await service.stop();
  return ended;
}
