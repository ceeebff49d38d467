import { join } from 'node:path';

import { launchNullSink } from '@tandem/system-tests/harness/servers/null-sink';
import { freePort, httpOk, launch, ROOT, tempDir } from '@tandem/testing';

import type { Relay } from '../path/relays.ts';

const PROGRAM = join(ROOT, 'bench/dist/paced/floor-main.js');

/** Starts the program that shows what Node, the network and the disk cost without any of Tandem's work. */
export async function floorRelay(): Promise<Relay> {
  const sink = await launchNullSink();
  const dir = tempDir('floor');
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const args = [PROGRAM, String(port), join(dir.path, 'log'), sink.writeUrl];
  const floor = await launch({ name: 'floor', command: process.execPath, args, ready: () => httpOk(url) });
  const nothing = (): Promise<void> => Promise.resolve();
  return {
    subject: 'tandem-embedded',
    variant: 'floor',
    route: '1.0',
    version: process.version,
    pid: floor.pid,
    writeUrl: url,
    begin: () => Promise.resolve({ idle: nothing, verify: nothing }),
    stop: async () => {
      await floor.stop();
      await sink.stop();
      await dir.remove();
    },
  };
}
