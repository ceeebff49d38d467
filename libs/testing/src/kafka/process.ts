import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { freePorts } from '../launch/ports.ts';
import { type Exit, launch, type LaunchedProcess, type LaunchOptions, runToEnd } from '../launch/process.ts';
import { tempDir, type TempDir } from '../launch/temp-dir.ts';
import { kafkaArtifacts, type KafkaArtifacts, type KafkaVersion } from './artifacts.ts';
import { archiveClasses, archiveFlags, listingFlags } from './class-archive.ts';
import { type KafkaSecurity, type PreparedListener, prepareListeners, type SecuredListener } from './security.ts';

export interface KafkaOptions {
  /** Default: the newest one. */
  readonly version?: KafkaVersion;
  /** Adds a protected listener for each entry; see {@link KafkaProcess.secured}. */
  readonly security?: readonly KafkaSecurity[];
  /** Entries of `server.properties` that replace the launcher's. */
  readonly properties?: Readonly<Record<string, string>>;
  /** Set this to join a cluster. By default the broker runs alone. */
  readonly node?: Pick<BrokerLayout, 'nodeId' | 'controllerPorts'>;
  /** These JVM flags replace the defaults, which favour a quick start and little memory. */
  readonly jvm?: readonly string[];
  /** The data directory of an earlier broker. This one starts from a copy of it. */
  readonly dataFrom?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly runWith?: LaunchOptions['runWith'];
}

const CLUSTER_ID = 'dGFuZGVtLXRlc3RzLTAwMQ';
const JVM = [
  '-Xms192m',
  '-Xmx512m',
  '-Xmn96m',
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
  // A start would otherwise have several full collections, and a timer would wake an idle broker 20 times a second.
  '-XX:MetaspaceSize=128m',
  '-XX:-UsePerfData',
  '-Djava.awt.headless=true',
  // A start is mostly the loading of classes, and these need no verifying.
  '-XX:+UnlockDiagnosticVMOptions',
  '-XX:-BytecodeVerificationRemote',
  // Most code of a start runs too rarely to repay compiling.
  '-XX:Tier3InvocationThreshold=1000',
  '-XX:Tier3MinInvocationThreshold=500',
  '-XX:Tier3CompileThreshold=10000',
  // A broker would write a thousand lines at its start, and some for every partition. One of them says that it is ready.
  '-Dorg.slf4j.simpleLogger.defaultLogLevel=warn',
  '-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info',
];

/** A broker as a process of this machine: it can be killed and started again on the same ports and data. */
export class KafkaProcess {
  readonly version: KafkaVersion;
  /** The unprotected listener. */
  readonly brokers: readonly string[];
  /** The protected listeners, in the order of {@link KafkaOptions.security}. */
  readonly secured: readonly SecuredListener[];
  readonly dataPath: string;
  /** The ports for clients and for the other controllers. */
  readonly ports: readonly number[];
  readonly #format: () => Promise<void>;
  readonly #folder: TempDir;
  readonly #options: LaunchOptions;
  #process: LaunchedProcess;

  constructor(
    process: LaunchedProcess,
    folder: TempDir,
    described: Pick<KafkaProcess, 'version' | 'brokers' | 'secured' | 'dataPath' | 'ports'>,
    formatData: () => Promise<void>,
  ) {
    this.ports = described.ports;
    this.#format = formatData;
    this.version = described.version;
    this.brokers = described.brokers;
    this.secured = described.secured;
    this.dataPath = described.dataPath;
    this.#process = process;
    this.#options = process.options;
    this.#folder = folder;
  }

  get pid(): number {
    return this.#process.pid;
  }

  /** Everything the broker wrote lately. */
  get output(): string {
    return this.#process.output.text;
  }

  kill(): Promise<Exit> {
    return this.#process.kill();
  }

  /** Stops the broker if it runs, starts it again and waits until it serves. */
  async restart(): Promise<void> {
    await this.#process.stop();
    this.#process = await launch(this.#options);
  }

  /** Kills the broker and gives it an empty disk, formatted as for its first start. */
  async replaceDisk(): Promise<void> {
    await this.kill();
    await rm(this.dataPath, { recursive: true });
    await this.#format();
  }

  /** Sends SIGSTOP: connections stay open, but the broker does not answer. */
  pause(): void {
    this.#process.pause();
  }

  resume(): void {
    this.#process.resume();
  }

  /** Kills the broker and removes its data. Calling it twice is safe. */
  async stop(): Promise<void> {
    // An orderly shutdown would take seconds, and the data is thrown away.
    await this.#process.kill();
    await this.#folder.remove();
  }
}

/**
 * Starts a KRaft broker on free loopback ports, by default with an empty data directory.
 *
 * @throws {Error} with the last lines of its output, if it does not start
 */
