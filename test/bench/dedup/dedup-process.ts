import { join } from 'node:path';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { topicName, topicSettings, type Log } from '@tandem/log';
import { launchTandem, until, type TandemPeer } from '@tandem/testing';
import { pin } from '../measure/pin.ts';
import { PARTITIONS, PREFIX } from '../bodies/samples-record.ts';

const GROUP = `${PREFIX}dedup`;
const SAMPLES = topicName(PREFIX, 'samples');

const CONFIG = `stream: { driver: embedded, partitions: ${PARTITIONS} }\nstorage: { path: data }\n`;

/** Opens the log in a data directory and creates all topics. `now` supplies the append times. */
export async function openLogOf(dir: string, now?: () => number): Promise<Log> {
  const log = await openEmbeddedLog({ path: join(dir, 'data', 'log'), ...(now === undefined ? {} : { now }) });
  await log.createTopics(topicSettings({ prefix: PREFIX, partitions: PARTITIONS }));
  return log;
}

/** Starts `tandem dedup` on the server core. */
export async function launchDedup(dir: string, config = ''): Promise<TandemPeer> {
  const peer = await launchTandem({ command: 'dedup', config: CONFIG + config, dir });
  await pin('server', peer.process.pid);
  return peer;
}

export async function committedRecords(log: Log): Promise<number> {
  const positions = await Promise.all(
    Array.from({ length: PARTITIONS }, (_, partition) => log.committed(GROUP, SAMPLES, partition)),
  );
  return positions.reduce((sum: number, position) => sum + (position ?? 0), 0);
}

export function untilCommitted(peer: TandemPeer, log: Log, records: number): Promise<unknown> {
  return until(async () => (await committedRecords(log)) >= records, {
    what: `${records} records that dedup is done with`,
    timeoutMs: 120_000,
    intervalMs: 2,
    detail: () => peer.process.output.tail(),
    giveUp: () => (peer.process.running ? undefined : 'it has ended'),
  });
}

export async function metricOf(peer: TandemPeer, name: string): Promise<number> {
  const response = await fetch(`${peer.url}/metrics`, { signal: AbortSignal.timeout(10_000) });
  const lines = (await response.text()).split('\n').filter((line) => line.startsWith(name));
  const own = lines.filter((line) => line[name.length] === ' ' || line[name.length] === '{');
  return own.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
}
