import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { connect, createServer } from 'node:net';

// Ports lie below the ephemeral range (32768 and up on Linux), so that no outgoing connection takes one.
const FIRST = 10_240;
const COUNT = 11_000;

/**
 * A loopback TCP port that nothing listens on. No other call gets it while this process lives, here or in another test
 * process, so a server that is killed finds its port free when it starts again.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = FIRST + randomInt(COUNT);
    if ((await reservePort(port)) && (await bindable(port))) return port;
  }
}

/**
 * Reserves a port among all test processes; `false` where one of them has it. The lock is a UDP socket, which the
 * kernel releases however the process ends. It has another number because Alertmanager gossips on both TCP and UDP.
 */
export function reservePort(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const lock = createSocket('udp4').unref();
    lock.once('error', () => lock.close(() => resolve(false)));
    lock.bind(port + COUNT, '127.0.0.1', () => resolve(true));
  });
}

export async function freePorts(count: number): Promise<number[]> {
  return Promise.all(Array.from({ length: count }, freePort));
}

function bindable(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}

/** Checks whether the port accepts connections. */
export function portOpen(port: number, host = '127.0.0.1'): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ port, host, timeout: 2000 });
    const done = (open: boolean) => {
      socket.destroy();
      resolve(open);
    };
    socket.once('connect', () => done(true));
    socket.once('error', () => done(false));
    socket.once('timeout', () => done(false));
  });
}

/** Whether a GET of the address answers 200. */
export async function httpOk(url: string, headers: Readonly<Record<string, string>> = {}): Promise<boolean> {
  try {
    const response = await fetch(url, { headers, signal: AbortSignal.timeout(2000) });
    await response.arrayBuffer();
    return response.status === 200;
  } catch {
    return false;
  }
}