export async function startKafka(options: KafkaOptions = {}): Promise<KafkaProcess> {
  const artifacts = await kafkaArtifacts(options.version ?? '4.1.0');
  const folder = tempDir('kafka');
  const security = await prepareListeners(options.security ?? [], folder.path);
  const layout = await layOut(options, folder);
  const configuration = join(folder.path, 'server.properties');
  await mkdir(layout.dataPath);
  await writeFile(configuration, brokerProperties(layout, security, options.properties ?? {}));
  const formatData = (): Promise<void> => format(artifacts, configuration, security);
  if (options.dataFrom === undefined) await formatData();
  else await cp(options.dataFrom, layout.dataPath, { recursive: true });
  const broker = await launch({
    name: `kafka-${artifacts.version}`,
    ...java(
      artifacts,
      ['kafka.Kafka', configuration],
      [...(options.jvm ?? JVM), ...listingFlags(artifacts, folder.path)],
    ),
    runWith: options.runWith,
    cwd: folder.path,
    env: { ...options.env },
    ready: ({ output }) => output.sinceMark.includes('Kafka Server started'),
    readyTimeoutMs: 240_000,
  });
  await archiveClasses(artifacts, folder.path);
  const described = {
    version: artifacts.version,
    brokers: [`127.0.0.1:${layout.clientPort}`],
    dataPath: layout.dataPath,
    secured: security.map(({ client }) => client),
    ports: [layout.clientPort, ...layout.controllerPorts.slice(layout.nodeId - 1, layout.nodeId)],
  };
  return new KafkaProcess(broker, folder, described, formatData);
}

async function layOut({ node }: KafkaOptions, folder: TempDir): Promise<BrokerLayout> {
  const [clientPort = 0, ...controllerPorts] = await freePorts(2);
  return { nodeId: 1, dataPath: join(folder.path, 'data'), clientPort, controllerPorts, ...node };
}

async function format(
  artifacts: KafkaArtifacts,
  configuration: string,
  security: readonly PreparedListener[],
): Promise<void> {
  const tool = ['kafka.tools.StorageTool', 'format', '--cluster-id', CLUSTER_ID, '--config', configuration];
  const { exit, output } = await runToEnd({
    name: 'kafka-storage',
    ...java(artifacts, [...tool, ...new Set(security.flatMap(({ formatArguments }) => formatArguments))]),
  });
  if (exit.code !== 0) throw new Error(`cannot format the storage of Kafka: ${output.slice(-2000)}`);
}

/** Runs one of the tools in the broker's jars, such as `kafka.admin.ConfigCommand`. @throws {Error} if it fails */
export async function runKafkaClass(name: string, args: readonly string[]): Promise<void> {
  const { exit, output } = await runToEnd({ name, ...java(await kafkaArtifacts('4.1.0'), [name, ...args]) });
  if (exit.code !== 0) throw new Error(`cannot run ${name}: ${output.slice(-2000)}`);
}

function java(
  artifacts: KafkaArtifacts,
  args: readonly string[],
  jvm: readonly string[] = JVM,
): { command: string; args: string[] } {
  return {
    command: artifacts.java,
    args: [...jvm, ...archiveFlags(artifacts), '-cp', join(artifacts.lib, '*'), ...args],
  };
}

interface BrokerLayout {
  readonly nodeId: number;
  readonly dataPath: string;
  readonly clientPort: number;
  /** The controller ports of all nodes, ordered by node id. Each node is both a broker and a controller. */
  readonly controllerPorts: readonly number[];
}

/** The configuration of a broker, as `server.properties`. */
function brokerProperties(
  layout: BrokerLayout,
  security: readonly PreparedListener[],
  properties: Readonly<Record<string, string>>,
): string {
  const secured = Object.fromEntries(security.flatMap((listener) => Object.entries(listener.properties)));
  const all = { ...baseProperties(layout), ...listeners(layout, security), ...secured, ...properties };
  return Object.entries(all)
    .map(([key, value]) => `${key}=${value}\n`)
    .join('');
}

function listeners(layout: BrokerLayout, security: readonly PreparedListener[]): Record<string, string> {
  const clients = [`PLAIN://127.0.0.1:${layout.clientPort}`];
  const protocols = ['PLAIN:PLAINTEXT', 'CONTROLLER:PLAINTEXT'];
  for (const { name, port, protocol } of security) {
    clients.push(`${name}://127.0.0.1:${port}`);
    protocols.push(`${name}:${protocol}`);
  }
  const controller = `CONTROLLER://127.0.0.1:${String(layout.controllerPorts[layout.nodeId - 1])}`;
  return {
    listeners: [...clients, controller].join(','),
    'advertised.listeners': clients.join(','),
    'listener.security.protocol.map': protocols.join(','),
    'inter.broker.listener.name': 'PLAIN',
    'controller.listener.names': 'CONTROLLER',
  };
}

/** Internal topics are small and new groups do not wait for members, so that tests start quickly. */
export const QUICK_PROPERTIES: Readonly<Record<string, string>> = {
  'auto.create.topics.enable': 'false',
  'default.replication.factor': '1',
  'offsets.topic.replication.factor': '1',
  'offsets.topic.num.partitions': '4',
  'transaction.state.log.replication.factor': '1',
  'transaction.state.log.min.isr': '1',
  'transaction.state.log.num.partitions': '4',
  // A killed broker may register again only when its session is over: 9 s by default.
  'broker.session.timeout.ms': '4000',
  // A shorter interval makes heartbeats time out on a busy machine, and the broker is fenced.
  'broker.heartbeat.interval.ms': '1000',
  'group.initial.rebalance.delay.ms': '0',
  'group.min.session.timeout.ms': '1000',
  'log.retention.check.interval.ms': '1000',
  'log.cleaner.backoff.ms': '1000',
  'log.cleaner.dedupe.buffer.size': '16777216',
  'controlled.shutdown.enable': 'false',
};

function baseProperties({ nodeId, dataPath, controllerPorts }: BrokerLayout): Record<string, string> {
  return {
    'process.roles': 'broker,controller',
    'node.id': String(nodeId),
    'controller.quorum.voters': controllerPorts.map((port, index) => `${index + 1}@127.0.0.1:${port}`).join(','),
    'log.dirs': dataPath,
    ...QUICK_PROPERTIES,
  };
}
