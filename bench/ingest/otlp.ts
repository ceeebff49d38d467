import { launchPrometheus } from '@tandem/testing';

import { describeEnvironment, type Environment, pin } from '@tandem/system-tests/harness/measure/machine';
import { cpuBetween, cpuOf, cpuSeconds, peakMemoryOf } from '@tandem/system-tests/harness/measure/process-usage';
import { cell, mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { POINTS_PER_SERVICE, pushesOf, SAMPLES_PER_SERVICE } from './otlp-bodies.ts';
import { type IngestBenchOptions, rotated } from './run.ts';
import type { Subject } from './subject.ts';
import { tandemEmbedded } from './tandem-subject.ts';
import { startVmagent } from './vmagent-subject.ts';

const SERVICES = 400;
const POINTS_PER_REQUEST = [1000, 10_000];

interface OtlpRun {
  readonly program: string;
  readonly points: number;
  readonly round: number;
  readonly cpuPerMillion: number;
  readonly peakBytes: number;
}

/** The contents of `results/ingest-otlp.json`. */
export interface IngestOtlpResult {
  readonly benchmark: 'ingest-otlp';
  readonly environment: Environment;
  readonly samplesPerRun: number;
  readonly runs: readonly OtlpRun[];
}

interface Receiver {
  readonly program: string;
  readonly pid: number;
  readonly url: string;
  /** Returns a function that waits until the program has done its work on what is sent in between. */
  readonly begin: () => Promise<() => Promise<void>>;
  readonly stop: () => Promise<unknown>;
}

function receiverOf(name: string, subject: Subject, path: string): Receiver {
  return {
    program: `${name} ${subject.description.version}`,
    pid: subject.pids[0] ?? NaN,
    url: new URL(path, subject.writeUrls[0]).href,
    begin: async () => {
      const arrival = await subject.begin();
      return () => arrival.idle();
    },
    stop: () => subject.stop(),
  };
}

async function startPrometheus(): Promise<Receiver> {
  const peer = await launchPrometheus({ config: '', flags: ['--web.enable-otlp-receiver'], env: { GOMAXPROCS: '1' } });
  await pin('server', peer.process.pid);
  return {
    program: `Prometheus ${peer.version}`,
    pid: peer.process.pid,
    url: `${peer.url}/api/v1/otlp/v1/metrics`,
    begin: () => Promise.resolve(() => Promise.resolve()),
    stop: () => peer.stop(),
  };
}

const STARTERS = [
  async () => receiverOf('Tandem', await tandemEmbedded(), '/v1/metrics?cluster=bench&replica=a'),
  startPrometheus,
  async () => receiverOf('vmagent', await startVmagent('zstd'), '/opentelemetry/v1/metrics'),
];

/** Sends the same bodies to ingest, Prometheus and vmagent. Round 0 is a warm-up. */
export async function benchOtlp({ rounds, samplesPerRun, report }: IngestBenchOptions): Promise<IngestOtlpResult> {
  const pushes = Math.ceil(samplesPerRun / (SERVICES * SAMPLES_PER_SERVICE));
  const samples = pushes * SERVICES * SAMPLES_PER_SERVICE;
  const runs: OtlpRun[] = [];
  for (const points of POINTS_PER_REQUEST) {
    const pushAt = pushesOf(SERVICES, points);
    const receivers: Receiver[] = [];
    let timeMs = Date.now() - (rounds + 1) * pushes * 1000;
    try {
      for (const start of STARTERS) receivers.push(await start());
      for (let round = 0; round <= rounds; round++) {
        const bodies = Array.from({ length: pushes }, () => pushAt((timeMs += 1000))).flat();
        for (const receiver of rotated(receivers, round)) {
          const { program, pid } = receiver;
          const cpuPerMillion = (await cpuOfSending(receiver, bodies)) / (samples / 1e6);
          report(`round ${round}, ${points} points: ${program} took ${cpuPerMillion.toFixed(2)} CPU s/M`);
          if (round > 0) runs.push({ program, points, round, cpuPerMillion, peakBytes: await peakMemoryOf(pid) });
        }
      }
    } finally {
      for (const receiver of receivers) await receiver.stop();
    }
  }
  return { benchmark: 'ingest-otlp', environment: await describeEnvironment(), samplesPerRun: samples, runs };
}

/** Sends one request at a time, because Prometheus refuses samples that overtake each other. */
async function cpuOfSending({ program, pid, url, begin }: Receiver, bodies: readonly Buffer[]): Promise<number> {
  const headers = { 'content-type': 'application/x-protobuf', 'content-encoding': 'gzip' };
  const idle = await begin();
  const before = await cpuOf(pid);
  for (const body of bodies) {
    const response = await fetch(url, { method: 'POST', headers, body });
    // A partial success has a body too.
    const said = await response.text();
    if (!response.ok || said !== '') throw new Error(`${program} answered ${response.status}: ${said}`);
  }
  await idle();
  return cpuSeconds(cpuBetween(before, await cpuOf(pid)));
}

export function renderIngestOtlp({ samplesPerRun, runs }: IngestOtlpResult): readonly string[] {
  const rows = POINTS_PER_REQUEST.flatMap((points) => {
    const ofSize = runs.filter((run) => run.points === points);
    const ours = new Map(ofSize.filter(({ program }) => program.startsWith('Tandem')).map((run) => [run.round, run]));
    return [...new Set(ofSize.map(({ program }) => program))].sort().map((program) => {
      const own = ofSize.filter((run) => run.program === program);
      return [
        `${points}, ${program}`,
        cell(own, (run) => run.cpuPerMillion, 2),
        cell(own, (run) => run.cpuPerMillion / (ours.get(run.round)?.cpuPerMillion ?? NaN), 2),
        mebibytes(Math.max(...own.map(({ peakBytes }) => peakBytes))),
      ];
    });
  });
  return [
    `Each program gets the same ${samplesPerRun / 1e6} million samples per round as gzipped protobuf, one request at a
time. ${SERVICES} services push ${POINTS_PER_SERVICE} data points each, with four attributes. Ingest appends to the
embedded log, Prometheus stores the samples, and vmagent sends them to a null sink. Dedup and forward are not included.`,
    table(['points per request', 'CPU s/M', 'over Tandem’s', 'peak MiB'], rows),
  ];
}
