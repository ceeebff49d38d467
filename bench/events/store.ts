import type { IncomingMessage, ServerResponse } from 'node:http';

import { decode, inflate } from '@tandem/remote-write';
import { LoopbackServer, readBody } from '@tandem/system-tests/harness/servers/loopback-server';
import protobuf from 'protobufjs';

import { numberIn } from '../paced/scrape-template.ts';
import { PROBE_PREFIX, PROBES } from './exporter.ts';
import type { Judge, ProbeSample } from './judge.ts';

/** Shows its judge the probes in each request. One that it cannot read is never accepted, so the pods grow old. */
export class Store extends LoopbackServer {
  isDown = false;
  judge: Judge | undefined;

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await readBody(request);
    if (!this.isDown) for (const sample of probesIn(body)) this.judge?.see(sample);
    response.writeHead(this.isDown ? 503 : 204).end();
  }
}

/** Decodes the probes of a compressed request of version 1.0, and steps over all other series. */
export function probesIn(body: Uint8Array): readonly ProbeSample[] {
  const picked = inflate(body, Infinity, pickProbes);
  const decoded = picked.ok ? decode('v1', picked.value) : picked;
  if (!decoded.ok) throw new Error(`cannot read a request: ${decoded.problem.message}`);
  return decoded.series.flatMap(({ labels, samples }) => {
    const valueOf = (name: string): string => labels.find((label) => label.name === name)?.value ?? '';
    const pod = numberIn(valueOf('pod'));
    const probe = PROBES.findIndex((name) => name === valueOf('__name__'));
    return samples.map(({ timestampMs, stale }) => ({ pod, probe, timestampMs, stale }));
  });
}

function pickProbes(data: Uint8Array): Buffer {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  const reader = protobuf.Reader.create(bytes);
  const picked: Buffer[] = [];
  for (let at = bytes.indexOf(PROBE_PREFIX); at !== -1; at = bytes.indexOf(PROBE_PREFIX, reader.pos)) {
    let from = reader.pos;
    while (reader.pos <= at) {
      from = reader.pos;
      reader.skipType(reader.uint32() & 7);
    }
    picked.push(bytes.subarray(from, reader.pos));
  }
  return Buffer.concat(picked);
}
