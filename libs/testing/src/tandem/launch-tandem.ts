import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { freePort, httpOk } from '../launch/ports.ts';
import { type Exit, launch, type LaunchedProcess, type LaunchOptions, runToEnd } from '../launch/process.ts';
import { tempDir, type TempDir } from '../launch/temp-dir.ts';

/** The built command line. */
export const TANDEM = fileURLToPath(new URL('../../../../services/tandem/bin/tandem.js', import.meta.url));

/** Tandem bounds its own stop, and tests look at its exit code: a busy machine must not turn that into a kill. */
export const STOP_TIMEOUT_MS = 60_000;

export interface TandemOptions {
  /** `up`, `ingest`, `dedup` … */
  readonly command: string;
  /** A short name for messages. Defaults to the command. */
  readonly name?: string;
  /** The text of `tandem.yaml`. */
  readonly config: string;
  readonly flags?: readonly string[];
  readonly nodeFlags?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The working directory, which also holds the data. Defaults to a temporary one. */
  readonly dir?: string;
  /** Set this to false to wait for `/-/healthy` instead of `/-/ready`. */
  readonly untilReady?: boolean;
  /** The `Authorization` header of the readiness probe. */
  readonly authorization?: string;
  /** A wrapper command, such as `nice` or `unshare`. */
  readonly runWith?: readonly string[] | undefined;
  /** The script of another build of Tandem to run instead of this one. */
  readonly script?: string | undefined;
}

/** A running Tandem; a restart keeps port and directory. */
export interface TandemPeer {
  readonly process: LaunchedProcess;
  /** Base of its HTTP API. */
  readonly url: string;
  readonly dir: string;
  /** Sends SIGTERM, and removes the directory if it was temporary. */
  stop(): Promise<Exit>;
}

/** Starts `tandem <command>` on a free port of the loopback. */
export function launchTandem(options: TandemOptions): Promise<TandemPeer> {
  return serve(options, async (address, dir) => {
    const file = join(dir, `${options.name ?? options.command}.yaml`);
    await writeFile(file, options.config);
    return [`--config.file=${file}`, `--web.listen-address=${address}`];
  });
}

/** Starts `tandem sink`, a target that checks what it is sent; its findings are at `url` + `/report`. */
export function launchSink(): Promise<TandemPeer> {
  return serve({ command: 'sink' }, (address) => [`--listen-address=${address}`]);
}

/** @param prepare writes the command's files, and returns the flags for them and for its address */
export async function serve(
  options: Omit<TandemOptions, 'config'> & Pick<LaunchOptions, 'ready'>,
  prepare: (address: string, dir: string) => Promise<readonly string[]> | readonly string[],
): Promise<TandemPeer> {
  const { command, name = command, script = TANDEM, flags = [], untilReady = true, authorization } = options;
  const own: TempDir | undefined = options.dir === undefined ? tempDir('tandem') : undefined;
  const dir = options.dir ?? own?.path ?? '.';
  const address = `127.0.0.1:${await freePort()}`;
  const url = `http://${address}`;
  const probe = `${url}/-/${untilReady ? 'ready' : 'healthy'}`;
  const launched = await launch({
    name: `tandem-${name}`,
    command: process.execPath,
    runWith: options.runWith,
    args: [...(options.nodeFlags ?? []), script, command, ...(await prepare(address, dir)), ...flags],
    cwd: dir,
    env: { ...withoutTestVariables(), ...options.env },
    stopTimeoutMs: STOP_TIMEOUT_MS,
    ready: options.ready ?? (() => httpOk(probe, authorization === undefined ? {} : { authorization })),
  });
  const stop = async (): Promise<Exit> => {
    const exit = await launched.stop();
    await own?.remove();
    return exit;
  };
  return { process: launched, url, dir, stop };
}

/** Runs a command of Tandem to its end: `runTandem(['check', 'config', 'tandem.yaml'])`. */
export function runTandem(
  args: readonly string[],
  options: Pick<TandemOptions, 'script' | 'runWith'> & {
    readonly cwd?: string;
    readonly timeoutMs?: number;
    readonly env?: Record<string, string | undefined>;
  } = {},
): Promise<{ readonly exit: Exit; readonly output: string }> {
  return runToEnd({
    name: `tandem ${args.join(' ')}`,
    command: process.execPath,
    args: [options.script ?? TANDEM, ...args],
    ...options,
    env: { ...withoutTestVariables(), ...options.env },
  });
}

/** Creates the topics of a configuration, the text of `tandem.yaml`. */
export async function createTopics(config: string): Promise<void> {
  const folder = tempDir('tandem-topics');
  const file = join(folder.path, 'tandem.yaml');
  await writeFile(file, config);
  // Tests shorten this timeout to notice outages, but a broker that has just started on a busy machine needs longer.
  const timeout = '--stream.kafka.request-timeout=30s';
  const { exit, output } = await runTandem(['topics', 'create', '--empty', `--config.file=${file}`, timeout]);
  await folder.remove();
  if (exit.code !== 0) throw new Error(`cannot create the topics: ${output}`);
}

/**
 * Unsets the tests' own variables, such as `TANDEM_PEERS`, because Tandem would read them as configuration.
 * `TANDEM_PROCESS_THREADS` stays, so that any test can be run with several threads.
 */
export function withoutTestVariables(): Record<string, undefined> {
  const ours = Object.keys(process.env).filter(
    (name) => name.startsWith('TANDEM_') && name !== 'TANDEM_PROCESS_THREADS',
  );
  return Object.fromEntries(ours.map((name) => [name, undefined]));
}
