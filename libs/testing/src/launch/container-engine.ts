import { existsSync } from 'node:fs';
import { request } from 'node:http';

const SOCKETS = [
  '/var/run/docker.sock',
  `${process.env['HOME'] ?? ''}/.docker/run/docker.sock`,
  `${process.env['XDG_RUNTIME_DIR'] ?? ''}/podman/podman.sock`,
];

/**
 * Chooses where a server runs. A process comes first, so that tests run alike with and without a container engine.
 *
 * @param acquireProgram finds or installs the server's program
 * @throws {Error} with the reason why the program is missing, if no engine answers either
 */
export async function processOrContainer(acquireProgram: () => Promise<unknown>): Promise<'process' | 'container'> {
  try {
    await acquireProgram();
    return 'process';
  } catch (cause) {
    if (await engineAnswers()) return 'container';
    throw new Error(`${(cause as Error).message}, and no container engine answers`, { cause });
  }
}

/** Asks at `DOCKER_HOST`, or on the usual sockets. */
async function engineAnswers(): Promise<boolean> {
  const host = process.env['DOCKER_HOST'] ?? '';
  if (host.startsWith('tcp://')) return ping(new URL('/_ping', host.replace('tcp:', 'http:')));
  const sockets = host.startsWith('unix://') ? [host.slice('unix://'.length)] : SOCKETS;
  for (const socketPath of sockets) {
    if (existsSync(socketPath) && (await ping(new URL('http://localhost/_ping'), socketPath))) return true;
  }
  return false;
}

function ping(url: URL, socketPath?: string): Promise<boolean> {
  return new Promise((resolve) => {
    const asked = request(url, { ...(socketPath === undefined ? {} : { socketPath }), timeout: 2000 }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    });
    asked.once('error', () => resolve(false));
    asked.once('timeout', () => asked.destroy());
    asked.end();
  });
}
