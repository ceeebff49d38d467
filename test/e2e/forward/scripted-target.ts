import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http';

import type { Protocol } from '@tandem/remote-write';

import { decodeBody } from '../../harness/data/decode-body.ts';
import { LoopbackServer, readBody } from '../../harness/servers/loopback-server.ts';

export interface SeenRequest {
  readonly protocol: Protocol;
  readonly path: string;
  readonly attempt: number;
  /** Each sample as `name@timestamp`. */
  readonly samples: readonly string[];
}

/** Returns the response to a request that is not stored. */
export type Script = (request: SeenRequest) => readonly [status: number, headers?: OutgoingHttpHeaders] | false;

export function samplesIn(protocol: Protocol, body: Uint8Array): string[] {
  return decodeBody(protocol, body).flatMap(({ labels, samples }) =>
    samples.map(({ timestampMs }) => `${labels['__name__']}@${timestampMs}`),
  );
}

/** A target that stores every request that its script does not answer. */
export class ScriptedTarget extends LoopbackServer {
  /** In order of arrival, with duplicates. */
  readonly stored: string[] = [];
  /** Samples that were stored without a response. */
  readonly unanswered: string[] = [];
  /** Chooses the stored requests that get no response. */
  hangs: (samples: readonly string[]) => boolean = () => false;
  readonly #script: Script;

  constructor(script: Script) {
    super();
    this.#script = script;
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { headers, url: path = '' } = request;
    const protocol = headers['content-type']?.includes('v2') === true ? 'v2' : 'v1';
    const samples = samplesIn(protocol, await readBody(request));
    const answer = this.#script({ protocol, path, samples, attempt: Number(headers['retry-attempt'] ?? 0) });
    if (answer !== false) {
      response.writeHead(...answer).end();
      return;
    }
    this.stored.push(...samples);
    if (this.hangs(samples)) this.unanswered.push(...samples);
    else response.writeHead(204).end();
  }
}
