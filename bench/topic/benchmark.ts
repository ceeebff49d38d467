import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { cpuOf, cpuSeconds, watchMemory } from '@tandem/system-tests/harness/measure/process-usage';
import { mebibytes, table } from '@tandem/system-tests/harness/report/markdown';
import { acquireKafka, delay, ScriptedServer } from '@tandem/testing';

import { realRequests } from '../paced/real-load.ts';
import { recordExporters } from '../paced/recording.ts';
import { Senders } from '../paced/senders.ts';
import { ADAPTER, type FORMATS, launchAdapter, launchTandemWriter, type Writer } from './writers.ts';

const WARM_UP_MS = 45_000;
/** Two cycles of the load. */
const MEASURE_MS = 60_000;

interface TopicOptions {
  /** Series per replica, of all pairs together. */
  readonly series: number;
  readonly formats: readonly (typeof FORMATS)[number][];
}

interface Usage {
  readonly name: string;
  readonly cores: number;
  readonly samplesPerSecond: number;
  readonly peakMemoryBytes: number;
  /** The samples in the topic, for each that one replica sent. */
  readonly writtenShare: number;
}

export interface TopicResult {
  readonly benchmark: 'topic';
  readonly environment: Environment;
  readonly series: number;
  readonly usages: readonly Usage[];
}

/** Sends the real load of `paced` to Tandem and prometheus-kafka-adapter, which both write it to Kafka. */
export async function benchTopic({ series, formats }: TopicOptions): Promise<TopicResult> {
  const environment = { ...(await describeEnvironment()), pinned: false };
  const recordings = await recordExporters();
  const broker = await acquireKafka();
  // It is asked only once, so it takes no part in what is measured.
  const registry = await new ScriptedServer().start();
  registry.answer = () => ({ status: 200, body: '{"id":1}' });
  const writers: Writer[] = [];
  try {
    const adapter = await launchAdapter(broker.brokers);
    if (adapter !== undefined) writers.push(adapter);
    for (const format of formats) writers.push(await launchTandemWriter(broker.brokers, format, registry.url));
    const senders = new Senders(writers.map(({ writeUrl }) => ({ urls: [writeUrl], protocol: 'v1' })));
    const span = { series, startMs: Date.now(), durationMs: WARM_UP_MS + MEASURE_MS + 5000 };
    const sending = senders.run(realRequests(recordings, span), span.startMs);
    const [usages] = await Promise.all([Promise.all(writers.map((writer) => watch(writer, senders))), sending]);
    return { benchmark: 'topic', environment, series, usages };
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
    await Promise.all([registry.stop(), broker.stop()]);
  }
}

async function watch(writer: Writer, senders: Senders): Promise<Usage> {
  const { name, pid } = writer;
  const read = async (): Promise<Record<'seconds' | 'cpu' | 'sent' | 'written', number>> => ({
    written: await writer.written(),
    seconds: performance.now() / 1000,
    cpu: cpuSeconds(await cpuOf(pid)),
    sent: senders.sent.samplesOfOne,
  });
  await delay(WARM_UP_MS);
  const before = await read();
  const memory = watchMemory(pid, 250);
  await delay(MEASURE_MS);
  const after = await read();
  const peakMemoryBytes = Math.max(...(await memory.end()));
  const written = after.written - before.written;
  if (written === 0) throw new Error(`${name} has written no samples`);
  const seconds = after.seconds - before.seconds;
  return {
    name,
    peakMemoryBytes,
    cores: (after.cpu - before.cpu) / seconds,
    samplesPerSecond: written / seconds,
    writtenShare: written / (after.sent - before.sent),
  };
}

export function renderTopic({ series, usages }: TopicResult): readonly string[] {
  const perCpuSecond = ({ samplesPerSecond, cores }: Usage): number => samplesPerSecond / cores;
  const count = (value: number): string => Math.round(value).toLocaleString('en');
  const adapter = usages.find(({ name }) => name === ADAPTER);
  const rows = usages.map((usage) => [
    usage.name,
    count(usage.samplesPerSecond),
    (100 * usage.cores).toFixed(1),
    count(perCpuSecond(usage)),
    adapter === undefined ? '' : (perCpuSecond(usage) / perCpuSecond(adapter)).toFixed(2),
    mebibytes(usage.peakMemoryBytes),
    (100 * usage.writtenShare).toFixed(1),
  ]);
  return [
    `Pairs send ${count(series)} real series. The programs run side by side, and each writes to a topic of its own.`,
    table(['', 'samples/s', 'CPU %', 'samples per CPU second', 'ratio', 'peak MiB', 'written %'], rows),
    `Only the samples in the topic count. Tandem's CPU is that of the whole of \`tandem up\`, which takes both replicas into
its embedded log and writes one copy. The adapter writes both. The last column compares the topic with one replica.`,
  ];
}
