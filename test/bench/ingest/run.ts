import { bodyFileOf } from '../load/body-file.ts';
import { type LoadResult, type Pace } from '../load/job.ts';
import { runLoad, type LoadPlace } from '../load/run-load.ts';
import { cpuBetween, cpuOf, peakMemoryOf, resetPeakMemory, type CpuUsage } from '../measure/process-usage.ts';
import { syncDisk } from '../measure/sync-time.ts';
import { CONNECTIONS, type Origin } from './options.ts';
import { type Subject, type Tally } from './subject.ts';
import { bodiesOf, type Workload } from './workloads.ts';

/** What a subject is loaded with. */
export interface LoadOptions extends Origin {
  readonly workload: Workload;
  /** Default: on a core of its own. */
  readonly place?: LoadPlace;
}

/** How one run is loaded. */
export interface RunOptions extends LoadOptions {
  readonly samples: number;
  /** Requests that become due each second; without it, each connection sends when it was answered. */
  readonly requestsPerSecond?: number;
}

/** What was measured in one run of one subject; every sample was acknowledged and arrived. */
export interface RunResult {
  readonly subject: string;
  readonly workload: string;
  readonly load: LoadResult;
  /** Of all processes of the subject. */
  readonly cpu: CpuUsage;
  /** CPU of the process behind the subject: the broker. */
  readonly behindCpu?: CpuUsage;
  /** Peak of the subject's resident memory during this run, bytes; of the largest of its processes. */
  readonly peakMemoryBytes: number;
}

/**
 * What is sent before measuring, as a share of what is measured. A process that had nothing to do for some seconds, while
 * others were measured, has given up memory and compiled code; one in service never has.
 */
const LEAD_IN_SHARE = 0.5;

/**
 * Loads a subject once and measures it until it has nothing left to do.
 *
 * @throws {Error} when something was not acknowledged, or what was did not arrive
 */
export async function runOnce(subject: Subject, options: RunOptions): Promise<RunResult> {
  const { workload } = options;
  await syncDisk();
  const arrival = await subject.begin();
  const leadIn = await send(subject, options, paceOf(options, LEAD_IN_SHARE));
  await arrival.idle();
  await Promise.all(subject.pids.map(resetPeakMemory));
  const before = await readCpu(subject);
  const load = await send(subject, options, paceOf(options, 1));
  await arrival.idle();
  const after = await readCpu(subject);
  const peaks = await Promise.all(subject.pids.map(peakMemoryOf));
  expectArrived(subject, [leadIn, load], await arrival.count());
  return {
    subject: subject.description.id,
    workload: workload.id,
    load,
    cpu: cpuBetween(before.subject, after.subject),
    ...(before.behind === undefined || after.behind === undefined
      ? {}
      : { behindCpu: cpuBetween(before.behind, after.behind) }),
    peakMemoryBytes: Math.max(...peaks),
  };
}

function paceOf({ samples, workload, requestsPerSecond }: RunOptions, share: number): Pace {
  const requests = Math.ceil((samples * share) / workload.samples);
  return { until: { requests }, ...(requestsPerSecond === undefined ? {} : { requestsPerSecond }) };
}

/** Loads a subject, all of its processes, and tells what was seen. */
export async function send(subject: Subject, options: LoadOptions, pace: Pace): Promise<LoadResult> {
  const bodies = bodiesOf(options.workload, options);
  const job = {
    urls: subject.writeUrls,
    protocol: bodies.protocol,
    bodyFile: await bodyFileOf(bodies),
    samplesPerBody: bodies.samples,
    pace,
    connections: CONNECTIONS,
  };
  return runLoad(job, options.place);
}

/**
 * Compares what was acknowledged with what arrived. Requests past their retention have had as many samples as the others.
 *
 * @throws {Error} when they differ
 */
export function expectArrived(
  { description }: Pick<Subject, 'description'>,
  loads: readonly Pick<LoadResult, 'requests' | 'samples'>[],
  arrived: Tally,
): void {
  const requests = loads.reduce((sum, load) => sum + load.requests, 0);
  const samples = loads.reduce((sum, load) => sum + load.samples, 0);
  const forgotten = arrived.forgottenRequests ?? 0;
  const keptSamples = samples - (forgotten * samples) / requests;
  if (arrived.samples === keptSamples && arrived.requests + forgotten === requests) return;
  throw new Error(
    `${description.id} acknowledged ${requests} requests with ${samples} samples, of which ${arrived.requests} ` +
      `with ${arrived.samples} arrived, and ${forgotten} that are past their retention`,
  );
}

async function readCpu(subject: Subject): Promise<{ readonly subject: CpuUsage; readonly behind?: CpuUsage }> {
  const used = await Promise.all(subject.pids.map(cpuOf));
  const own = used.reduce((sum, { userSeconds, systemSeconds }) => ({
    userSeconds: sum.userSeconds + userSeconds,
    systemSeconds: sum.systemSeconds + systemSeconds,
  }));
  return subject.behindPid === undefined ? { subject: own } : { subject: own, behind: await cpuOf(subject.behindPid) };
}
