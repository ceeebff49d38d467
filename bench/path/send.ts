import { Agent, type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';

import { type Protocol, REQUEST_HEADERS } from '@tandem/remote-write';

import type { PairsLoad, Shard } from './pairs.ts';

const TIMEOUT_MS = 60_000;

/** The load is more than a receiver or the machine can take. */
export class Overloaded extends Error {}

/** Throws unless the request gets a 200 or a 204. */
export async function post(
  url: string,
  agent: Agent,
  protocol: Protocol,
  body: Uint8Array,
  tenant?: string,
): Promise<void> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const headers = { ...REQUEST_HEADERS[protocol], ...(tenant !== undefined && { 'x-scope-orgid': tenant }) };
    const options = { method: 'POST', agent, headers };
    request(url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, resolve)
      .on('error', reject)
      .end(body);
  });
  const message = await text(response);
  if (response.statusCode === 200 || response.statusCode === 204) return;
  const problem = `${url} answered ${response.statusCode}: ${message.trim()}`;
  throw response.statusCode === 429 || response.statusCode === 503 ? new Overloaded(problem) : new Error(problem);
}

/** Sends each shard's bodies in order, one at a time, as Prometheus does. A request follows the previous response. */
export async function sendLoad(url: string, load: PairsLoad): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  const send = async (shard: Shard, from: number, to: number): Promise<void> => {
    for (const body of shard.bodies.slice(from, to)) await post(url, agent, load.protocol, body, shard.tenant);
  };
  try {
    // The first replica goes first, so that the pause between rounds does not cause a failover.
    await Promise.all(load.shards.filter(({ replica }) => replica === 0).map((shard) => send(shard, 0, 1)));
    await Promise.all(load.shards.map((shard) => send(shard, shard.replica === 0 ? 1 : 0, Infinity)));
  } finally {
    agent.destroy();
  }
}
