import { describeEnvironment } from '@tandem/system-tests/harness/measure/machine';
import { anonymousMemoryOf, cpuOf, cpuSeconds } from '@tandem/system-tests/harness/measure/process-usage';
import { percentilesOf } from '@tandem/system-tests/harness/measure/statistics';
import { metric } from '@tandem/system-tests/harness/stage/tandem-api';
import { workForEach } from '@tandem/system-tests/harness/stage/work-counts';
import { delay, type KafkaProcess, until } from '@tandem/testing';

import { brokerSecondsOf } from '../broker-cpu.ts';
import { withBroker } from '../ingest/tandem-subject.ts';
import { realRequests } from '../paced/real-load.ts';
import { recordExporters, type Recording } from '../paced/recording.ts';
import { Senders } from '../paced/senders.ts';
import { expectOneCopy } from '../path/relays.ts';
import { type Installation, type Member, withInstallation } from './installation.ts';
import { type MemberRun, type ScaleOutLoad, type ScaleOutResult, type ScaleOutRun, scaleOutTable } from './report.ts';

export interface ScaleOutOptions extends ScaleOutLoad {
  /** The numbers of instances of each service. */
  readonly instances: readonly number[];
  readonly report: (line: string) => void;
}

/** The benchmark reads these metrics to learn how many samples an instance of each service has handled. */
const HANDLED: Readonly<Record<Member['service'], string>> = {
  ingest: 'tandem_ingest_samples_total',
  dedup: 'tandem_dedup_received_samples_total',
  rollup: 'tandem_rollup_selected_samples_total',
  forward: 'tandem_forward_samples_total',
};

/** By this time every scrape target has been sent once, and the further instances join. */
const FIRST_LOAD_MS = 35_000;

/** Measures what the same load costs with more instances of each service on Kafka, and how evenly they share it. */
export async function benchScaleOut({ instances, report, ...load }: ScaleOutOptions): Promise<ScaleOutResult> {
  const recordings = await recordExporters();
  const runs: ScaleOutRun[] = [];
  for (const count of instances) {
    // A broker gets faster as Java compiles its code, so sharing one would favour the later runs.
    const run = await withBroker((broker) =>
      withInstallation(broker, count, (installation) => measure(installation, broker, recordings, load)),
    );
    runs.push(run);
    report(scaleOutTable(runs));
  }
  return { benchmark: 'scale-out', environment: { ...(await describeEnvironment()), pinned: false }, load, runs };
}

async function measure(
  installation: Installation,
  broker: KafkaProcess,
  recordings: readonly Recording[],
  { series, clusters, warmUpSeconds, seconds }: ScaleOutLoad,
): Promise<ScaleOutRun> {
  const { sink, writeUrls } = installation;
  const senders = new Senders([{ urls: writeUrls, protocol: 'v1' }]);
  const before = await sink.counts();
  const span = { series, startMs: Date.now(), durationMs: (warmUpSeconds + seconds) * 1000 };
  const warmUp = Promise.all([delay(FIRST_LOAD_MS).then(installation.scaleOut), delay(warmUpSeconds * 1000)]);
  const [, run] = await Promise.all([
    senders.run(realRequests(recordings, { ...span, pairs: clusters, sizes: 'skewed' }), span.startMs),
    warmUp.then(() => watch(installation, broker, senders, seconds)),
  ]);
  const { samplesOfOne } = senders.sent;
  // A timeout is left to the check that follows, which names both counts.
  const hasAll = async (): Promise<boolean> => (await sink.counts()).samples >= samplesOfOne;
  await until(hasAll, { what: 'all samples at the sink', intervalMs: 200 }).catch(() => undefined);
  expectOneCopy(samplesOfOne, before, await sink.counts(), series);
  return run;
}

async function watch(
  { members, sink, writeUrls }: Installation,
  broker: KafkaProcess,
  senders: Senders,
  seconds: number,
): Promise<ScaleOutRun> {
  const meters = await Promise.all(members.map(startMeter));
  const brokerBefore = await brokerSecondsOf(broker.pid);
  const before = senders.sent;
  await sink.takeAges();
  await delay(seconds * 1000);
  const after = senders.sent;
  return {
    instances: writeUrls.length,
    samples: after.samples - before.samples,
    brokerSeconds: (await brokerSecondsOf(broker.pid)) - brokerBefore,
    members: await Promise.all(meters.map((read) => read(after.requests - before.requests))),
    delayMs: percentilesOf(await sink.takeAges()),
  };
}

/** Returns a function that tells what the instance has done since, given the requests that all senders have made. */
async function startMeter({ service, tandem }: Member): Promise<(requests: number) => Promise<MemberRun>> {
  const { url, process } = tandem;
  const samplesBefore = await metric(url, HANDLED[service]);
  const workBefore = await tandem.work();
  const secondsBefore = cpuSeconds(await cpuOf(process.pid));
  return async (requests) => ({
    service,
    cpuSeconds: cpuSeconds(await cpuOf(process.pid)) - secondsBefore,
    samples: (await metric(url, HANDLED[service])) - samplesBefore,
    work: workForEach(workBefore, await tandem.work(), requests),
    memoryBytes: await anonymousMemoryOf(process.pid),
  });
}
