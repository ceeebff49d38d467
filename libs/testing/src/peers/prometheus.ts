import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { program } from '../launch/binary.ts';
import { atLeast, launchPeer, type Peer, type PeerOptions } from './peer.ts';

const PROGRAM = { binary: 'prometheus', debianPackage: 'prometheus' };

export const prometheus = program(PROGRAM);

/** Remote write 2.0 requires Prometheus 3, which is newer than Debian's package. */
export const prometheus3 = atLeast('prometheus-3', PROGRAM, '3.0');

export interface PrometheusOptions extends PeerOptions {
  /** The text of `prometheus.yml`. Pass a function if Prometheus has to scrape its own port. */
  readonly config: string | ((port: number) => string);
  /** Runs Prometheus 3 in agent mode, which has no query API. */
  readonly agent?: boolean;
}

/** A real Prometheus; `url` is the base of its HTTP API. */
export interface PrometheusPeer extends Peer {
  /** Replaces the configuration and reloads it. */
  reload(config: string): Promise<void>;
}

/**
 * Starts Prometheus with `--web.enable-lifecycle`, its data and configuration in the peer's directory. Newer versions
 * than the distribution's come from `TANDEM_PEERS`.
 */
export async function launchPrometheus(options: PrometheusOptions): Promise<PrometheusPeer> {
  const { config, agent = false } = options;
  const peer = await launchPeer(
    {
      program: PROGRAM,
      readyPath: '/-/ready',
      prepare: ({ port, dir }) => writeFile(configFile(dir), typeof config === 'string' ? config : config(port)),
      flags: ({ port, dir }) => [
        `--config.file=${configFile(dir)}`,
        ...(agent ? ['--agent'] : []),
        `--storage.${agent ? 'agent' : 'tsdb'}.path=${join(dir, 'data')}`,
        `--web.listen-address=127.0.0.1:${port}`,
        '--web.enable-lifecycle',
      ],
    },
    options,
  );
  return { ...peer, reload: (text) => reload(peer, text) };
}

function configFile(dir: string): string {
  return join(dir, 'prometheus.yml');
}

async function reload(peer: Peer, config: string): Promise<void> {
  await writeFile(configFile(peer.dir), config);
  const response = await fetch(`${peer.url}/-/reload`, { method: 'POST', signal: AbortSignal.timeout(30_000) });
  const body = await response.text();
  if (!response.ok) throw new Error(`cannot reload ${peer.process.name}: ${body.trim()}`);
}
