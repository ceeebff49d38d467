import { join } from 'node:path';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { openKafkaLog } from '@tandem/log/kafka';
import { type Log } from '@tandem/log';
import { createTopics, launchTandem, runTandem, type KafkaProcess, type TandemPeer } from '@tandem/testing';
import { PARTITIONS, SAMPLES_TOPIC } from '../bodies/samples-record.ts';
import { AVAILABLE_CORES, CORES, pin } from '../measure/pin.ts';
import { logArrival } from './log-arrival.ts';
import { type Subject, type SubjectDescription } from './subject.ts';

export interface TandemSubjectOptions {
  /** Retention per partition of `samples`, such as `256MiB`. By default everything is kept. */
  readonly retention?: string;
}

export interface KafkaSubjectOptions extends TandemSubjectOptions {
  /** The default is 1. Each process gets its own core if there are enough. */
  readonly processes?: number;
}

export async function tandemOnKafka(broker: KafkaProcess, options: KafkaSubjectOptions = {}): Promise<Subject> {
  const { processes = 1 } = options;
  const config = kafkaConfiguration(broker, options);
  await createTopics(config);
  const peers: TandemPeer[] = [];
  for (let i = 0; i < processes; i++) {
    peers.push(await launchTandem({ command: 'ingest', name: `ingest-kafka-${i}`, config }));
  }
  const log = await openKafkaLog({ brokers: broker.brokers, clientId: 'bench' });
  return subjectOf(peers, log, {
    description: {
      id: 'tandem-kafka',
      title: '`tandem ingest`, Kafka',
      version: await versionOfTandem(),
      settings: ['stream.driver: kafka', ...settingsOf(options), 'acks=all, idempotent'],
      behind: `Kafka ${broker.version}`,
    },
    behindPid: broker.pid,
  });
}

export function kafkaConfiguration({ brokers }: KafkaProcess, options: TandemSubjectOptions = {}): string {
  const kafka = { brokers, replication_factor: 1 };
  return JSON.stringify({ stream: { driver: 'kafka', ...streamOf(options), kafka } });
}

export async function tandemEmbedded(options: TandemSubjectOptions = {}): Promise<Subject> {
  const config = JSON.stringify({
    stream: { driver: 'embedded', ...streamOf(options) },
    storage: { path: 'data' },
  });
  const peer = await launchTandem({ command: 'ingest', name: 'ingest-embedded', config });
  const log = await openEmbeddedLog({ path: join(peer.dir, 'data', 'log') });
  return subjectOf([peer], log, {
    description: {
      id: 'tandem-embedded',
      title: '`tandem ingest`, embedded log',
      version: await versionOfTandem(),
      settings: ['stream.driver: embedded', ...settingsOf(options), 'on disk when it answers'],
    },
  });
}

function streamOf({ retention }: TandemSubjectOptions): Readonly<Record<string, string | number>> {
  return { partitions: PARTITIONS, ...(retention === undefined ? {} : { samples_retention_size: retention }) };
}

function settingsOf(options: TandemSubjectOptions): readonly string[] {
  return Object.entries(streamOf(options)).map(([name, value]) => `stream.${name}: ${value}`);
}

async function subjectOf(
  peers: readonly TandemPeer[],
  log: Log,
  about: { readonly description: SubjectDescription; readonly behindPid?: number },
): Promise<Subject> {
  const pids = peers.map((peer) => peer.process.pid);
  for (const [i, pid] of pids.entries()) await pin((CORES.server + i) % AVAILABLE_CORES, pid);
  return {
    ...about,
    pids,
    writeUrls: peers.map(({ url }) => `${url}/api/v1/write`),
    begin: () => logArrival(log, SAMPLES_TOPIC),
    stop: async () => {
      await log.close();
      for (const peer of peers) await peer.stop();
    },
  };
}

async function versionOfTandem(): Promise<string> {
  const { exit, output } = await runTandem(['--version']);
  if (exit.code !== 0) throw new Error(`cannot run tandem: ${output.trim()}`);
  return output.trim();
}
