import { join } from 'node:path';

import type { Protocol } from '@tandem/remote-write';
import { freePort, httpOk, launch, ROOT } from '@tandem/testing';

import { pinned } from '../measure/machine.ts';

export interface SinkCounts {
  readonly requests: number;
  readonly bytes: number;
  /** Samples are counted only in the bodies that it reads. */
  readonly samples: number;
  /** Requests in which a series has a replica label. */
  readonly replicaRequests: number;
  /** Requests that are malformed, or in another encoding or protocol. */
  readonly opaqueRequests: number;
}

const PROGRAM = join(ROOT, 'test/dist/harness/servers/null-sink-main.js');

export interface NullSink {
  readonly writeUrl: string;
  counts(): Promise<SinkCounts>;
  /** Returns the age in ms of the oldest sample in each request since the last call. */
  takeAges(): Promise<readonly number[]>;
  stop(): Promise<void>;
}

/**
 * Starts a null sink in its own process on the load core.
 *
 * @param readsAll makes it decode zstd and the compact encoding too, which takes much CPU
 */
export async function launchNullSink(protocol: Protocol = 'v1', readsAll = false): Promise<NullSink> {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const command = await pinned('load', {
    command: process.execPath,
    args: [PROGRAM, String(port), protocol, String(readsAll)],
  });
  const sink = await launch({ name: 'null-sink', ...command, ready: () => httpOk(url) });
  return {
    writeUrl: `${url}/api/v1/write`,
    counts: async () => (await (await fetch(url)).json()) as SinkCounts,
    takeAges: async () => (await (await fetch(`${url}/ages`)).json()) as number[],
    stop: async () => {
      await sink.stop();
    },
  };
}
