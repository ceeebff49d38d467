// A relative storage.path depends on the folder in which a service was started, which the configuration does not say.
// So on Linux each service tells its path on an abstract socket that is named after its configuration file. Such a
// socket needs no folder and no password, is local to the machine, and ends with its process.
import { createHash } from 'node:crypto';
import { readFileSync, realpathSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { resolve } from 'node:path';

/** Versions of Node pad a shorter name differently. */
const NAME_LENGTH = 107;
const MAX_PATH_LENGTH = 4096;
const ANSWER_MS = 2000;
/** The state of a listening socket in `/proc/net/tcp`. */
const LISTEN = '0A';

function prefixOf(configFile: string): string {
  return `tandem.${createHash('sha256').update(realpathSync(configFile)).digest('hex').slice(0, 32)}.`;
}

/** Tells the path until the returned function is called. A failure is passed over, because the service needs none of it. */
export function tellStoragePath(configFile: string | undefined, storagePath: string): () => void {
  const answer = resolve(storagePath);
  const server = createServer((socket) => socket.on('error', () => undefined).end(answer, () => socket.destroy()));
  server.on('error', () => undefined).unref();
  try {
    if (configFile !== undefined && process.platform === 'linux')
      server.listen(`\0${`${prefixOf(configFile)}${process.pid}`.padEnd(NAME_LENGTH, '.')}`);
  } catch {
    // The file was a pipe, or is gone.
  }
  return () => void server.close();
}

/** Returns the absolute `storage.path` of each service that runs with a file, or `undefined` for one that does not answer. */
export async function askStoragePaths(configFile: string | undefined): Promise<readonly (string | undefined)[]> {
  let prefix: string;
  try {
    if (configFile === undefined) return [];
    prefix = `@${prefixOf(configFile)}`;
  } catch {
    return [];
  }
  const names = socketsIn('unix').flatMap((fields) => fields.slice(-1).filter((name) => name.startsWith(prefix)));
  return Promise.all([...new Set(names)].map((name) => ask(`\0${name.slice(1)}`)));
}

function ask(name: string): Promise<string | undefined> {
  return new Promise((answer) => {
    let text = '';
    const socket = connect({ path: name, signal: AbortSignal.timeout(ANSWER_MS) }).setEncoding('utf8');
    socket.on('data', (part: string) => {
      if ((text += part).length > MAX_PATH_LENGTH) socket.destroy();
    });
    socket.on('end', () => answer(text === '' ? undefined : text));
    socket.on('error', () => undefined).on('close', () => answer(undefined));
  });
}

/** Returns the TCP ports on which any process of this machine listens. It connects to none. */
export function listeningPorts(): ReadonlySet<number> {
  const listening = [...socketsIn('tcp'), ...socketsIn('tcp6')].filter(([, , , state]) => state === LISTEN);
  return new Set(listening.map(([, address = '']) => Number.parseInt(address.split(':')[1] ?? '', 16)));
}

function socketsIn(table: 'unix' | 'tcp' | 'tcp6'): readonly (readonly string[])[] {
  try {
    return readFileSync(`/proc/net/${table}`, 'utf8')
      .split('\n')
      .map((line) => line.trim().split(/ +/u));
  } catch {
    return [];
  }
}
