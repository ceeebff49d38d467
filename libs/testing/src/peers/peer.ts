import { acquireBinary, findBinary, type Program } from '../launch/binary.ts';
import { freePort, httpOk } from '../launch/ports.ts';
import { launch, type LaunchedProcess, runToEnd } from '../launch/process.ts';
import type { Requirement } from '../launch/requirement.ts';
import { type TempDir, tempDir } from '../launch/temp-dir.ts';

/** A running third-party program, such as Prometheus. */
export interface Peer {
  readonly process: LaunchedProcess;
  /** `http://127.0.0.1:<port>`, no slash at the end. */
  readonly url: string;
  readonly port: number;
  /** The version that the program reports, such as `3.14.0`. */
  readonly version: string;
  /** The command line, for reports. */
  readonly flags: readonly string[];
  /** The data directory. */
  readonly dir: string;
  /** Stops the program, and removes its directory if that was temporary. Calling it twice is safe. */
  stop(): Promise<void>;
}

export interface PeerOptions {
  /** A short name for messages. Defaults to the program's name. */
  readonly name?: string;
  /** Default: a free one. */
  readonly port?: number;
  /** The data directory. Defaults to a temporary one. */
  readonly dir?: string;
  /** Whether to run the distribution's version, even where `TANDEM_PEERS` has another one. Default false. */
  readonly packaged?: boolean;
  /** Added to the command line. */
  readonly flags?: readonly string[];
  readonly env?: Readonly<Record<string, string | undefined>>;
}

export interface PeerKind {
  readonly program: Program;
  /** Returns the flags for the address and the data directory. */
  readonly flags: (at: { readonly port: number; readonly dir: string }) => readonly string[];
  /** Answers 200 when it is ready. */
  readonly readyPath: string;
  /** Writes configuration files before the start. */
  readonly prepare?: (at: { readonly port: number; readonly dir: string }) => Promise<void>;
}

/** Gets a peer's program, starts it and waits until it is ready. */
export async function launchPeer(kind: PeerKind, options: PeerOptions): Promise<Peer> {
  const command = await acquireBinary({ ...kind.program, packaged: options.packaged ?? false });
  const version = await programVersion(command, kind.program.debianPackage);
  const port = options.port ?? (await freePort());
  const name = options.name ?? kind.program.binary;
  const own: TempDir | undefined = options.dir === undefined ? tempDir(kind.program.binary) : undefined;
  const dir = options.dir ?? own?.path ?? '';
  const url = `http://127.0.0.1:${port}`;
  await kind.prepare?.({ port, dir });
  const flags = [...kind.flags({ port, dir }), ...(options.flags ?? [])];
  const ready = () => httpOk(url + kind.readyPath);
  const process = await launch({ name, command, args: flags, cwd: dir, env: options.env ?? {}, ready });
  const stop = async () => {
    await process.stop();
    await own?.remove();
  };
  return { process, url, port, version, flags, dir, stop };
}

/** Requires a version that is newer than Debian's package, such as `1.150`. Its `acquire` returns the one it has found. */
export function atLeast(name: string, { binary, debianPackage }: Program, least: string): Requirement {
  const acquire = async (): Promise<string> => {
    const found = await findBinary(binary);
    const version = found === undefined ? 'none' : await programVersion(found, debianPackage);
    if (found !== undefined && version.localeCompare(least, 'en', { numeric: true }) >= 0) return version;
    throw new Error(`the ${binary} here is ${version}; put ${least} or newer into the folder named by TANDEM_PEERS`);
  };
  return { name, optional: true, acquire };
}

const versions = new Map<string, string>();

export async function programVersion(command: string, debianPackage?: string): Promise<string> {
  const version = versions.get(command) ?? (await readVersion(command, debianPackage));
  versions.set(command, version);
  return version;
}

/** Reads the version from `--version`, or else from the package, because Debian builds VictoriaMetrics without one. */
async function readVersion(command: string, debianPackage?: string): Promise<string> {
  const said = await runToEnd({ name: command, command, args: ['--version'], timeoutMs: 20_000 });
  const version = firstVersion(said.output);
  if (version !== undefined) return version;
  if (debianPackage !== undefined) {
    const args = ['-W', '-f=${Version}', debianPackage];
    const packaged = firstVersion((await runToEnd({ name: 'dpkg-query', command: 'dpkg-query', args })).output);
    if (packaged !== undefined) return packaged;
  }
  throw new Error(`cannot tell the version of ${command} from "${said.output.trim()}"`);
}

function firstVersion(text: string): string | undefined {
  return /\d+\.\d+\.\d+/.exec(text)?.[0];
}
