import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { alternateEncoding, withSwitchableEncoding } from './alternating-encoding.ts';
import { type Backend, writeConfig } from './backend.ts';
import { runAllSteps } from './cleanup.ts';
import { Fleet, type FleetSize } from './fleet.ts';

/** Tandem's services as separate processes on one backend. */
export interface Pipeline {
  readonly backend: Backend;
  readonly fleet: Fleet;
  /** A copy of the configuration, for commands such as `tandem topics`. */
  readonly configFile: string;
  /** Each process writes its output to a file in this directory. */
  readonly outputDir: string;
  /** Stops the processes and removes the backend. */
  stop(options?: { readonly keepOutput: boolean }): Promise<void>;
}

/** Starts the processes with `sections` added to the backend's configuration, and takes ownership of the backend. */
export async function launchPipeline(
  backend: Backend,
  sections: string,
  size: FleetSize = { ingest: 1, dedup: 1, forward: 1 },
): Promise<Pipeline> {
  const config = backend.config + sections;
  const outputDir = mkdtempSync(join(tmpdir(), 'tandem-pipeline-'));
  try {
    const configFile = await writeConfig({ path: backend.dir }, config);
    const fleet = await Fleet.launch({ config, dir: backend.dir, runWith: backend.runWith }, outputDir, size);
    const stop: Pipeline['stop'] = async (options) => {
      await runAllSteps([() => fleet.stop(), () => backend.remove()]);
      if (options?.keepOutput !== true) rmSync(outputDir, { recursive: true, force: true });
    };
    return { backend, fleet, configFile, outputDir, stop };
  } catch (error) {
    await backend.remove();
    throw error;
  }
}

/** Like {@link launchPipeline}, but the encoding of the log changes every few seconds. */
export async function launchAlternating(backend: Backend, sections: string, size?: FleetSize): Promise<Pipeline> {
  const pipeline = await launchPipeline({ ...backend, config: withSwitchableEncoding(backend.config) }, sections, size);
  const stopSwitching = alternateEncoding(backend.dir);
  const stop: Pipeline['stop'] = (options) => {
    stopSwitching();
    return pipeline.stop(options);
  };
  return { ...pipeline, stop };
}

/** Returns a `forward` section with these targets, by name. */
export function forwardTo(targets: Readonly<Record<string, { readonly writeUrl: string }>>): string {
  const list = Object.entries(targets).map(([name, { writeUrl }]) => ({ name, url: writeUrl }));
  return `forward: { targets: ${JSON.stringify(list)} }`;
}
