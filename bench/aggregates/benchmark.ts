import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { cpuOf, cpuSeconds, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { delay } from '@tandem/testing';

import { realRequests } from '../paced/real-load.ts';
import { recordExporters } from '../paced/recording.ts';
import { OTHER_BUILD } from '../paced/report.ts';
import { Senders } from '../paced/senders.ts';
import { type Aggregating, aggregatingTandem, aggregatingVmagent, INTERVAL, WITHOUT } from './programs.ts';

/** The benchmark measures once while Tandem sends stale markers, which is from about 90 to 390 s, and once afterwards. */
const PHASE_STARTS_MS = { switching: 150_000, settled: 420_000 } as const;
/** A phase includes one snapshot of Tandem's totals. */
const PHASE_MS = 120_000;

type Phase = keyof typeof PHASE_STARTS_MS;

interface AggregatesOptions {
  /** Series per replica, of all pairs together. */
  readonly series: number;
  /** Another build's command. */
  readonly against: string | undefined;
}

interface Usage {
  readonly name: string;
  readonly cores: number;
  readonly peakMemoryBytes: number;
  /** The samples that the store got, for each that one replica sent. */
  readonly deliveredShare: number;
}

export interface AggregatesResult {
  readonly benchmark: 'aggregates';
  readonly environment: Environment;
  readonly series: number;
  /** vmagent is the first of each list. */
  readonly phases: Readonly<Record<Phase, readonly Usage[]>>;
}

/** Sends the real load of `paced` to Tandem and vmagent, and measures their CPU and memory while they aggregate it. */
export async function benchAggregates({ series, against }: AggregatesOptions): Promise<AggregatesResult> {
  const environment = { ...(await describeEnvironment()), pinned: false };
  const recordings = await recordExporters();
  const programs: Aggregating[] = [];
  try {
    programs.push(await aggregatingVmagent());
    programs.push(await aggregatingTandem('Tandem'));
    if (against !== undefined) programs.push(await aggregatingTandem(OTHER_BUILD, against));
    const senders = new Senders(programs.map(({ writeUrl }) => ({ urls: [writeUrl], protocol: 'v1' })));
    const span = { series, startMs: Date.now(), durationMs: PHASE_STARTS_MS.settled + PHASE_MS };
    const measure = async (phase: Phase): Promise<readonly Usage[]> => {
      await delay(PHASE_STARTS_MS[phase]);
      return Promise.all(programs.map((program) => watch(program, senders)));
    };
    const sending = senders.run(realRequests(recordings, span), span.startMs);
    const [switching, settled] = await Promise.all([measure('switching'), measure('settled'), sending]);
    return { benchmark: 'aggregates', environment, series, phases: { switching, settled } };
  } finally {
    await Promise.all(programs.map((program) => program.stop()));
  }
}

async function watch({ name, pid, sink }: Aggregating, senders: Senders): Promise<Usage> {
  const read = async (): Promise<Record<'seconds' | 'cpu' | 'sent' | 'delivered', number>> => ({
    seconds: performance.now() / 1000,
    cpu: cpuSeconds(await cpuOf(pid)),
    sent: senders.sent.samplesOfOne,
    delivered: (await sink.counts()).samples,
  });
  const before = await read();
  const memory = watchMemory(pid, 250);
  await delay(PHASE_MS);
  const after = await read();
  const peakMemoryBytes = Math.max(...(await memory.end()));
  if (after.delivered === before.delivered) throw new Error(`${name} has delivered no samples`);
  return {
    name,
    peakMemoryBytes,
    cores: (after.cpu - before.cpu) / (after.seconds - before.seconds),
    deliveredShare: (after.delivered - before.delivered) / (after.sent - before.sent),
  };
}

export function renderAggregates({ series, phases }: AggregatesResult): readonly string[] {
  const rows = Object.entries(phases).flatMap(([phase, all]) =>
    all.map(({ name, cores, peakMemoryBytes, deliveredShare }) => [
      `${phase}: ${name}`,
      (100 * cores).toFixed(1),
      ((all[0]?.cores ?? NaN) / cores).toFixed(2),
      mebibytes(peakMemoryBytes),
      (100 * deliveredShare).toFixed(1),
    ]),
  );
  return [
    `Pairs send ${series.toLocaleString('en')} real series. Each program deduplicates them, and aggregates them every
${INTERVAL} without ${WITHOUT.join(' and ')}. They run side by side, and each phase is measured for ${PHASE_MS / 1000} s.`,
    table(['', 'CPU %', 'ratio', 'peak MiB', 'delivered %'], rows),
    `The ratio is vmagent's CPU divided by the program's. The last column compares the samples at the store with those
of one replica. While it is switching, Tandem sends a stale marker in place of each raw sample.`,
  ];
}
