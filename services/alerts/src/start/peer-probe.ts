// The one question that instances ask each other at their cluster addresses: do you run on my log?
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, get, type IncomingMessage, type Server } from 'node:http';
import path from 'node:path';

import { parseAddress } from '@tandem/runtime/config/address';

const PROBE_PATH = '/tandem/same-log';
const ANSWER_HEADER = 'tandem-log';
const MARK = /^[\da-f-]{36}$/u;
const MAX_CONNECTIONS = 64;
const PROBE_TIMEOUT_MS = 2000;

/** Tells one log from another, as far as that is possible without reaching Kafka. */
export interface LogIdentity {
  readonly driver: string;
  readonly topicPrefix: string;
  /** The folder of the embedded log. Its path means nothing to another machine or container. */
  readonly directory: string;
}

export interface ProbeSubject {
  /** `--cluster.label` */
  readonly cluster: string;
  readonly log: LogIdentity;
}

const ANSWERS = ['same', 'other', 'other-starting'] as const;

/** It is `unknown` if the peer is down, is no instance of Tandem, or has another cluster label. */
export type ProbeAnswer = (typeof ANSWERS)[number] | 'unknown';

/** Returns the file that an instance keeps in its folder while it asks. Only a peer in the same folder can see it. */
export function markFile({ directory }: LogIdentity, mark: string): string {
  return path.join(directory, `probe@${mark}`);
}

/** Returns a server that answers probes and does not listen yet. It tells nothing but its answer. */
export function probeServer(own: ProbeSubject, isStarting: () => boolean): Server {
  const server = createServer((request, response) => {
    const url = URL.parse(request.url ?? '', 'http://peer');
    const query = url?.pathname === PROBE_PATH ? url.searchParams : undefined;
    if (query?.get('cluster') === own.cluster) {
      const other = isStarting() ? 'other-starting' : 'other';
      response.writeHead(204, { [ANSWER_HEADER]: isSameLog(own.log, query) ? 'same' : other });
    } else response.writeHead(404);
    response.end();
  });
  server.maxConnections = MAX_CONNECTIONS;
  return server.setTimeout(PROBE_TIMEOUT_MS).unref();
}

function isSameLog(log: LogIdentity, query: URLSearchParams): boolean {
  if (query.get('driver') !== log.driver || query.get('prefix') !== log.topicPrefix) return false;
  const mark = query.get('mark') ?? '';
  return log.driver !== 'embedded' || (MARK.test(mark) && existsSync(markFile(log, mark)));
}

/** Asks every address of a `--cluster.peer`, because one name may stand for all peers. It never rejects. */
export async function probePeer(peer: string, own: ProbeSubject, mark: string): Promise<readonly ProbeAnswer[]> {
  const address = parseAddress(peer);
  if (address === undefined) return [];
  const signal = AbortSignal.timeout(PROBE_TIMEOUT_MS);
  const found = await Promise.race([
    lookup(address.host || 'localhost', { all: true }).catch(() => []),
    once(signal, 'abort').then(() => []),
  ]);
  const query = new URLSearchParams({
    cluster: own.cluster,
    driver: own.log.driver,
    prefix: own.log.topicPrefix,
    mark,
  });
  const target = { port: address.port, path: `${PROBE_PATH}?${query.toString()}`, agent: false, signal };
  return Promise.all(found.map(({ address: host }) => answerTo(get({ ...target, host }))));
}

async function answerTo(request: ReturnType<typeof get>): Promise<ProbeAnswer> {
  request.on('error', () => undefined);
  try {
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return ANSWERS.find((answer) => answer === response.headers[ANSWER_HEADER]) ?? 'unknown';
  } catch {
    return 'unknown';
  } finally {
    request.destroy();
  }
}
