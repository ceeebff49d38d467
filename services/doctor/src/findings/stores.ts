import { constants, type StatsFs } from 'node:fs';
import { access, statfs } from 'node:fs/promises';
import { resolve } from 'node:path';

import { within } from '@tandem/admin/deadline';
import { embeddedDriverOf } from '@tandem/admin/log/embedded';
import { warnAboutNetworkFileSystem } from '@tandem/admin/log/network-file-system';
import type { Finding } from '@tandem/api/common';
import { formatBytes } from '@tandem/api/format';
import type { Facts, Store } from '@tandem/api/system';
import { type Log, LogError, RepartitionedLog } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';
import { describeError } from '@tandem/runtime/errors';

import type { DoctorConfig } from '../config.ts';
import type { Installation } from '../installation.ts';
import { internalTopicFindings } from './internal-topics.ts';
import { rackFindings } from './rack.ts';
import { examineTopics, type WithTopics } from './topics.ts';

interface ExaminedLog extends Store {
  readonly isReadable: boolean;
}

/** Says whether the log answers and has the right topics. Never rejects. */
export async function examineLog(installation: WithTopics, log: Log, timeoutMs: number): Promise<ExaminedLog> {
  const { config } = installation;
  const { driver, kafka } = config.stream;
  const isKafka = driver === 'kafka';
  const [topics, disk] = await Promise.all([
    within(timeoutMs, () => examineReachable(installation, log, timeoutMs)).catch((error: unknown) => ({
      facts: [],
      findings: [logFinding(config, error)],
    })),
    isKafka ? undefined : examineDisk(config, timeoutMs, log),
  ]);
  const security = [kafka.tls.enabled ? 'TLS' : 'no TLS', kafka.sasl.mechanism ?? 'no SASL'].join(', ');
  const place: Facts = isKafka
    ? [
        ['Brokers', kafka.brokers.join(', ')],
        ['Security', security],
        ['Topics', `${kafka.topic_prefix}*`],
      ]
    : [['Folder', resolve(config.storage.path)]];
  return {
    isReadable: topics.findings.every(({ health }) => health !== 'failing'),
    title: isKafka ? 'Kafka' : 'Embedded log',
    facts: [...place, ...topics.facts, ...(disk?.facts ?? [])],
    findings: [...topics.findings, ...(disk?.findings ?? [])],
  };
}

type Examined = Omit<Store, 'title'>;

export function logFinding({ stream }: DoctorConfig, error: unknown): Finding {
  if (error instanceof LogError && error.code === 'TANDEM_LOG_FORMAT') {
    const remedy = `Follow this: ${error.message}.`;
    return { health: 'failing', problem: 'The log has another format than this version reads.', remedy };
  }
  const remedy =
    stream.driver === 'kafka'
      ? 'Check that the brokers run, and stream.kafka: its brokers, TLS, credentials and their ACLs.'
      : 'Check storage.path, its permissions and its free space.';
  return { health: 'failing', problem: `The log cannot be used: ${describeError(error)}.`, remedy };
}

async function brokerFindings(kafka: KafkaLog, timeoutMs: number): Promise<readonly Finding[]> {
  return [...(await kafka.unreachableBrokers(timeoutMs))].map(([address, cause]) => ({
    health: 'failing',
    problem: `The broker ${address} cannot be reached from here (${cause}). Kafka takes it for healthy, so its partitions wait.`,
    remedy:
      'Check the network, the firewall and its advertised.listeners. Or stop that broker, so that the others take over.',
  }));
}

async function examineReachable(installation: WithTopics, log: Log, timeoutMs: number): Promise<Examined> {
  await log.ping();
  const driver = log instanceof RepartitionedLog ? log.driver : log;
  if (!('unreachableBrokers' in driver)) return examineTopics(installation, log);
  const kafka = driver as KafkaLog;
  const unreachable = await brokerFindings(kafka, Math.ceil(timeoutMs / 2));
  if (unreachable.length > 0) return { facts: [], findings: unreachable };
  const { facts, findings } = await examineTopics(installation, log);
  const { client_rack: rack = '' } = installation.config.stream.kafka;
  const ofRack = rack === '' ? [] : rackFindings(rack, await kafka.racks());
  return { facts, findings: [...findings, ...(await internalTopicFindings(kafka)), ...ofRack] };
}

const FULL_BYTES = 64 * 1024 ** 2;
/** Less space is low if it is also less than a tenth of the disk. */
const LOW_BYTES = 5 * 1024 ** 3;

/** A segment and its index need a few files at once. */
const FEW_INODES = 8;

