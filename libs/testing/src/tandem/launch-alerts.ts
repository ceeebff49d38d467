import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { freePort } from '../launch/ports.ts';
import type { LaunchedProcess } from '../launch/process.ts';
import { serve } from './launch-tandem.ts';

export interface AlertsPeerOptions {
  /** The text of `alertmanager.yml`. */
  readonly config: string;
  /** The working directory. Instances in the same directory share the embedded log in `data`. */
  readonly dir: string;
  /** The peer name, which also names the configuration file. Defaults to `alerts`. */
  readonly name?: string;
  readonly flags?: readonly string[];
  /** The script of another build of Tandem to run instead of this one. */
  readonly script?: string | undefined;
  readonly env?: Readonly<Record<string, string | undefined>>;
}

/** A running instance; a restart keeps port, name and directory. */
export interface AlertsPeer {
  readonly process: LaunchedProcess;
  /** Base of its HTTP API. */
  readonly url: string;
  /** Its `alertmanager.yml`. */
  readonly configFile: string;
  /** Address it advertises to the others, at which it answers their probes. */
  readonly clusterAddress: string;
}

/** Starts `tandem alerts` on a free port of the loopback, and waits until it says that it listens. */
export async function launchAlerts(options: AlertsPeerOptions): Promise<AlertsPeer> {
  const { name = 'alerts', dir, config } = options;
  const configFile = join(dir, `${name}.yml`);
  const clusterAddress = `127.0.0.1:${await freePort()}`;
  await writeFile(configFile, config);
  const ready = ({ output }: LaunchedProcess): boolean => output.sinceMark.includes('msg="Listening on"');
  const { process, url } = await serve({ ...options, command: 'alerts', name: `alerts-${name}`, ready }, (address) => [
    `--config.file=${configFile}`,
    `--storage.path=${join(dir, 'data')}`,
    `--web.listen-address=${address}`,
    `--cluster.listen-address=${clusterAddress}`,
    `--cluster.peer-name=${name}`,
  ]);
  return { process, url, configFile, clusterAddress };
}
