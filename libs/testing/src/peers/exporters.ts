import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { program } from '../launch/binary.ts';
import { launchPeer, type Peer, type PeerOptions } from './peer.ts';

const NODE_EXPORTER = { binary: 'prometheus-node-exporter', debianPackage: 'prometheus-node-exporter' };
/** These collectors are cheap, work everywhere, and give both counters and gauges. */
const COLLECTORS = ['cpu', 'loadavg', 'meminfo', 'stat', 'uname'];

export const nodeExporter = program(NODE_EXPORTER);

/** Starts the node exporter with a few collectors; its metrics are at `url` + `/metrics`. */
export function launchNodeExporter(options: PeerOptions = {}): Promise<Peer> {
  return launchPeer(
    {
      program: NODE_EXPORTER,
      readyPath: '/metrics',
      flags: ({ port }) => [
        `--web.listen-address=127.0.0.1:${port}`,
        '--collector.disable-defaults',
        ...COLLECTORS.map((name) => `--collector.${name}`),
      ],
    },
    options,
  );
}

const BLACKBOX_EXPORTER = { binary: 'prometheus-blackbox-exporter', debianPackage: 'prometheus-blackbox-exporter' };

export const blackboxExporter = program(BLACKBOX_EXPORTER);

/** Starts the blackbox exporter with the module `http_2xx`. It probes at `url` + `/probe?target=<url>`. */
export function launchBlackboxExporter(options: PeerOptions = {}): Promise<Peer> {
  const modules = { http_2xx: { prober: 'http', http: { preferred_ip_protocol: 'ip4' } } };
  return launchPeer(
    {
      program: BLACKBOX_EXPORTER,
      readyPath: '/-/healthy',
      prepare: ({ dir }) => writeFile(join(dir, 'blackbox.yml'), JSON.stringify({ modules })),
      flags: ({ port, dir }) => [
        `--web.listen-address=127.0.0.1:${port}`,
        `--config.file=${join(dir, 'blackbox.yml')}`,
      ],
    },
    options,
  );
}

const PUSHGATEWAY = { binary: 'prometheus-pushgateway', debianPackage: 'prometheus-pushgateway' };

export const pushgateway = program(PUSHGATEWAY);

/** Starts a Pushgateway that keeps its metrics in memory. It takes them at `url` + `/metrics/job/<job>`. */
export function launchPushgateway(options: PeerOptions = {}): Promise<Peer> {
  return launchPeer(
    {
      program: PUSHGATEWAY,
      readyPath: '/-/ready',
      // Debian's build has a file in /var/lib as its default.
      flags: ({ port }) => [`--web.listen-address=127.0.0.1:${port}`, '--persistence.file='],
    },
    options,
  );
}