/** A file system without a fixed number of inodes reports none at all. */
export function inodeFindings(path: string, { files, ffree }: Pick<StatsFs, 'files' | 'ffree'>): readonly Finding[] {
  if (files === 0 || ffree >= FEW_INODES) return [];
  const problem = `The disk of storage.path (${resolve(path)}) is out of inodes, so the log cannot create files.`;
  return [{ health: 'failing', problem, remedy: `It has ${ffree} of ${files} free. Remove other files from it.` }];
}

/** A missing permission is no fault of the disk, since a command may run as another user than the services. */
async function readOnlyFindings(path: string, timeoutMs: number): Promise<readonly Finding[]> {
  const isReadOnly = await within(timeoutMs, () => access(resolve(path, 'log'), constants.W_OK)).then(
    () => false,
    (error: unknown) => (error as NodeJS.ErrnoException).code === 'EROFS',
  );
  if (!isReadOnly) return [];
  const problem = `The disk of storage.path (${resolve(path)}) is read-only, so nothing can be stored.`;
  const remedy =
    'Mount it for writing. If the kernel has made it read-only after an error, check the file system first.';
  return [{ health: 'failing', problem, remedy }];
}

/** With less, not even the smallest commits succeed. */
const EXHAUSTED_BYTES = 16_384;

interface ExaminedDisk extends Examined {
  readonly refusesWrites: boolean;
}

/** Says whether the disk has room for the embedded log, which reuses the space that it takes. Never rejects. */
export async function examineDisk(
  { storage: { path } }: DoctorConfig,
  timeoutMs: number,
  log?: Log,
): Promise<ExaminedDisk> {
  const disk = await within(timeoutMs, () => statfs(path)).catch(describeError);
  if (typeof disk === 'string') {
    const problem = `The free space of storage.path is unknown: ${disk}.`;
    const remedy = 'Check that the folder is still there.';
    return { facts: [], findings: [{ health: 'warning', problem, remedy }], refusesWrites: false };
  }
  const free = disk.bavail * disk.bsize;
  const size = disk.blocks * disk.bsize;
  const space = `${formatBytes(free)} of ${formatBytes(size)} free`;
  const findings: Finding[] = [];
  const room = free + ((log && embeddedDriverOf(log)?.usage().bytes) ?? 0);
  if (room < Math.max(FULL_BYTES, Math.min(LOW_BYTES, size / 10))) {
    findings.push({
      health: room < FULL_BYTES ? 'failing' : 'warning',
      problem: `The disk of storage.path (${resolve(path)}) leaves the log little room to bridge an outage.`,
      // The figures keep changing, and each new problem would be logged.
      remedy: `It has only ${space}. Free space on it, or enlarge it.`,
    });
  }
  const refusals = [...inodeFindings(path, disk), ...(await readOnlyFindings(path, timeoutMs))];
  findings.push(...refusals);
  const warn = ({ remedy }: Readonly<Record<string, unknown>>, message: string): void => {
    findings.push({ health: 'warning', problem: `The ${message}.`, remedy: `To be safe, ${String(remedy)}.` });
  };
  warnAboutNetworkFileSystem(path, { warn }, () => disk);
  return { facts: [['Disk', space]], findings, refusesWrites: refusals.length > 0 || free < EXHAUSTED_BYTES };
}

/** Says whether Redis answers. The embedded store is not opened, because that would create it. Never rejects. */
export async function examineLeases(installation: Installation, timeoutMs: number): Promise<Store> {
  const { config } = installation;
  const { driver, redis } = config.lease;
  if (driver === 'embedded') {
    const facts: Facts = [['Folder', resolve(config.storage.path, 'log')]];
    // The embedded log's check covers the same disk.
    const findings = config.stream.driver === 'embedded' ? [] : await readOnlyFindings(config.storage.path, timeoutMs);
    return { title: 'Embedded leases', facts, findings };
  }
  const facts: Facts = [redisPlace(redis), ['Key prefix', redis.key_prefix]];
  try {
    const leases = await installation.openLeases();
    await within(timeoutMs, () => leases.ping()).finally(() => leases.close());
    return { title: 'Redis', facts, findings: [] };
  } catch (error) {
    const problem = `Redis cannot be used: ${describeError(error)}.`;
    const remedy = 'Check that Redis runs, and lease.redis: its address, TLS and credentials. Samples flow without it.';
    return { title: 'Redis', facts, findings: [{ health: 'failing', problem, remedy }] };
  }
}

function redisPlace({ url, sentinels, sentinel_name, cluster_nodes }: DoctorConfig['lease']['redis']): Facts[number] {
  if (url !== undefined) return ['Server', String(url)];
  if (sentinels.length > 0) return ['Sentinels', `${sentinels.join(', ')} (${sentinel_name})`];
  return ['Cluster', cluster_nodes.join(', ')];
}
