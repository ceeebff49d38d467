import { join } from 'node:path';

import { acquireBinary, delay, freePort, httpOk, launch, programVersion, tempDir } from '@tandem/testing';

import { pinned } from '@tandem/system-tests/harness/measure/machine';
import { launchNullSink, type NullSink, type SinkCounts } from '@tandem/system-tests/harness/servers/null-sink';
import type { Arrival, ArrivalCounts, Subject } from './subject.ts';

/** vmagent flushes once a second whatever has waited for a second, so it is drained after this much silence. */
const QUIET_MS = 2500;
const POLL_MS = 100;
const DRAIN_TIMEOUT_MS = 60_000;

/** The outgoing encoding: VictoriaMetrics' own protocol (zstd, the default) or Prometheus remote write (snappy). */
type VmagentVariant = 'zstd' | 'snappy';

const VARIANT_FLAGS: Readonly<Record<VmagentVariant, readonly string[]>> = {
  zstd: [],
  snappy: ['-remoteWrite.forcePromProto'],
};

export interface VmagentSubject extends Subject {
  readonly sink: NullSink;
}

/** Starts vmagent, by default on one core, writing to its own null sink. */
export async function startVmagent(
  variant: VmagentVariant,
  isPinned = true,
  flags: readonly string[] = [],
): Promise<VmagentSubject> {
  const program = await acquireBinary({ binary: 'vmagent', debianPackage: 'victoria-metrics' });
  const version = await programVersion(program, 'victoria-metrics');
  const sink = await launchNullSink();
  const dir = tempDir('vmagent');
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const args = [
    `-httpListenAddr=127.0.0.1:${port}`,
    `-remoteWrite.tmpDataPath=${join(dir.path, 'queue')}`,
    `-remoteWrite.url=${sink.writeUrl}`,
    ...VARIANT_FLAGS[variant],
    ...flags,
  ];
  const command = { command: program, args };
  const vmagent = await launch({
    name: `vmagent-${variant}`,
    ...(isPinned ? { ...(await pinned('server', command)), env: { GOMAXPROCS: '1' } } : command),
    cwd: dir.path,
    ready: () => httpOk(`${url}/health`),
  });
  return {
    description: {
      id: `vmagent-${variant}`,
      title: `vmagent, ${variant}${variant === 'zstd' ? ' (its default)' : ''}`,
      version,
      settings: [...VARIANT_FLAGS[variant], '-remoteWrite.url to a null sink', 'GOMAXPROCS=1'],
    },
    sink,
    pids: [vmagent.pid],
    writeUrls: [`${url}/api/v1/write`],
    begin: () => arrivalAt(sink, url),
    stop: async () => {
      await vmagent.stop();
      await sink.stop();
      await dir.remove();
    },
  };
}

async function arrivalAt(sink: NullSink, url: string): Promise<Arrival> {
  const sunk = await sink.counts();
  const metrics = await readMetrics(url);
  return {
    idle: () => quiet(sink),
    count: async () => tallyOf({ sunk, metrics }, { sunk: await sink.counts(), metrics: await readMetrics(url) }),
  };
}

/** Polls the sink, because polling vmagent would add to its measured CPU. */
async function quiet(sink: NullSink): Promise<void> {
  const deadline = performance.now() + DRAIN_TIMEOUT_MS;
  let { requests } = await sink.counts();
  let since = performance.now();
  while (performance.now() - since < QUIET_MS) {
    if (performance.now() > deadline) throw new Error('vmagent did not drain its queue');
    await delay(POLL_MS);
    const counts = await sink.counts();
    if (counts.requests !== requests) since = performance.now();
    requests = counts.requests;
  }
}

interface Reading {
  readonly sunk: SinkCounts;
  readonly metrics: VmagentMetrics;
}

/**
 * The sink counts the samples if it can decode them. Otherwise vmagent's row count is used, provided that every block
 * reached the sink.
 */
function tallyOf(before: Reading, after: Reading): ArrivalCounts {
  const requests = after.metrics.requestsRead - before.metrics.requestsRead;
  if (after.sunk.opaqueRequests === before.sunk.opaqueRequests) {
    return { requests, samples: after.sunk.samples - before.sunk.samples };
  }
  const sent = after.metrics.blocksSent - before.metrics.blocksSent;
  const made = after.metrics.blocksMade - before.metrics.blocksMade;
  const came = after.sunk.requests - before.sunk.requests;
  if (sent !== made || came !== sent) {
    throw new Error(`vmagent made ${made} blocks, sent ${sent}, and ${came} reached the sink`);
  }
  return { requests, samples: after.metrics.rowsInBlocks - before.metrics.rowsInBlocks };
}

interface VmagentMetrics {
  readonly requestsRead: number;
  /** Blocks added to the queue. */
  readonly blocksMade: number;
  readonly rowsInBlocks: number;
  /** Blocks accepted by the remote end. */
  readonly blocksSent: number;
}

async function readMetrics(url: string): Promise<VmagentMetrics> {
  const response = await fetch(`${url}/metrics`, { signal: AbortSignal.timeout(10_000) });
  const text = await response.text();
  return {
    requestsRead: valueOf(text, 'vmagent_http_requests_total{path="/api/v1/write"'),
    blocksMade: valueOf(text, 'vmagent_remotewrite_block_size_rows_count', 0),
    rowsInBlocks: valueOf(text, 'vmagent_remotewrite_block_size_rows_sum', 0),
    blocksSent: valueOf(text, 'vmagent_remotewrite_blocks_sent_total'),
  };
}

/** A missing metric throws unless `absent` is given. Histograms only appear with their first observation. */
function valueOf(text: string, prefix: string, absent?: number): number {
  const line = text.split('\n').find((each) => each.startsWith(prefix));
  if (line === undefined && absent !== undefined) return absent;
  const value = Number(line?.slice(line.lastIndexOf(' ') + 1) ?? Number.NaN);
  if (Number.isNaN(value)) throw new Error(`cannot find ${prefix} among the metrics of vmagent`);
  return value;
}
