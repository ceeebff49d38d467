import { bodyFileOf } from '../load/body-file.ts';
import { type LoadResult, type Pace } from '../load/job.ts';
import { runLoad, type LoadPlace } from '../load/run-load.ts';
import { cpuBetween, cpuOf, peakMemoryOf, resetPeakMemory, type CpuUsage } from '../measure/process-usage.ts';
import { syncDisk } from '../measure/sync-time.ts';
import { CONNECTIONS, type Origin } from './options.ts';
import { type Subject, type Tally } from './subject.ts';
import { bodiesOf, type Workload } from './workloads.ts';

export interface LoadOptions extends Origin {
  readonly workload: Workload;
  /** By default the load generator has its own core. */
  readonly place?: LoadPlace;
}

export interface RunOptions extends LoadOptions {
  readonly samples: number;
  /** The rate of an open loop. Without it the loop is closed. */
  readonly requestsPerSecond?: number;
}

export interface RunResult {
  readonly subject: string;
  readonly workload: string;
  readonly load: LoadResult;
  /** The total over the subject's processes. */
  readonly cpu: CpuUsage;
  /** The broker's CPU. */
  readonly behindCpu?: CpuUsage;
  /** The peak resident memory of the subject's largest process during this run. */
  readonly peakMemoryBytes: number;
}

/**
 * The size of the warm-up relative to the measured load. A process that idled while others were measured has dropped
 * memory and compiled code, which a production process never does.
 */
const LEAD_IN_SHARE = 0.5;

/** Loads a subject once and measures it until it is idle. Throws unless every sample is acknowledged and arrives. */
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
 * Throws unless everything acknowledged has arrived. Expired requests are assumed to be of the same size as the rest.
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
