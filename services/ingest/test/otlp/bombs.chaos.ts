import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';

import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { launchTandem, type TandemPeer } from '@tandem/testing';

import { BOMBS } from './bombs.ts';

/** The bodies fill the default of `ingest.max_decoded_size`. */
const BYTES = 33_000_000;
const HEAP_MIB = 192;
const RESIDENT_MIB = 384;

let tandem: TandemPeer;
/** The yardstick for this machine's speed: the time that the main thread has run until Tandem was ready. */
let startMs: number;

beforeAll(async () => {
  const env = { NODE_OPTIONS: `--max-old-space-size=${HEAP_MIB}` };
  tandem = await launchTandem({ command: 'up', config: 'stream: { partitions: 1 }', env });
  startMs = busyMs();
});
afterAll(() => tandem.stop());

const procFile = (name: string): string => readFileSync(`/proc/${tandem.process.pid}/${name}`, 'utf8');

/** Unlike the clock, the time that the main thread has run does not depend on what else the machine does. */
const busyMs = (): number => Number(procFile('schedstat').split(' ')[0]) / 1e6;

test.each(BOMBS)(
  'a body with $name is refused for less work than two starts, under a cap on memory',
  async ({ make, isJson, status, says }) => {
    const headers = {
      'content-type': isJson === true ? 'application/json' : 'application/x-protobuf',
      'content-encoding': 'gzip',
    };
    const body = gzipSync(make(BYTES));
    const beforeMs = busyMs();
    const response = await fetch(`${tandem.url}/v1/metrics`, { method: 'POST', headers, body });
    // With the default limits, the decoder's own bound can be the first that a body meets.
    const reason = new RegExp(`${says.source}|too many fields`, 'u');
    expect([response.status, await response.text()]).toEqual([status, expect.stringMatching(reason)]);
    expect(busyMs() - beforeMs).toBeLessThan(2 * startMs);
    expect(Number(/^VmHWM:\s+(\d+) kB$/mu.exec(procFile('status'))?.[1]) / 1024).toBeLessThan(RESIDENT_MIB);
  },
);
