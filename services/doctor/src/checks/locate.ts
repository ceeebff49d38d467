import { resolve } from 'node:path';

import { askStoragePaths, listeningPorts } from '@tandem/admin/status/whereabouts';

import type { DoctorConfig } from '../config.ts';
import type { Installation, Loaded } from '../installation.ts';
import type { Outcome } from './check.ts';

export interface Located {
  /** It has the `storage.path` to examine. */
  readonly installation: Installation;
  /** What shows that an installation runs, whether or not its log can be read from here. */
  readonly signOfLife: string | undefined;
}

/** The default ports of `up` and `ingest`. Every installation runs one of them. */
const DEFAULT_PORTS = [9460, 9461];

/**
 * Finds the installation that a configuration describes. Its data is where a running service says, or else in
 * `storage.path`.
 *
 * @param isPathGiven whether the user has named the folder, which is then the one to examine
 */
export async function locate({ installation, file }: Loaded, isPathGiven: boolean): Promise<Located> {
  const { config } = installation;
  const answers = await askStoragePaths(file);
  const told = answers.flatMap((path) => path ?? []);
  const here = resolve(config.storage.path);
  const paths = isPathGiven || told.includes(here) ? [here] : told;
  const found = paths.map((path) => installation.at(path)).find((one) => !one.isLogMissing()) ?? installation.at(here);
  return { installation: found, signOfLife: answers.length > 0 ? serviceSign(told[0]) : portSign(config) };
}

/** Says that the installation runs, but cannot be examined from here. */
export function outOfSight(signOfLife: string, obstacle: string): Outcome {
  const remedy =
    'Run doctor where the service runs, such as in its container, with its configuration, flags and version. On Kafka, it needs the topic instances.';
  return { unknown: { problem: `${signOfLife}, but ${obstacle}.`, remedy } };
}

function serviceSign(path: string | undefined): string {
  return `A service runs with this configuration${path === undefined ? '' : ` and the storage.path ${JSON.stringify(path)}`}`;
}

function portSign({ web }: DoctorConfig): string | undefined {
  const listening = listeningPorts();
  const ports = web.listen_address === undefined ? DEFAULT_PORTS : [web.listen_address.port];
  const port = ports.find((one) => listening.has(one));
  return port === undefined ? undefined : `A process listens on Tandem’s port ${port}`;
}
