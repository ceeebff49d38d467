import { join } from 'node:path';

import { acquireBinary, program } from '../launch/binary.ts';
import { type Exit, runToEnd } from '../launch/process.ts';
import { atLeast, launchPeer, type Peer, type PeerOptions } from './peer.ts';

const DATABASE = { binary: 'victoria-metrics', debianPackage: 'victoria-metrics' };
const AGENT = { binary: 'vmagent', debianPackage: 'victoria-metrics' };

export const victoriaMetrics = program(DATABASE);
export const vmagent = program(AGENT);

/** Stream aggregation is compared with vmagent 1.150, which is newer than Debian's package. */
export const vmagent150 = atLeast('vmagent-1.150', AGENT, '1.150');

export interface VictoriaMetricsPeer extends Peer {
  readonly writeUrl: string;
  /** Makes everything written so far visible to queries. */
  flush(): Promise<void>;
}

/** Starts a single-node VictoriaMetrics, deduplication off, so that a sample written twice is seen twice. */
export async function launchVictoriaMetrics(options: PeerOptions = {}): Promise<VictoriaMetricsPeer> {
  const peer = await launchPeer(
    {
      program: DATABASE,
      readyPath: '/health',
      flags: ({ port, dir }) => [
        `-httpListenAddr=127.0.0.1:${port}`,
        `-storageDataPath=${join(dir, 'data')}`,
        '-retentionPeriod=100y',
        '-memory.allowedBytes=256MB',
        // Queries must see the newest samples at once.
        '-search.latencyOffset=0s',
        '-search.disableCache',
      ],
    },
    options,
  );
  return { ...peer, writeUrl: `${peer.url}/api/v1/write`, flush: () => flush(peer) };
}

async function flush(peer: Peer): Promise<void> {
  const response = await fetch(`${peer.url}/internal/force_flush`, { signal: AbortSignal.timeout(10_000) });
  await response.arrayBuffer();
  if (!response.ok) throw new Error(`cannot flush ${peer.process.name}: it answered ${response.status}`);
}

export interface VmagentOptions extends PeerOptions {
  readonly remoteWriteUrls: readonly string[];
}

/** Starts vmagent; it takes remote write at `url` + `/api/v1/write`. */
export function launchVmagent(options: VmagentOptions): Promise<Peer> {
  return launchPeer(
    {
      program: AGENT,
      readyPath: '/health',
      flags: ({ port, dir }) => [
        `-httpListenAddr=127.0.0.1:${port}`,
        `-remoteWrite.tmpDataPath=${join(dir, 'queue')}`,
        ...options.remoteWriteUrls.map((url) => `-remoteWrite.url=${url}`),
      ],
    },
    options,
  );
}

/** Has vmagent validate the files that the flags name, without writing anything. */
export async function checkWithVmagent(
  ...flags: readonly string[]
): Promise<{ readonly exit: Exit; readonly output: string }> {
  const command = await acquireBinary(AGENT);
  const args = ['-dryRun', '-remoteWrite.url=http://127.0.0.1:1/', ...flags];
  return runToEnd({ name: AGENT.binary, command, args });
}
