import { dirname, resolve } from 'node:path';

import type { LoadedConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { isLogMissing } from '../../setup/log/existing-log.ts';
import { askStoragePaths, listeningPorts } from '../../setup/status/whereabouts.ts';

export interface Installation {
  /** It has the `storage.path` to examine. */
  readonly config: TandemConfig;
  /** What shows that an installation runs, whether or not its log can be read from here. */
  readonly signOfLife: string | undefined;
}

/** The default ports of `up` and `ingest`. Every installation runs one of them. */
const DEFAULT_PORTS = [9460, 9461];

/**
 * Finds the installation that a configuration describes. Its data is where a running service says, or else where the
 * path leads from the current folder, or else from that of the file.
 *
 * @param isPathGiven whether the user has named the folder, which is then the one to examine
 */
export async function locate({ config, file }: LoadedConfig, isPathGiven: boolean): Promise<Installation> {
  const answers = await askStoragePaths(file);
  const told = answers.flatMap((path) => path ?? []);
  const here = resolve(config.storage.path);
  const atFile = file === undefined ? [] : [resolve(dirname(file), config.storage.path)];
  const paths = isPathGiven || told.includes(here) ? [here] : told.length > 0 ? told : [here, ...atFile];
  const at = (path: string): TandemConfig => ({ ...config, storage: { ...config.storage, path } });
  const found = paths.map(at).find((candidate) => !isLogMissing(candidate)) ?? at(here);
  return { config: found, signOfLife: answers.length > 0 ? serviceSign(told[0]) : portSign(config) };
}

function serviceSign(path: string | undefined): string {
  return `A service runs with this configuration${path === undefined ? '' : ` and the storage.path ${JSON.stringify(path)}`}`;
}

function portSign({ web }: TandemConfig): string | undefined {
  const listening = listeningPorts();
  const ports = web.listen_address === undefined ? DEFAULT_PORTS : [web.listen_address.port];
  const port = ports.find((one) => listening.has(one));
  return port === undefined ? undefined : `A process listens on Tandem’s port ${port}`;
}
