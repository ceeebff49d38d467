import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import { afterEach, describe, expect, test } from '@jest/globals';

import { freePort } from '../../src/launch/ports.ts';
import { TcpBalancer } from '../../src/launch/tcp-balancer.ts';

const cleanups: (() => Promise<unknown>)[] = [];

afterEach(async () => {
  for (const cleanup of cleanups.splice(0).toReversed()) await cleanup();
});

/** A server that answers with its name. @returns its port */
async function serverOf(name: string): Promise<number> {
  const server: Server = createServer((_, response) => response.end(name));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  cleanups.push(() => {
    server.closeAllConnections();
    return new Promise((resolve) => server.close(resolve));
  });
  return (server.address() as AddressInfo).port;
}

async function balancerOf(ports: readonly number[]): Promise<TcpBalancer> {
  const balancer = await TcpBalancer.start({ ports });
  cleanups.push(() => balancer.stop());
  return balancer;
}

async function ask({ port }: TcpBalancer): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } });
  return response.text();
}

describe('a TCP balancer', () => {
  test('gives connections to its backends in turn', async () => {
    const ports = [await serverOf('a'), await serverOf('b')];
    const balancer = await balancerOf(ports);
    const answers = [await ask(balancer), await ask(balancer), await ask(balancer)];
    expect(answers).toEqual(['a', 'b', 'a']);
    expect(ports.map((port) => balancer.taken(port))).toEqual([2, 1]);
  });

  test('skips a backend that refuses connections', async () => {
    const balancer = await balancerOf([await freePort(), await serverOf('b')]);
    expect([await ask(balancer), await ask(balancer)]).toEqual(['b', 'b']);
  });

  test('closes the connection if no backend accepts', async () => {
    const balancer = await balancerOf([await freePort()]);
    await expect(ask(balancer)).rejects.toThrow();
  });
});
