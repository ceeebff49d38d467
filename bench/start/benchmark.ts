import { join } from 'node:path';

import { findBinary, programVersion, ROOT, tempDir } from '@tandem/testing';

import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { cell, table } from '@tandem/system-tests/harness/report/markdown';
import { KafkaAndRedis, PARTITIONS } from '@tandem/system-tests/harness/stage/backend';
import { fillLargeLog, forgetPages, LARGE_LOG_GB } from './large-log.ts';
import { measureBareNode, measureStart, POLL_MS, type Server, type Start } from './measure.ts';

interface Run {
  readonly program: string;
  readonly first: Start;
  readonly restart: Start;
}

/** The contents of `results/start.json`. */
export interface StartResult {
  readonly benchmark: 'start';
  readonly environment: Environment;
  readonly rounds: number;
  readonly runs: readonly Run[];
}

interface StartOptions {
  readonly rounds: number;
  /** Whether Tandem also starts on a large log, which has to be written first. */
  readonly hasLargeLog: boolean;
  readonly report: (line: string) => void;
}

const LARGE_LOG = `log of ${LARGE_LOG_GB} GB`;

/** Nothing listens here. */
const TARGET = 'http://127.0.0.1:9/';
const FORWARD = `forward: { targets: [{ name: store, url: "${TARGET}" }] }\n`;
const ALERTS_FILES = {
  'alertmanager.yml': `route: { receiver: team }\nreceivers: [{ name: team, webhook_configs: [{ url: "${TARGET}" }] }]\n`,
};

const PEERS = [
  {
    title: 'Prometheus',
    binary: 'prometheus',
    args: ['--config.file=prometheus.yml', '--storage.tsdb.path=data'],
    files: { 'prometheus.yml': '{}\n' },
  },
  {
    title: 'Alertmanager',
    binary: 'alertmanager',
    args: ['--config.file=alertmanager.yml', '--storage.path=data', '--cluster.listen-address='],
    files: ALERTS_FILES,
  },
];

/** Measures how soon Tandem is ready on both logs, beside Node alone, Prometheus and Alertmanager. */
export async function benchStart({ rounds, hasLargeLog, report }: StartOptions): Promise<StartResult> {
  const peers = await installedPeers(report);
  // The broker starts afterwards, because it keeps a core busy for a while.
  const embedded = await measureRounds('embedded log', rounds, report, async () => [
    { program: 'Node alone', first: await measureBareNode(), restart: await measureBareNode() },
    ...(await startEachTwice([...peers, ...tandemServers('embedded')])),
  ]);
  const large = hasLargeLog ? await measureLargeLog(rounds, report) : [];
  const servers = await KafkaAndRedis.shared();
  const kafka = await measureRounds('Kafka', rounds, report, async () => {
    const backend = await servers.open();
    return startEachTwice(tandemServers('Kafka', backend.config)).finally(() => backend.remove());
  }).finally(() => servers.stop());
  const runs = [...embedded, ...large, ...kafka];
  report(startTable(runs));
  return { benchmark: 'start', environment: { ...(await describeEnvironment()), pinned: false }, rounds, runs };
}

async function measureRounds(
  title: string,
  rounds: number,
  report: (line: string) => void,
  measure: () => Promise<readonly Run[]>,
): Promise<Run[]> {
  report(`${title}: warm-up`);
  await measure();
  const runs: Run[] = [];
  for (let round = 1; round <= rounds; round++) {
    report(`${title}: round ${round} of ${rounds}`);
    runs.push(...(await measure()));
  }
  return runs;
}

async function measureLargeLog(rounds: number, report: (line: string) => void): Promise<Run[]> {
  const server = tandemServer('up', LARGE_LOG, { 'tandem.yaml': FORWARD });
  const dir = tempDir('bench-start');
  try {
    await fillLargeLog(dir.path);
    return await measureRounds(LARGE_LOG, rounds, report, async () => {
      await forgetPages(dir.path);
      const first = await measureStart(server, dir.path);
      return [{ program: server.name, first, restart: await measureStart(server, dir.path) }];
    });
  } finally {
    await dir.remove();
  }
}

async function startEachTwice(servers: readonly Server[]): Promise<Run[]> {
  const runs: Run[] = [];
  for (const server of servers) {
    const dir = tempDir('bench-start');
    try {
      const first = await measureStart(server, dir.path);
      runs.push({ program: server.name, first, restart: await measureStart(server, dir.path) });
    } finally {
      await dir.remove();
    }
  }
  return runs;
}

async function installedPeers(report: (line: string) => void): Promise<Server[]> {
  const servers: Server[] = [];
  for (const { title, binary, args, files } of PEERS) {
    const command = await findBinary(binary);
    if (command === undefined) report(`skipping ${title}: put ${binary} into the folder named by TANDEM_PEERS`);
    else servers.push({ name: `${title} ${await programVersion(command)}`, command, args, files });
  }
  return servers;
}

function tandemServer(subcommand: string, log: string, files: Server['files']): Server {
  const args = [join(ROOT, 'services/tandem/bin/tandem.js'), subcommand];
  return { name: `\`tandem ${subcommand}\`, ${log}`, command: process.execPath, args, files };
}

function tandemServers(log: string, config = ''): Server[] {
  return [
    tandemServer('up', log, { 'tandem.yaml': config + FORWARD }),
    tandemServer('alerts', log, config === '' ? ALERTS_FILES : { ...ALERTS_FILES, 'tandem.yaml': config }),
  ];
}

export function renderStart({ rounds, runs }: StartResult): readonly string[] {
  const largeLog = runs.some(({ program }) => program.endsWith(LARGE_LOG))
    ? `The ${LARGE_LOG} is embedded and holds requests that dedup has yet to read; before a first start there, its files
leave the page cache.`
    : '';
  return [
    `\`npm run bench -- start\` measures the time from spawning a program until \`/-/ready\`, polled every ${POLL_MS} ms,
answers 200. In each of ${rounds} rounds after a warm-up, it starts in an empty folder, is stopped, and starts there again.
\`tandem up\` has one target and no rules or alerts, and \`tandem alerts\` has one webhook. On Kafka, new topics with
${PARTITIONS} partitions exist already and leases are in Redis. Partitions are claimed in the background, so the time
does not include a rebalance. ${largeLog}
"Node alone" runs \`node -e\` to its exit. \`NODE_EXTRA_CA_CERTS\` is unset, because it
slows down every start of Node.`,
    startTable(runs),
  ];
}

function startTable(runs: readonly Run[]): string {
  const rows = [...new Set(runs.map(({ program }) => program))].map((program) => {
    const own = runs.filter((run) => run.program === program);
    const cells = (['first', 'restart'] as const).flatMap((start) => [
      cell(own, (run) => run[start].wallSeconds, 2),
      cell(own, (run) => run[start].cpuSeconds, 2),
    ]);
    return [program, ...cells];
  });
  return table(['', 'first start, s', 'CPU, s', 'restart, s', 'CPU, s'], rows);
}
