import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { AVAILABLE_CORES, describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { cpuOf, cpuSeconds, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { percentilesOf } from '@tandem/system-tests/harness/measure/statistics';
import { workForEach } from '@tandem/system-tests/harness/stage/work-counts';
import { delay, type KafkaProcess } from '@tandem/testing';

import { brokerSecondsOf } from '../broker-cpu.ts';
import type { SubjectId } from '../ingest/subject.ts';
import { withBroker } from '../ingest/tandem-subject.ts';
import {
  deduplicatingVmagentRelay,
  type Encoding,
  type Relay,
  type RouteId,
  ROUTES,
  tandemRelay,
  vmagentRelay,
} from '../path/relays.ts';
import { Overloaded } from '../path/send.ts';
import { floorRelay } from './floor.ts';
import { realRequests } from './real-load.ts';
import { recordExporters, type Recording } from './recording.ts';
import { OTHER_BUILD, type PacedResult, type PacedRun, pacedTable, type Times } from './report.ts';
import { type Load, Senders } from './senders.ts';
import { steadyRequests } from './steady-load.ts';

/** Further programs, which run beside the subjects. The Tandems among them have the embedded log. */
const VARIANTS = {
  floor: floorRelay,
  compact: () => tandemRelay('1.0', { encoding: 'compact', variant: 'compact' }),
  'sends-zstd': () => tandemRelay('1.0', { compression: 'zstd', variant: 'sends zstd' }),
  'sends-compact': () => tandemRelay('1.0', { compression: 'compact', variant: 'sends compact' }),
  'vmagent-dedup': deduplicatingVmagentRelay,
} as const satisfies Record<string, () => Promise<Relay>>;

export const VARIANT_IDS = Object.keys(VARIANTS) as (keyof typeof VARIANTS)[];

export interface PacedOptions {
  /** Series per replica, of all pairs together. */
  readonly series: readonly number[];
  readonly subjects: readonly SubjectId[];
  readonly routes: readonly RouteId[];
  readonly encodings: readonly Encoding[];
  readonly loads: readonly Load['kind'][];
  /** These replace the times of both loads. */
  readonly warmUpSeconds: number | undefined;
  readonly seconds: number | undefined;
  /** Another build's command, which runs on the embedded log beside this one. */
  readonly against: string | undefined;
  readonly variants: Readonly<typeof VARIANT_IDS>;
  readonly report: (line: string) => void;
}

/** The programs of a stage run side by side. It has one Tandem on Kafka, which all of the broker's CPU is put down to. */
interface Stage extends Load {
  readonly route: RouteId;
  readonly encoding: Encoding;
  readonly subjects: readonly SubjectId[];
}

/** Everything periodic is in a run of the real load. The steady one settles much sooner. */
const TIMES: Readonly<Record<Load['kind'], Times>> = {
  real: { warmUpSeconds: 300, seconds: 120 },
  steady: { warmUpSeconds: 45, seconds: 30 },
};

function timesOf(kind: Load['kind'], options: PacedOptions): Times {
  const { warmUpSeconds = TIMES[kind].warmUpSeconds, seconds = TIMES[kind].seconds } = options;
  return { warmUpSeconds, seconds };
}

/** All programs, their senders and their sinks need about one core for this many series. */
const SERIES_PER_CORE = 1_500_000;

/** Measures what Tandem and vmagent cost when the pairs send at their own pace. */
export async function benchPaced(options: PacedOptions): Promise<PacedResult> {
  const environment = { ...(await describeEnvironment()), pinned: false };
  const { report } = options;
  const recordings = options.loads.includes('real') ? await recordExporters() : [];
  const runs: PacedRun[] = [];
  let idleBrokerCores: number | undefined;
  const measureAll = async (broker?: KafkaProcess): Promise<void> => {
    for (const stage of stagesOf(options)) {
      const measured = await measureStage(stage, { ...options, recordings }, broker).catch((error: unknown) => {
        if (!(error instanceof Overloaded)) throw error;
        report(`${stage.series} series are too many for this machine: ${error.message}`);
        return [];
      });
      if (measured.length > 0) report(pacedTable(measured));
      runs.push(...measured);
      if (stage.series === 0 && broker !== undefined) idleBrokerCores = await idleCoresOf(broker.pid);
    }
  };
  await (options.subjects.includes('tandem-kafka') ? withBroker(measureAll) : measureAll());
  const times = { real: timesOf('real', options), steady: timesOf('steady', options) };
  return { benchmark: 'paced', environment, times, runs, idleBrokerCores };
}

/** The largest load that all programs share comes first and warms the broker up. The real load speaks only 1.0. */
export function stagesOf(
  options: Pick<PacedOptions, 'series' | 'loads' | 'routes' | 'encodings' | 'subjects'>,
  cores = AVAILABLE_CORES,
): readonly Stage[] {
  const { routes, encodings, subjects } = options;
  const variants = routes.flatMap((route) => encodings.map((encoding) => ({ route, encoding })));
  const isShared = ({ series }: Load): boolean => series <= cores * SERIES_PER_CORE;
  const alone = subjects.includes('tandem-embedded') ? (['tandem-embedded'] as const) : subjects.slice(0, 1);
  return options.series
    .flatMap((series) => options.loads.slice(series === 0 ? -1 : 0).map((kind) => ({ series, kind })))
    .toSorted((a, b) => Number(isShared(b)) - Number(isShared(a)) || b.series - a.series)
    .flatMap((load) =>
      variants
        .filter(({ route }) => load.kind === 'steady' || route === '1.0')
        .slice(0, load.series > 0 && isShared(load) ? undefined : 1)
        .map((variant) => ({ ...load, ...variant, subjects: isShared(load) ? subjects : alone })),
    );
}

type StageOptions = PacedOptions & { readonly recordings: readonly Recording[] };

async function measureStage(stage: Stage, options: StageOptions, broker?: KafkaProcess): Promise<readonly PacedRun[]> {
  const { subjects, route, encoding } = stage;
  const relays: Relay[] = [];
  try {
    if (subjects.includes('tandem-kafka')) relays.push(await tandemRelay(route, { encoding, broker }));
    if (subjects.includes('tandem-embedded')) relays.push(await tandemRelay(route, { encoding }));
    if (options.against !== undefined)
      relays.push(await tandemRelay(route, { encoding, script: options.against, variant: OTHER_BUILD }));
    for (const id of VARIANT_IDS.filter((each) => options.variants.includes(each))) relays.push(await VARIANTS[id]());
    if (subjects.includes('vmagent-zstd')) relays.push(await vmagentRelay('zstd', false));
    if (subjects.includes('vmagent-snappy')) relays.push(await vmagentRelay('snappy', false));
    return await measure(relays, stage, options);
  } finally {
    await Promise.all(relays.map((relay) => relay.stop()));
  }
}

async function measure(relays: readonly Relay[], stage: Stage, options: StageOptions): Promise<readonly PacedRun[]> {
  const { warmUpSeconds, seconds } = timesOf(stage.kind, options);
  const senders = new Senders(
    relays.map(({ writeUrl, route }) => ({ urls: [writeUrl], protocol: ROUTES[route].from })),
  );
  const deliveries = await Promise.all(relays.map((relay) => relay.begin()));
  const span = { series: stage.series, startMs: Date.now(), durationMs: (warmUpSeconds + seconds) * 1000 };
  const requests = stage.kind === 'real' ? realRequests(options.recordings, span) : steadyRequests(span);
  const [sending, watching] = await Promise.allSettled([
    senders.run(requests, span.startMs),
    delay(warmUpSeconds * 1000).then(() => Promise.all(relays.map((relay) => watch(relay, senders, stage, seconds)))),
  ]);
  if (sending.status === 'rejected') throw sending.reason;
  if (watching.status === 'rejected') throw watching.reason;
  const runs = watching.value;
  if (stage.series === 0) return runs;
  await Promise.all(deliveries.map((delivery) => delivery.idle(senders.sent)));
  await Promise.all(
    deliveries.map((delivery) => delivery.verify(senders.sent, stage.kind === 'real' ? stage.series : 0)),
  );
  return runs;
}

async function watch(relay: Relay, senders: Senders, stage: Stage, seconds: number): Promise<PacedRun> {
  const { subject, route, version, pid, brokerPid, sink, logPath, variant } = relay;
  const { series, kind, encoding } = stage;
  const read = async () => {
    const { requests, samples, samplesOfOne, bytes } = senders.sent;
    const sentBytes = (await sink?.counts())?.bytes ?? 0;
    const io = await readFile(`/proc/${pid}/io`, 'utf8');
    const counter = (name: string): number => Number(new RegExp(`^${name}: (\\d+)$`, 'm').exec(io)?.[1]);
    return {
      seconds: performance.now() / 1000,
      cpu: cpuSeconds(await cpuOf(pid)),
      brokerCpu: brokerPid === undefined ? 0 : await brokerSecondsOf(brokerPid),
      samples: subject.startsWith('vmagent') ? samples : samplesOfOne,
      requests,
      sentBytes,
      logBytes: logPath === undefined ? 0 : await sizeOf(logPath),
      // All that the process reads and writes, apart from the senders' and the store's bodies, is Kafka's traffic.
      readBytes: counter('rchar') - bytes[ROUTES[route].from],
      writtenBytes: counter('wchar') - sentBytes,
    };
  };
  const workBefore = await relay.work?.();
  const before = await read();
  await sink?.takeAges();
  const memory = watchMemory(pid, 250);
  await delay(seconds * 1000);
  const after = await read();
  const workAfter = await relay.work?.();
  const ages = (await sink?.takeAges()) ?? [];
  const grown = (name: keyof typeof after): number => after[name] - before[name];
  const perSecond = (name: keyof typeof after): number => grown(name) / grown('seconds');
  return {
    subject,
    route,
    version,
    variant,
    series,
    kind,
    encoding,
    cores: perSecond('cpu'),
    work: series === 0 ? undefined : workBefore && workAfter && workForEach(workBefore, workAfter, grown('requests')),
    peakMemoryBytes: Math.max(...(await memory.end())),
    ...(brokerPid !== undefined && {
      broker: { cores: perSecond('brokerCpu'), inBytes: perSecond('writtenBytes'), outBytes: perSecond('readBytes') },
    }),
    ...(logPath !== undefined && series > 0 && { logBytesPerSample: grown('logBytes') / grown('samples') }),
    ...(sink !== undefined && series > 0 && { sentBytesPerSample: grown('sentBytes') / grown('samples') }),
    ...(ages.length > 0 && { delayMs: percentilesOf(ages) }),
  };
}

async function idleCoresOf(pid: number): Promise<number> {
  const seconds = 10;
  const before = await brokerSecondsOf(pid);
  await delay(seconds * 1000);
  return ((await brokerSecondsOf(pid)) - before) / seconds;
}

/** Returns the bytes that a folder's files take on the disk. Files may vanish meanwhile. */
async function sizeOf(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const stats = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => undefined)));
  return stats.reduce((sum, one) => sum + (one?.blocks ?? 0) * 512, 0);
}
