import { get, type IncomingMessage } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';

import { delay, launchPrometheus, launchTandem, until } from '@tandem/testing';

import { postOrThrow } from '@tandem/system-tests/harness/load/write-request';
import { describeEnvironment, type Environment } from '@tandem/system-tests/harness/measure/machine';
import { cpuOf, cpuSeconds, MIB, peakMemoryOf } from '@tandem/system-tests/harness/measure/process-usage';
import { table } from '@tandem/system-tests/harness/report/markdown';
import { Scrapes } from '../rollup/scrapes.ts';

interface FederateRun {
  /** The CPU of one scrape. */
  readonly textSeconds: number;
  readonly protobufSeconds: number;
  /** The CPU of the first scrape, for which Tandem reads the log. */
  readonly firstSeconds: number;
  /** The CPU of all scrapes that come together. */
  readonly togetherSeconds: number;
  readonly peakBytes: number;
}

interface FederateSize {
  readonly series: number;
  readonly tandem: FederateRun;
  readonly prometheus?: FederateRun & { readonly version: string };
}

/** The contents of `results/federation.json`. */
export interface FederateResult {
  readonly benchmark: 'federate';
  readonly environment: Environment;
  readonly sizes: readonly FederateSize[];
}

interface FederateOptions {
  readonly series: readonly number[];
  readonly hasPrometheus: boolean;
  readonly report: (line: string) => void;
}

const SCRAPE_MS = 15_000;
const STORED_SCRAPES = 4;
const TOGETHER = 8;
/** Each format is scraped until this many series have been served, and at least twice. */
const SERIES_PER_FORMAT = 600_000;
const TEXT = 'text/plain;version=0.0.4';
const PROTOBUF = 'application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited';
/** The samples must outlast a run on a slow machine. */
const CONFIG = 'rollup: { federate: { lookback: 1h, timeout: 5m } }';
/** The heap that the chart gives a process, which leaves a memory budget of 936 MiB. */
const NODE_OPTIONS = '--max-old-space-size=1280';
const FIGURES = ['textSeconds', 'protobufSeconds', 'firstSeconds', 'togetherSeconds', 'peakBytes'] as const;

/** Benchmarks scrapes of `/federate` against Prometheus. Throws if an answer lacks a series. */
export async function benchFederate({
  series: counts,
  hasPrometheus,
  report,
}: FederateOptions): Promise<FederateResult> {
  const sizes: FederateSize[] = [];
  for (const series of counts) {
    const scrapes = new Scrapes('v1', { series, scrapeMs: SCRAPE_MS });
    const peer = await launchTandem({ command: 'up', config: CONFIG, env: { NODE_OPTIONS } });
    const tandem = await measure(peer, scrapes).finally(() => peer.stop());
    report(`tandem, ${series} series: ${cellsOf(tandem).join(', ')}`);
    sizes.push({ series, tandem, ...(hasPrometheus && { prometheus: await runPrometheus(scrapes) }) });
  }
  return { benchmark: 'federate', environment: { ...(await describeEnvironment()), pinned: false }, sizes };
}

async function runPrometheus(scrapes: Scrapes): Promise<FederateRun & { readonly version: string }> {
  const flags = ['--web.enable-remote-write-receiver', '--query.lookback-delta=1h'];
  const peer = await launchPrometheus({ config: '{}', flags });
  return { ...(await measure(peer, scrapes).finally(() => peer.stop())), version: peer.version };
}

async function measure(
  { url, process: { pid } }: { readonly url: string; readonly process: { readonly pid: number } },
  scrapes: Scrapes,
): Promise<FederateRun> {
  const { series } = scrapes.shape;
  const fromMs = Date.now() - STORED_SCRAPES * SCRAPE_MS;
  for (let scrape = 0; scrape < STORED_SCRAPES; scrape++) {
    for (let body = 0; body < scrapes.bodies; body++)
      await postOrThrow(`${url}/api/v1/write`, scrapes.body(body, scrape, fromMs + scrape * SCRAPE_MS).value);
  }
  const cpuOfWork = async (work: () => Promise<unknown>): Promise<number> => {
    const before = cpuSeconds(await cpuOf(pid));
    await work();
    return cpuSeconds(await cpuOf(pid)) - before;
  };
  const isIdle = async (): Promise<boolean> => (await cpuOfWork(() => delay(2000))) < 0.06;
  await until(isIdle, { what: 'an idle process', timeoutMs: 300_000 });
  const firstSeconds = await cpuOfWork(async () => {
    const served = seriesIn(gunzipSync(await scrape(url, TEXT)));
    if (served !== series) throw new Error(`${url} serves ${served} of ${series} series`);
  });
  const count = Math.max(2, Math.ceil(SERIES_PER_FORMAT / series));
  const cpuOfFormat = async (accept: string): Promise<number> => {
    await scrape(url, accept);
    const seconds = await cpuOfWork(async () => {
      for (let round = 0; round < count; round++) await scrape(url, accept);
    });
    return seconds / count;
  };
  return {
    firstSeconds,
    textSeconds: await cpuOfFormat(TEXT),
    protobufSeconds: await cpuOfFormat(PROTOBUF),
    togetherSeconds: await cpuOfWork(() => Promise.all(Array.from({ length: TOGETHER }, () => scrape(url, TEXT)))),
    peakBytes: await peakMemoryOf(pid),
  };
}

/** Returns the compressed body, which `fetch` would take the time to decompress. */
async function scrape(url: string, accept: string): Promise<Buffer> {
  const target = `${url}/federate?${new URLSearchParams({ 'match[]': '{endpoint="metrics"}' }).toString()}`;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(target, { headers: { accept, 'accept-encoding': 'gzip' } }, resolve).on('error', reject);
  });
  const body = await buffer(response);
  if (response.statusCode !== 200) throw new Error(`${url} answers ${response.statusCode}: ${body.toString()}`);
  return body;
}

function seriesIn(text: Buffer): number {
  let count = 0;
  for (let at = text.indexOf('} '); at >= 0; at = text.indexOf('} ', at + 1)) count++;
  return count;
}

export function renderFederate({ sizes }: FederateResult): readonly string[] {
  const rows = sizes.flatMap(({ series, tandem, prometheus }) => [
    [`Tandem, ${series}`, ...cellsOf(tandem)],
    ...(prometheus === undefined
      ? []
      : [
          [`Prometheus ${prometheus.version}, ${series}`, ...cellsOf(prometheus)],
          ['ratio', ...FIGURES.map((figure) => (tandem[figure] / prometheus[figure]).toFixed(2))],
        ]),
  ]);
  return [
    `\`npm run bench -- federate\` writes ${STORED_SCRAPES} samples of each series, with 11 labels, and scrapes them with gzip. The
figures are the CPU of the whole process for a scrape. For the first one, Tandem reads the samples from an embedded log.`,
    table(
      ['series', 'text, CPU s', 'protobuf, CPU s', 'first, CPU s', `${TOGETHER} at once, CPU s`, 'peak, MiB'],
      rows,
    ),
  ];
}

function cellsOf(run: FederateRun): readonly string[] {
  return FIGURES.map((figure) => (figure === 'peakBytes' ? (run[figure] / MIB).toFixed(0) : run[figure].toFixed(3)));
}
